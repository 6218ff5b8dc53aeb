using System.CommandLine;
using ActorCluster.Archive.Succession;
using ActorCluster.Backups;
using ActorCluster.ObjectStores;
using ActorCluster.Offline;
using ActorCluster.Server.Cli.Security;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster init</c>: the operator's step that lets nodes create an empty cluster.</summary>
internal static class InitCommand
{
    private static readonly Option<string?> Data = new("--data") { Description = "The data directory, as for 'node'" };
    private static readonly Option<string?> Archive =
        new("--archive") { Description = "The empty archive of a node with restore-when-empty, instead of its ephemeral disk" };

    public static Command Create() =>
        new Command("init", "Lets the nodes create a new, empty cluster, once, with its certificates and root. Run it at one member")
        {
            Data, Archive,
        }.WithNodeFile().Running(RunAsync);

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var settings = NodeFile.Read(parsed, parsed.GetValue(Data));
        var location = parsed.GetValue(Archive) ?? (settings?.Archive is { RestoresWhenEmpty: true } archive ? archive.Location : null);
        if (location is not null)
        {
            using var store = ObjectStore.Open(location, settings?.Archive?.KeyFile);
            await ArchivePermit.GrantAsync(store, cancellation);
            await Stdio.Out.WriteLineAsync($"The first node that restores itself from {store.Location} creates a new, empty cluster.");
            return ExitCodes.Ok;
        }

        var directory = Path.GetDirectoryName(settings?.DataDirectory) ?? DirectoryIn(parsed);
        if (NewCluster.FindObstacle(directory) is { } obstacle)
        {
            throw new FormatException($"{obstacle}, so nothing was changed. Start its node, or choose an empty folder for a new cluster");
        }

        (await ClusterSecurity.PrepareAsync(settings, cancellation)).Finish(directory, Stdio.Out);
        new CreationPermit(directory).Grant();
        await Stdio.Out.WriteLineAsync($"A new, empty cluster is created in {directory} once all members have started and connected.");
        return ExitCodes.Ok;
    }

    private static string DirectoryIn(ParseResult parsed) => parsed.GetValue(Data) is { Length: > 0 } given
        ? Path.GetFullPath(given)
        : throw new FormatException("give the node's --data or --config, or its --archive");
}
