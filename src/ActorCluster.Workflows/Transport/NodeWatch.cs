using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Routing;

namespace ActorCluster.Workflows.Transport;

/// <summary>
/// Chooses a worker's node, and finds out that it is cut off: it is silent or knows no leader, while another node knows one. During an
/// election no node does, so the worker keeps its stream and its items. Thread-safe.
/// </summary>
internal sealed class NodeWatch(ClusterCalls cluster)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>A node may learn of a new leader a little later than the others, or pause for a garbage collection.</summary>
    private static readonly TimeSpan LeaveAfter = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, CancellationTokenSource> _cutOff = new();

    /// <summary>Calls to the worker's node.</summary>
    public ClusterCalls WorkerCalls { get; } = OwnCopyOf(cluster);

    /// <summary>Is canceled when the node is next found to be cut off.</summary>
    public CancellationToken CutOffToken(NodeCalls node) => _cutOff.GetOrAdd(node.Endpoint, _ => new()).Token;

    /// <summary>Sends further calls to the next node, unless they have left this one already.</summary>
    public void Leave(NodeCalls node)
    {
        var endpoint = EndpointOf(node);
        Leave(endpoint, next: (endpoint + 1) % cluster.Count);
    }

    /// <summary>Chooses the leader of the worker's space for its next stream, if that node is among the endpoints and responds.</summary>
    public async Task MoveToLeaderAsync(CancellationToken cancellation)
    {
        var current = WorkerCalls.Cursor % cluster.Count;
        if (cluster.Leaders is not { } leaders || leaders.EndpointOf(cluster.Space) == current)
        {
            return;
        }

        // The response to the SDK's Hello has named the leader, and each probe's response names the node behind its endpoint.
        await foreach (var probe in ProbeOthers(current, cancellation).ConfigureAwait(false))
        {
            if (await probe.ConfigureAwait(false) is { } healthy && leaders.EndpointOf(cluster.Space) == healthy)
            {
                Move(WorkerCalls, current, healthy);
                return;
            }
        }
    }

    /// <summary>Probes a node until it is cut off, and then sends further calls to a node that knows a leader.</summary>
    public async Task RunAsync(NodeCalls node, CancellationToken cancellation)
    {
        using var interval = new PeriodicTimer(ProbeInterval);
        var healthyAt = Stopwatch.GetTimestamp();
        while (await interval.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            if (await KnowsLeaderAsync(node, cancellation).ConfigureAwait(false))
            {
                healthyAt = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(healthyAt) > ProbeInterval + LeaveAfter
                && await TryMoveAsync(node, cancellation).ConfigureAwait(false))
            {
                _cutOff.TryRemove(node.Endpoint, out var calls);
                await (calls?.CancelAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                return;
            }
        }
    }

    private static async Task<bool> KnowsLeaderAsync(NodeCalls node, CancellationToken cancellation) =>
        await EndpointChoice.ProblemOfAsync(node.WithTimeout(ProbeTimeout), cancellation).ConfigureAwait(false) is null;

    private static ClusterCalls OwnCopyOf(ClusterCalls shared)
    {
        var own = shared.WithOwnChoice();
        Move(own, from: 0, to: shared.Choice.Cursor % shared.Count);
        return own;
    }

    /// <summary>Does nothing if the calls are at another endpoint than <paramref name="from"/>.</summary>
    private static void Move(ClusterCalls calls, int from, int to)
    {
        var cursor = calls.Choice.Cursor;
        if (cursor % calls.Count != from)
        {
            return;
        }

        for (; cursor % calls.Count != to; cursor = calls.Choice.Cursor)
        {
            calls.Choice.MoveOn(cursor);
        }
    }

    private int EndpointOf(NodeCalls node) =>
        Enumerable.Range(0, cluster.Count).First(endpoint => cluster.NodeAt(endpoint).Endpoint == node.Endpoint);

    private void Leave(int endpoint, int next)
    {
        cluster.Leaders?.Avoid(endpoint);
        Move(WorkerCalls, endpoint, next);
        Move(cluster, endpoint, next);
    }

    /// <summary>The probes in the order of their ends. Each gives its endpoint if that node knows a leader.</summary>
    private IAsyncEnumerable<Task<int?>> ProbeOthers(int except, CancellationToken cancellation)
    {
        return Task.WhenEach(Enumerable.Range(0, cluster.Count).Where(endpoint => endpoint != except).Select(ProbeAsync));

        async Task<int?> ProbeAsync(int endpoint) =>
            await KnowsLeaderAsync(cluster.NodeAt(endpoint), cancellation).ConfigureAwait(false) ? endpoint : null;
    }

    private async Task<bool> TryMoveAsync(NodeCalls from, CancellationToken cancellation)
    {
        await foreach (var probe in ProbeOthers(EndpointOf(from), cancellation).ConfigureAwait(false))
        {
            if (await probe.ConfigureAwait(false) is not { } healthy)
            {
                continue;
            }

            // After an election the node may have heard of the leader in the meantime.
            if (await KnowsLeaderAsync(from, cancellation).ConfigureAwait(false))
            {
                return false;
            }

            Leave(EndpointOf(from), healthy);
            return true;
        }

        return false;
    }
}
