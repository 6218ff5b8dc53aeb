using System.Net;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.MultiNode.Tests.Registers;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>Further clients at each member: one uses registers, one adds to a shared counter, one takes a lock.</summary>
internal sealed class SideLoad
{
    private const int Registers = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly FaultCluster _cluster;
    private readonly string _counter;
    private readonly RegisterLoad _registers;
    private readonly LockLoad _locks;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _clients = [];
    private int _added;
    private int _unknown;

    private SideLoad(FaultCluster cluster, int round)
    {
        (_cluster, _counter, _registers) = (cluster, $"/v1/shared/counters/round-{round}", new RegisterLoad($"round-{round}"));
        _locks = new LockLoad($"round-{round}");
        foreach (var node in cluster.Nodes)
        {
            _clients.Add(RunAsync(node.Client, client => _locks.RunAsync(client, _stop.Token)));
            _clients.Add(RunAsync(node.Client, client => _registers.RunAsync(node.Number, client, Registers, _stop.Token)));
            _clients.Add(RunAsync(node.Client, AddAsync));
        }
    }

    /// <summary>How many operations had an answer.</summary>
    public int Count => _registers.Operations.Count + _added;

    /// <summary>Starts the clients.</summary>
    /// <param name="cluster">Its present members get them.</param>
    /// <param name="round">Names the data, so that each round has its own.</param>
    public static SideLoad Start(FaultCluster cluster, int round) => new(cluster, round);

    /// <summary>Ends the clients. All nodes must serve.</summary>
    /// <returns>The promise that was broken; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
        _stop.Dispose();
        if (_registers.Judge() is { Count: > 0 } violations)
        {
            return $"registers: {string.Join('\n', violations)}";
        }

        foreach (var node in _cluster.Nodes)
        {
            using var client = _cluster.Client(node.Client);
            if (await _locks.JudgeAsync(client) is { } broken)
            {
                return $"{node.Name}: {broken}";
            }

            var value = 0L;
            await Eventually.HoldsAsync($"{node.Name} has what was added to the shared counter", async () =>
            {
                value = (await AskAsync(client, HttpMethod.Get, _counter, null)).Value ?? -1;
                return value >= _added;
            });
            if (value > _added + _unknown)
            {
                return $"{node.Name} counts {value} of {_added} that were added, and {_unknown} that may have been";
            }
        }

        return null;
    }

    private async Task RunAsync(string endpoint, Func<ClusterClient, Task> run)
    {
        using var client = _cluster.Client(endpoint);
        await run(client);
    }

    /// <summary>At a majority, because a node may lose its folder.</summary>
    private async Task AddAsync(ClusterClient client)
    {
        while (!_stop.IsCancellationRequested)
        {
            var (status, _) = await AskAsync(client, HttpMethod.Post, $"{_counter}?level=majority", """{"add": 1}""");
            Interlocked.Increment(ref status == HttpStatusCode.OK ? ref _added : ref _unknown);
            await Task.Delay(Pause);
        }
    }

    private static async Task<(HttpStatusCode? Status, long? Value)> AskAsync(ClusterClient client, HttpMethod method, string path, string? body)
    {
        try
        {
            using var response = await client.SendAsync(method, path, body, CancellationToken.None);
            using var answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            return (response.StatusCode, answer.RootElement.TryGetProperty("value", out var value) ? value.GetInt64() : null);
        }
        catch (Exception failure) when (failure is GrpcException or HttpRequestException or IOException)
        {
            return (null, null);
        }
    }
}
