using System.CommandLine;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster up</c>: a whole cluster on this machine, in processes of its own.</summary>
internal static class UpCommand
{
    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "How many nodes a new cluster has", DefaultValueFactory = _ => 3 }.Between(1, 9);
        var data = new Option<string?>("--data") { Description = "Where the nodes keep their data. Default: data-directory of the settings, ./data" };
        data.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is "") result.AddError("--data: give a folder");
        });
        var config = new Option<string?>("--config") { Description = "A HOCON file with settings; if it lists members, those are started" };
        var noRestart = new Option<bool>("--no-restart") { Description = "Do not restart a node that exits" };
        var fresh = new Option<bool>("--fresh") { Description = "Delete the data of all nodes in the data directory first" };
        var command = new Command("up", "Starts a cluster of node processes on 127.0.0.1 and keeps it running until Ctrl-C")
        {
            nodes, data, config, noRestart, fresh,
        };
        return command.Running((parsed, _) => RunAsync(
            ClusterLayout.Of(
                parsed.GetResult(nodes) is { Implicit: false } ? parsed.GetValue(nodes) : null, parsed.GetValue(data), parsed.GetValue(config), parsed.GetValue(fresh)),
            restart: !parsed.GetValue(noRestart),
            parsed.GetValue(fresh)));
    }

    private static async Task<int> RunAsync(ClusterLayout layout, bool restart, bool fresh)
    {
        if (layout.Conflicts.Count > 0)
        {
            throw new StartRefusedException(layout.Conflicts);
        }

        using var stop = new StopSignal(onlyInput: false);
        var lines = new NodeLines(layout.Nodes);
        await using var cluster = ClusterProcesses.Start(layout.WithKafka(), restart, fresh, lines.Print);
        foreach (var note in layout.Notes) lines.Print("up", note);
        var serving = Readiness.WhenAllServeAsync(cluster);
        var ended = await Task.WhenAny(serving, stop.WhenSignalled, cluster.WhenAllEnded);
        if (ended == serving && !layout.Nodes.All(node => cluster.HasEnded(node.Name)))
        {
            var roles = await serving;
            if (await Readiness.ClustersAsync(cluster) is { Count: > 1 } clusters)
            {
                throw new StartRefusedException([EarlierNodes.OfSeveralClusters(layout.DataDirectory, clusters)]);
            }

            lines.PrintTable(cluster.Nodes, roles, hasTls: layout.Tls.Count > 0);
            ended = await Task.WhenAny(stop.WhenSignalled, cluster.WhenAllEnded);
        }

        if (ended != stop.WhenSignalled)
        {
            return CommandRun.Fail(ExitCodes.Failed, "every node has ended; see its lines above");
        }

        lines.Print("up", "stopping the nodes");
        await cluster.StopAsync();
        return cluster.HasStopFailed ? CommandRun.Fail(ExitCodes.Failed, "a node has failed to stop; see its lines above") : ExitCodes.Ok;
    }
}
