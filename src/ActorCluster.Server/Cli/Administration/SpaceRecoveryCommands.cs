using System.CommandLine;
using System.IO.Pipelines;
using ActorCluster.Backups;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Spaces;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Terminal;
using ActorCluster.Store;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster space restore|rebuild</c>.</summary>
internal static class SpaceRecoveryCommands
{
    private static readonly Argument<string> Name = new("name") { Description = "The space" };
    private static readonly Option<bool> Replace =
        new("--replace") { Description = "Replace the space if it exists. Its data is put aside" };
    private static readonly Option<int?> Replicas = new("--replicas") { Description = "3 or 5. Default: as in the replaced space, else 3" };
    private static readonly Option<string?> Quota =
        EventOptions.Text("--quota", "The limit of all its data, like 10GiB. Default: as in the replaced space, else none");

    /// <summary>The options that <see cref="ConfirmedOptions"/> reads.</summary>
    public static Option[] TargetOptions => [Replace, Replicas, Quota, RateOptions.Writes, RateOptions.Bytes, Gone, Confirmation.Yes];

    public static Option<string?> Gone { get; } = new("--gone")
    {
        Description = "States that these members, like n2,n3, are stopped and not cut off. Needed if most of the space's nodes are silent",
    };

    public static string[] GoneIn(ParseResult parsed) => parsed.GetValue(Gone)?.Split(',') ?? [];

    public static Command Restore()
    {
        var file = new Argument<FileInfo>("file") { Description = "A backup of a cluster or a space, a manifest, or an etcd snapshot" };
        var from = EventOptions.Text("--from-space", "The space's name in the backup, if that is another one");
        var command = new Command("restore", "Restores one space from a backup into the running cluster")
        {
            Name, file, from, Replace, Replicas, Quota, RateOptions.Writes, RateOptions.Bytes, PauseCommands.AtOnce, Gone, Confirmation.Yes,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var name = parsed.GetValue(Name)!;
            using var scratch = StoreFolder.TemporaryIn(Path.GetTempPath(), Warn);
            var source = RestoreSource.Open(parsed.GetValue(file)!.FullName, mayLackChecksum: false, scratch);
            source.Warnings.ToList().ForEach(Warn);
            var asked = parsed.GetValue(from) ?? (source.IsFromEtcd ? Space.Default : null);
            var chosen = SpaceExtract.Choose(source.Spaces, asked, name, parsed.GetValue(Replace));
            var options = ConfirmedOptions(parsed, name, chosen);
            var space = await SendAsync(source, chosen, body => new SpacesClient(client).RestoreAsync(name, body, options, cancellation));
            return new Printout(
                new { space.Name, space.Nodes, space.IsPaused },
                [$"space {space.Name} is restored on {string.Join(", ", space.Nodes)}", .. PauseCommands.NoteOn(space)]);
        });
    }

    public static SpaceRestoreOptions ConfirmedOptions(ParseResult parsed, string name, string original)
    {
        var options = new SpaceRestoreOptions
        {
            FromSpace = Space.Default, // An extract has its space as its only state.
            ExtractOf = original,
            GoneNodes = GoneIn(parsed),
            Replace = parsed.GetValue(Replace),
            Paused = !parsed.GetValue(PauseCommands.AtOnce),
            Replicas = parsed.GetValue(Replicas),
            QuotaBytes = parsed.Size(Quota),
            RateLimit = RateOptions.LimitIn(parsed),
        };
        if (options.Replace && Confirmation.IsNeeded(parsed))
        {
            Confirmation.Require(name, $"This replaces all data of space {name} with that of {original} in the backup.");
        }

        return options;
    }

    public static Command Rebuild()
    {
        var dryRun = new Option<bool>("--dry-run") { Description = "Only say what may be lost" };
        var command = new Command("rebuild", "Rebuilds a space that has lost its majority for good from a surviving replica")
        {
            Name, dryRun, Gone, Confirmation.Yes,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var name = parsed.GetValue(Name)!;
            var spaces = new SpacesClient(client);
            if (!parsed.GetValue(dryRun) && Confirmation.IsNeeded(parsed))
            {
                var expected = await spaces.RebuildAsync(name, dryRun: true, goneNodes: GoneIn(parsed), cancellationToken: cancellation);
                Confirmation.Require(name, Describe(expected, "would be"));
            }

            var result = await spaces.RebuildAsync(name, parsed.GetValue(dryRun), GoneIn(parsed), cancellation);
            return new Printout(result, Describe(result, parsed.GetValue(dryRun) ? "would be" : "is"));

            IEnumerable<string> Describe(SpaceRebuild rebuild, string verb) =>
                [$"space {name} {verb} rebuilt from its replica at {rebuild.Survivor}", .. rebuild.Warnings.Select(text => $"- {text}")];
        });
    }

    private static void Warn(string text) => Stdio.Error.WriteLine($"warning: {PlainText.OneLine(text)}");

    /// <summary>Sends only the one space, so that no other tenant's data leaves this machine.</summary>
    public static async Task<SpaceSummary> SendAsync(RestoreSource source, string space, Func<Stream, Task<SpaceSummary>> send)
    {
        var pipe = new Pipe();
        using var ended = new CancellationTokenSource();
        var extracting = ExtractAsync();
        try
        {
            return await send(pipe.Reader.AsStream());
        }
        finally
        {
            await ended.CancelAsync();
            await extracting;
        }

        async Task ExtractAsync()
        {
            try
            {
                await SpaceExtract.WriteAsync(source, space, bytes => pipe.Writer.WriteAsync(bytes, ended.Token).AsTask());
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                // The request has failed early, and says why.
            }
            finally
            {
                // The node refuses a file that is cut short.
                await pipe.Writer.CompleteAsync();
            }
        }
    }
}
