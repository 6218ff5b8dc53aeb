using System.CommandLine;
using ActorCluster.Archive.Restoring;
using ActorCluster.Core;
using ActorCluster.Hosting;
using ActorCluster.ObjectStores;
using ActorCluster.Server.Terminal;
using ActorCluster.Store;

namespace ActorCluster.Server.Cli.Archive;

/// <summary>What all commands of the archive share.</summary>
internal static class ArchiveOptions
{
    private static readonly Argument<string> Location =
        new("location") { Description = "The archive: a folder, s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX" };
    private static readonly Option<FileInfo?> KeyFile = new("--key-file") { Description = "The keys of an encrypted archive" };
    private static readonly Option<string?> HistoryId = new("--history")
    {
        Description = "A cluster's or a space's history from 'archive list'. Default: production",
        HelpName = "ID",
    };

    public static Option<DirectoryInfo?> Scratch { get; } =
        new("--scratch") { Description = "A folder for the replay. Default: the new data directory, else the temporary folder" };

    public static Command CommandOf(string name, string description, params Option[] options)
    {
        var command = new Command(name, description) { Location, KeyFile, HistoryId };
        Array.ForEach(options, command.Options.Add);
        return command;
    }

    /// <summary>Makes a command that needs no cluster.</summary>
    public static Command Offline(this Command command, Func<ParseResult, CancellationToken, Task<Printout>> run)
    {
        var output = CommandRun.OutputOption();
        command.Options.Add(output);
        return command.Running(async (parsed, _) =>
            (await Interruption.AllowCleanupAsync(stop => run(parsed, stop))).PrintAs(parsed.GetValue(output)));
    }

    /// <summary>Opens the archive, or a standby's folder with the same keys.</summary>
    public static IObjectStore OpenStore(this ParseResult parsed, DirectoryInfo? folder = null) =>
        ObjectStore.Open(folder?.FullName ?? parsed.GetValue(Location)!, parsed.GetValue(KeyFile)?.FullName);

    public static Task<ArchiveCatalog> ReadCatalogAsync(this ParseResult parsed, IObjectStore store, CancellationToken cancellation) =>
        ArchiveCatalog.ReadAsync(store, parsed.GetValue(HistoryId), cancellation);

    public static Option<string?> TimeOption(string name, string description) => new(name) { Description = description, HelpName = "TIME" };

    /// <summary>A time without a zone is refused, because a wrong guess would restore another hour.</summary>
    public static long? UnixMsOf(this ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
        {
            return null;
        }

        var hasZone = text.Contains(':') && text[text.IndexOf(':')..].IndexOfAny(['Z', 'z', '+', '-']) >= 0;
        return hasZone && TimeText.ParseArgument(text) is { } time
            ? time.ToUnixTimeMilliseconds()
            : throw new FormatException($"{option.Name} must be a time with its zone, like 2027-01-04T06:30:00Z");
    }

    public static async Task<T> WithScratchAsync<T>(this ParseResult parsed, string defaultParent, Func<ReplayTools, Task<T>> work)
    {
        var folder = Path.Combine(parsed.GetValue(Scratch)?.FullName ?? defaultParent, $"actorcluster-replay-{Guid.NewGuid():N}");
        OwnerOnly.CreateFolder(folder);
        try
        {
            using var stores = StoreFolder.TemporaryIn(folder, Warn);
            return await work(new(FeatureList.Operations, folder, stores, Warn));
        }
        finally
        {
            DiskNames.DeleteFolder(folder);
        }
    }

    public static void Warn(string text) => Stdio.Error.WriteLine($"warning: {PlainText.OneLine(text)}");
}
