using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Server.Nodes;

namespace ActorCluster.Benchmarks.Sizes;

/// <summary><c>sizes</c>: each thing at its usual size and at ten times that, on a new cluster.</summary>
internal static class SizesCommand
{
    private const int Nodes = 3;
    private const string Members = "members";

    /// <summary>Each node optimizes its code by itself, which would count ten times over.</summary>
    private const int WarmUpsOfMembers = 8;

    /// <summary>Thirty nodes on a few cores wait for a processor longer than the default timeouts allow.</summary>
    private const string LongTimeouts = """

        actorcluster { raft.election-timeout-ticks { min = 500, max = 1000 }, requests.timeout = 60s }
        akka.remote.transport-failure-detector.acceptable-heartbeat-pause = 60s
        akka.cluster.failure-detector.acceptable-heartbeat-pause = 60s
        """;

    public static Command Create()
    {
        var only = new Option<string[]>("--only") { Description = "These loads", AllowMultipleArgumentsPerToken = true };
        only.AcceptOnlyFromAmong([.. SizeLoads.All.Select(load => load.Name), Members]);
        var nodes = new Option<int>("--nodes") { Description = "Members of the cluster", DefaultValueFactory = _ => Nodes };
        var command = new Command("sizes", "Shows how time and memory grow with ten times as much of each thing") { only, nodes };
        command.SetAction(async (parsed, _) =>
        {
            foreach (var load in SizeLoads.All.Where(load => IsChosen(load.Name)))
            {
                await RunAsync(load, parsed.GetValue(nodes), warmUps: 1, load.Usual, 10 * load.Usual);
            }

            foreach (var members in IsChosen(Members) ? new[] { Nodes, 10 * Nodes } : [])
            {
                await RunAsync(SizeLoads.Puts with { Name = $"{members} members, puts" }, members, WarmUpsOfMembers, SizeLoads.Puts.Usual);
            }

            bool IsChosen(string name) => parsed.GetValue(only) is not [_, ..] names || names.Contains(name);
        });
        return command;
    }

    private static async Task RunAsync(SizeLoad load, int nodes, int warmUps, params int[] sizes)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-sizes-").FullName;
        var settings = Path.Combine(folder, "settings.conf");
        await File.WriteAllTextAsync(settings, SizeLoads.Settings + (nodes > 5 * Environment.ProcessorCount ? LongTimeouts : ""));
        var layout = ClusterLayout.OnFreePorts(nodes, Path.Combine(folder, "data"), settings);
        await using (var cluster = ClusterProcesses.Start(layout, restart: false, fresh: false, (_, _) => { }))
        {
            await Readiness.WhenAllServeAsync(cluster);
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.BaseAddress = new($"http://{cluster.Nodes[0].Http}");
            for (var i = 0; i < warmUps; i++)
            {
                await load.RunAsync(new SizeLoads(http, "warm-up"), load.Usual);
            }

            foreach (var size in sizes)
            {
                var (clock, before) = (Stopwatch.StartNew(), UseOf(cluster));
                await load.RunAsync(new SizeLoads(http, $"size-{size}"), size);
                var after = UseOf(cluster);
                Console.WriteLine($"{load.Name} {size:N0}: {clock.Elapsed.TotalSeconds:F2} s, "
                    + $"processor time of all nodes {after.Seconds - before.Seconds:F2} s, largest node {after.Bytes / 1_000_000} MB");
            }
        }

        Directory.Delete(folder, recursive: true);
    }

    private static (double Seconds, long Bytes) UseOf(ClusterProcesses cluster) =>
        cluster.Nodes.Aggregate((Seconds: 0.0, Bytes: 0L), (use, node) =>
        {
            using var process = Process.GetProcessById(node.Pid);
            return (use.Seconds + process.TotalProcessorTime.TotalSeconds, Math.Max(use.Bytes, process.WorkingSet64));
        });
}
