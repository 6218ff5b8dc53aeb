using System.CommandLine;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Succession;
using ActorCluster.Core.Spaces;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Archive.ArchiveOptions;

namespace ActorCluster.Server.Cli.Archive;

/// <summary><c>actorcluster archive set-production</c>, and the checks of the other commands that choose production.</summary>
internal static class ProductionCommand
{
    public static Command Create()
    {
        var command = CommandOf("set-production", "Makes the cluster in --history production, and ends the former one", Confirmation.Yes);
        return command.Offline(async (parsed, stop) =>
        {
            using var store = parsed.OpenStore();
            var catalog = await parsed.ReadCatalogAsync(store, stop);
            if (catalog.Chosen is not { IsDefault: true } cluster)
            {
                throw new FormatException("name a cluster from 'archive list' with --history");
            }

            ConfirmEnd(parsed, ProductionSwitch.PredecessorsIn(catalog));
            await ProductionSwitch.ToRunningAsync(catalog, stop);
            return Printout.Done($"cluster {cluster.Id} is production");
        });
    }

    public static void ConfirmEnd(ParseResult parsed, params IEnumerable<string> clusters)
    {
        string[] lines =
            [.. clusters.Distinct().Select(id => $"Cluster {id} will refuse writes for good, in space default and all others.")];
        if (lines.Length > 0 && Confirmation.IsNeeded(parsed))
        {
            Confirmation.Require(Space.Default, lines);
        }
    }

    /// <summary>For a command that destroys nothing.</summary>
    public static async Task WarnOfRivalAsync(ArchiveCatalog catalog, CancellationToken stop)
    {
        if (catalog is { Chosen: null, Production.IsKnown: true }
            && await Rivals.FindAsync(catalog, catalog.Production.Cluster, stop) is { } rival)
        {
            Warn(rival);
        }
    }

    /// <summary>For a command that puts a cluster's data in production's place. --history overrules a rival, but not the record.</summary>
    public static async Task RequireCurrentAsync(ArchiveCatalog catalog, string cluster, CancellationToken stop)
    {
        if (catalog.Production.HasSuperseded(cluster))
        {
            throw new FormatException($"cluster {catalog.Production.Cluster} has superseded {cluster}, whose data is outdated. "
                + "Leave out --history and --folder, or let the standby catch up. To go back on purpose, use --time");
        }

        await RequireNoRivalAsync(catalog, cluster, stop);
    }

    public static async Task RequireNoRivalAsync(ArchiveCatalog catalog, string cluster, CancellationToken stop)
    {
        if (catalog.Chosen is null && await Rivals.FindAsync(catalog, cluster, stop) is { } rival)
        {
            throw new FormatException($"{rival}. Or repeat this command with --history");
        }
    }
}
