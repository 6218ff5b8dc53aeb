using System.Collections.Concurrent;
using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>Clients take one lock in turn and write their tokens into one key. A watch of that key judges them.</summary>
internal sealed class LockLoad(string name)
{
    private const string End = "end";

    private readonly ConcurrentBag<long> _acknowledged = [];

    public async Task RunAsync(ClusterClient client, CancellationToken stop)
    {
        using var calls = client.CreateCalls();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                await using var held = await new LocksClient(calls).AcquireAsync(name, TimeSpan.FromSeconds(2), cancellationToken: stop);
                if (await held.PutIfHeldAsync(name, $"{held.Token}", stop))
                {
                    _acknowledged.Add(held.Token);
                }
            }
            catch (Exception failure) when (failure is ActorClusterException or OperationCanceledException)
            {
                // Faults may fail any call. Only what was acknowledged is promised.
            }
        }
    }

    /// <returns>The promise that was broken at this client's node; null for none.</returns>
    public async Task<string?> JudgeAsync(ClusterClient client)
    {
        using var calls = client.CreateCalls();
        var keys = new KeysClient(calls);
        await Marker.PutAsync(keys, name, End);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var created = (await keys.GetAsync(name, cancellationToken: patience.Token))!.CreateRevision;
        List<long> tokens = [];
        await using var watch = keys.WatchAsync(name, new WatchOptions { From = created }, patience.Token).GetAsyncEnumerator();
        while (await watch.MoveNextAsync() && watch.Current.Current!.Value != End)
        {
            tokens.Add(long.Parse(watch.Current.Current.Value.Span));
        }

        return !tokens.SequenceEqual(tokens.Distinct().Order()) ? $"holders of a lock wrote in the order {string.Join(", ", tokens)}"
            : _acknowledged.Except(tokens).Select(token => $"a watch misses the write with token {token}").FirstOrDefault();
    }
}
