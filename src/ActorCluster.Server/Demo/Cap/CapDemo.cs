using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Demo.Cap;

/// <summary>
/// Three nodes with a client at each that writes keys of the log, a register and a shared counter. The leader is cut off, comes back, and the next
/// leader is killed. Each second a line says what every node could do; at the end the books must add up.
/// </summary>
internal sealed class CapDemo(ClusterProcesses cluster, IReadOnlyDictionary<string, ClusterCalls> nodes)
{
    private const int Seconds = 18;
    private const int CutAt = 4;
    private const int MendedAt = 9;
    private const int KilledAt = 13;
    private static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, IReadOnlyList<Writer>> _writers = nodes.ToDictionary(
        node => node.Key,
        node => (IReadOnlyList<Writer>)[new LogWriter(node.Key, node.Value), new RegisterWriter(node.Value), new CounterWriter(node.Value)]);

    private string _cutOff = "";

    /// <summary>Runs the demo; 0 only if everything adds up.</summary>
    public static async Task<int> RunAsync(bool verbose, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-demo-").FullName;
        var clients = new Dictionary<string, ClusterCalls>();
        try
        {
            var settings = Path.Combine(folder, "demo.conf");
            await File.WriteAllTextAsync(settings, $"{NodeLinks.Hocon}\nactorcluster.requests.timeout = 1s\n", cancellation);
            var layout = ClusterLayout.OnFreePorts(3, Path.Combine(folder, "data"), settings);
            var lines = new NodeLines(layout.Nodes);
            Stdio.Out.WriteLine("Starting a cluster of three nodes, with a client at each.");
            await using var cluster = ClusterProcesses.Start(layout, restart: true, fresh: false, verbose ? lines.Print : (_, _) => { });
            await Readiness.WhenAllServeAsync(cluster).WaitAsync(cancellation);
            foreach (var node in layout.Nodes)
            {
                clients[node.Name] = ClusterCalls.Probing([node.Client], timeout: AnswersWithin);
            }

            return await new CapDemo(cluster, clients).PlayAsync(cancellation);
        }
        finally
        {
            foreach (var client in clients.Values)
            {
                client.Dispose();
            }

            DiskNames.DeleteFolder(folder);
        }
    }

    private async Task<int> PlayAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var all = _writers.Values.SelectMany(writers => writers).ToList();
        var running = all.Select(writer => writer.RunAsync(stop.Token)).ToList();
        PrintHead();
        for (var second = 1; second <= Seconds; second++)
        {
            var before = all.ToDictionary(writer => writer, writer => writer.Done);
            var clock = Stopwatch.StartNew();
            var what = await ActAsync(second, cancellation);
            await Task.Delay(clock.Elapsed < Second ? Second - clock.Elapsed : TimeSpan.Zero, cancellation);
            PrintLine(second, before, what);
        }

        await stop.CancelAsync();
        await Task.WhenAll(running);
        return await new CapBooks(all, nodes).CloseAsync() ? ExitCodes.Ok : ExitCodes.Failed;
    }

    private async Task<string> ActAsync(int second, CancellationToken cancellation)
    {
        switch (second)
        {
            case CutAt:
                _cutOff = await LeaderAsync(cancellation);
                await cluster.TellAsync(_cutOff, NodeLinks.Cut);
                return $"{_cutOff}, the leader, is cut off from the others";
            case MendedAt:
                await cluster.TellAsync(_cutOff, NodeLinks.Mend);
                return $"{_cutOff} reaches the others again";
            case KilledAt:
                var leader = await LeaderAsync(cancellation);
                using (var process = Process.GetProcessById(cluster.Nodes.Single(node => node.Name == leader).Pid))
                {
                    process.Kill();
                    return $"kill -9 {process.Id}: {leader}, the leader";
                }

            default:
                return "";
        }
    }

    private async Task<string> LeaderAsync(CancellationToken cancellation)
    {
        while (true)
        {
            foreach (var (name, client) in nodes)
            {
                var status = await client.TryAsync<JsonElement?>(async node => await node.GetAsync("/status", cancellation));
                if (status?.GetProperty("role").GetString() == "leader")
                {
                    return name;
                }
            }
        }
    }

    private void PrintHead()
    {
        Stdio.Out.WriteLine("Each client writes three kinds of data, again and again:");
        Stdio.Out.WriteLine("  log       a new key; needs the leader and a majority of the nodes");
        Stdio.Out.WriteLine("  register  the next number from one register; needs a majority, but no leader");
        Stdio.Out.WriteLine("  shared    adds 1 to a shared counter; needs no other node");
        Stdio.Out.WriteLine();
        Stdio.Out.WriteLine("Acknowledged writes in each second:");
        Stdio.Out.WriteLine();
        Stdio.Out.WriteLine("        " + string.Concat(nodes.Keys.Select(name => $"{name,-24}")));
        Stdio.Out.WriteLine("        " + string.Concat(nodes.Select(_ => $"{"log",-5}{"register",-10}{"shared",-9}")));
    }

    private void PrintLine(int second, Dictionary<Writer, int> before, string what)
    {
        var counts = _writers.Values.Select(writers => writers.Select(writer => writer.Done - before[writer]).ToList());
        Stdio.Out.WriteLine(
            $"  {second,2} s  " + string.Concat(counts.Select(count => $"{count[0],-5}{count[1],-10}{count[2],-9}")) + what);
    }
}
