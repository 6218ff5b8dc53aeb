using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Harness;
using Google.Protobuf;

namespace ActorCluster.Benchmarks;

/// <summary>
/// <c>registers</c>: how long one client and many wait for a register and for a key of the log, and the longest gap between two answers of clients at the
/// other nodes when each node is killed in turn.
/// </summary>
internal static class RegistersCommand
{
    private static readonly TimeSpan Before = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Counted = TimeSpan.FromSeconds(2);
    private const int Many = 64;

    public static Command Create()
    {
        var operations = new Option<int>("--operations") { Description = "Operations of each kind", DefaultValueFactory = _ => 2000 };
        var times = new Option<int>("--times") { Description = "How often each node is killed", DefaultValueFactory = _ => 2 };
        var command = new Command("registers", "Measures registers beside keys of the log, and their gap when a node is killed") { operations, times };
        command.SetAction((parsed, cancellation) => RunAsync(parsed.GetValue(operations), parsed.GetValue(times), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(int operations, int times, CancellationToken cancellation)
    {
        await using var cluster = await FaultCluster.StartAsync();
        using var client = new ClusterClient([cluster.Nodes[0].Client]);
        var key = ByteString.CopyFromUtf8("key");
        await MeasureAsync("register set", operations, i => SetAsync(client, "one", i, cancellation));
        await MeasureAsync("register get", operations, _ => CallAsync(client, HttpMethod.Get, "one", null, cancellation));
        await MeasureAsync("kv put", operations, i => client.PutAsync(new PutRequest { Key = key, Value = ByteString.CopyFromUtf8($"{i}") }, cancellation));
        await MeasureAsync("kv get", operations, _ => client.RangeAsync(new RangeRequest { Key = key }, cancellation));
        var clients = Enumerable.Range(0, Many).Select(i => new ClusterClient([cluster.Nodes[i % cluster.Nodes.Count].Client])).ToList();
        Console.WriteLine($"{Many} clients, spread over the nodes:");
        await MeasureManyAsync("set, a register each", operations, clients, (one, number, i) => SetAsync(one, $"own-{number}", i, cancellation));
        await MeasureManyAsync("put, a key each", operations, clients, (one, number, i) => PutAsync(one, $"own-{number}", i, cancellation));
        await MeasureManyAsync("set, one register", operations, clients, (one, _, i) => SetAsync(one, "common", i, cancellation));
        await MeasureManyAsync("put, one key", operations, clients, (one, _, i) => PutAsync(one, "common", i, cancellation));
        clients.ForEach(one => one.Dispose());
        var (worst, usual) = (0.0, 0.0);
        for (var round = 0; round < times * cluster.Nodes.Count; round++)
        {
            await cluster.WhenServingAsync();
            await Task.Delay(Before, cancellation);
            var killed = cluster.Nodes[round % cluster.Nodes.Count];
            var wasLeader = killed == await cluster.LeaderAsync();
            using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var writers = cluster.Nodes.Where(node => node != killed).Select(node => WriteAsync(node.Client, enough.Token)).ToList();
            await Task.Delay(Before, cancellation);
            var kill = Stopwatch.GetTimestamp();
            await killed.KillAsync();
            await Task.Delay(Counted, cancellation);
            await enough.CancelAsync();
            var answers = await Task.WhenAll(writers);
            var (before, gap) = (answers.Max(times => LongestGap(times, 0, kill)), answers.Max(times => LongestGap(times, kill, long.MaxValue)));
            (worst, usual) = (Math.Max(worst, gap), Math.Max(usual, before));
            Console.WriteLine($"kill -9 of {killed.Name}{(wasLeader ? ", the leader of the log" : "")}: longest gap {gap:F1} ms, in the second before {before:F1} ms");
            killed.Start();
        }

        Console.WriteLine($"longest gap of all: {worst:F1} ms, before the kills {usual:F1} ms");
        return 0;
    }

    private static async Task MeasureAsync(string what, int operations, Func<int, Task> operation)
    {
        for (var i = 0; i < operations / 4; i++) await operation(i);
        var took = new double[operations];
        for (var i = 0; i < operations; i++)
        {
            var began = Stopwatch.GetTimestamp();
            await operation(i);
            took[i] = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        Print(what, took);
    }

    /// <summary>The same with all clients at once.</summary>
    private static async Task MeasureManyAsync(string what, int operations, IReadOnlyList<ClusterClient> clients, Func<ClusterClient, int, int, Task> operation)
    {
        var each = Math.Max(4, operations / clients.Count);
        var took = await Task.WhenAll(clients.Select(async (client, number) =>
        {
            var times = new List<double>();
            for (var i = -each / 4; i < each; i++)
            {
                var began = Stopwatch.GetTimestamp();
                await operation(client, number, i);
                if (i >= 0) times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }

            return times;
        }));
        Print(what, [.. took.SelectMany(times => times)]);
    }

    private static void Print(string what, double[] took)
    {
        Array.Sort(took);
        Console.WriteLine($"{what,-20} p50 {took[took.Length / 2],7:F2} ms, p99 {took[took.Length * 99 / 100],7:F2} ms");
    }

    private static Task PutAsync(ClusterClient client, string key, int i, CancellationToken cancellation) =>
        client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8($"{i}") }, cancellation);

    /// <summary>Writes one after the other; when each was answered, and the end.</summary>
    private static async Task<List<long>> WriteAsync(string endpoint, CancellationToken enough)
    {
        using var client = new ClusterClient([endpoint]);
        var answered = new List<long>();
        while (!enough.IsCancellationRequested)
        {
            try
            {
                await SetAsync(client, $"at-{endpoint.Replace(':', '-')}", answered.Count, enough);
            }
            catch (OperationCanceledException)
            {
                break;
            }

            answered.Add(Stopwatch.GetTimestamp());
        }

        answered.Add(Stopwatch.GetTimestamp());
        return answered;
    }

    /// <summary>The longest time in milliseconds between two answers, of which the second came in this span.</summary>
    private static double LongestGap(List<long> answered, long from, long to)
    {
        var longest = TimeSpan.Zero;
        for (var i = 1; i < answered.Count; i++)
        {
            var gap = Stopwatch.GetElapsedTime(answered[i - 1], answered[i]);
            if (answered[i] >= from && answered[i] < to && gap > longest) longest = gap;
        }

        return longest.TotalMilliseconds;
    }

    private static Task SetAsync(ClusterClient client, string key, int i, CancellationToken cancellation) =>
        CallAsync(client, HttpMethod.Put, key, System.Text.Encoding.UTF8.GetBytes($"{i}"), cancellation);

    private static async Task CallAsync(ClusterClient client, HttpMethod method, string key, byte[]? body, CancellationToken cancellation)
    {
        using var response = await client.SendAsync(method, $"/v1/registers/{key}", null, cancellation, body: body);
        if (!response.IsSuccessStatusCode)
        {
            throw new GrpcException(GrpcStatusCode.Unknown, await response.Content.ReadAsStringAsync(cancellation));
        }
    }
}
