using System.CommandLine;
using ActorCluster.Archive.Succession;
using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.ObjectStores;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;
using ActorCluster.Settings;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster init</c>: the operator's step that lets nodes create an empty cluster.</summary>
internal static class InitCommand
{
    private static readonly Option<string?> Data = new("--data") { Description = "The data directory, as for 'node'" };
    private static readonly Option<string?> Config = new("--config") { Description = "The nodes' HOCON file, instead of --data" };
    private static readonly Option<string?> Name =
        new("--name") { Description = "With --config: this machine's member. Default: $ACTORCLUSTER_NAME, else the first" };

    private static readonly Option<string[]> Overrides =
        new("-D") { Description = "With --config: a setting on top of the file, key=value", Arity = ArgumentArity.ZeroOrMore };

    private static readonly Option<string?> Archive =
        new("--archive") { Description = "The empty archive of a node with restore-when-empty, instead of its ephemeral disk" };

    public static Command Create() =>
        new Command("init", "Lets the nodes create a new, empty cluster, once. Run it on one member's machine")
        {
            Data, Config, Name, Overrides, Archive,
        }.Running(RunAsync);

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var settings = parsed.GetValue(Config) is { } file ? ReadSettings(parsed, file) : null;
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

        new CreationPermit(directory).Grant();
        await Stdio.Out.WriteLineAsync($"A new, empty cluster is created in {directory} once all members have started and connected.");
        return ExitCodes.Ok;
    }

    private static string DirectoryIn(ParseResult parsed) => parsed.GetValue(Data) is { Length: > 0 } given
        ? Path.GetFullPath(given)
        : throw new FormatException("give the node's --data or --config, or its --archive");

    private static NodeSettings ReadSettings(ParseResult parsed, string file)
    {
        var given = NodeCommand.Settings(file, parsed.GetValue(Data), join: null, parsed.GetValue(Overrides) ?? []);
        var first = given.GetValue("actorcluster.members")?.GetObject()?.Items.Keys.Min(StringComparer.Ordinal);
        var isNamed = parsed.GetValue(Name) is not null || NodeEnvironment.OfProcess.HasName;
        var self = isNamed || first is null ? NodeEnvironment.OfProcess.NameOr(parsed.GetValue(Name)) : new NodeId(first);
        return NodeSettings.Read(NodeEnvironment.OfProcess.WithMembers(given, self), self);
    }
}
