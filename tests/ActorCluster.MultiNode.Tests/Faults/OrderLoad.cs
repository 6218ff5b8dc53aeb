using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// Orders that pass the features of the log in a row. Each is published with an ID, and a member of a group starts its saga. The saga
/// writes a key that is watched, and publishes an event that a read model shows. Every stage must see every order exactly once.
/// </summary>
internal sealed class OrderLoad : IDisposable
{
    /// <summary>What the cluster needs. Each round overwrites the rows of the one before.</summary>
    public const string Settings = """
        actorcluster.read-models.shipped {
          topic = "shipped", table = "shipped", key = "number"
          columns { number { path = "$.number", type = "INTEGER" }, round { path = "$.round", type = "INTEGER" } }
        }

        """;

    private const int Publishers = 4;
    private const string Saga = """
        {"name": "ship", "steps": [
          {"name": "pack", "action": {"keys": {"put": [{"key": "packed", "value": "{saga.id}"}]}}},
          {"name": "wait", "sleep": "20ms"},
          {"name": "ship", "action": {"publish": {"topic": "shipped", "data": "{input}"}}}]}
        """;

    private readonly FaultCluster _cluster;
    private readonly int _round;
    private readonly ClusterCalls _calls;
    private readonly TopicsClient _topics;
    private readonly CancellationTokenSource _ended = new();
    private readonly ConcurrentDictionary<long, string> _acknowledged = [];
    private readonly ConcurrentQueue<KeyChange> _packed = [];
    private readonly ConcurrentQueue<string> _shipped = [];
    private Task _publishers = Task.CompletedTask;
    private Task[] _readers = [];
    private volatile bool _isStopping;
    private int _count;

    private OrderLoad(FaultCluster cluster, int round)
    {
        (_cluster, _round, _calls) = (cluster, round, cluster.Calls());
        _topics = new TopicsClient(_calls);
    }

    public int Count => _acknowledged.Count;

    /// <summary>How long each publish took, in milliseconds.</summary>
    public ConcurrentBag<double> Times { get; } = [];

    private string Topic => $"orders-{_round}";

    /// <param name="cluster">It serves, and has the <see cref="Settings"/>.</param>
    /// <param name="round">Another number for each load on this cluster.</param>
    /// <param name="perSecond">Orders a second, at most.</param>
    public static async Task<OrderLoad> StartAsync(FaultCluster cluster, int round, int perSecond = 40)
    {
        var load = new OrderLoad(cluster, round);
        await load._topics.ConfigureAsync("shipped", new TopicSettings { MaxEvents = 20_000 });
        await load._topics.ConfigureGroupAsync(
            load.Topic, "shipping", new GroupSettings { RedeliverAfterMs = 3000, SessionTimeoutMs = 3000, MaxAttempts = 1000 });
        var offset = (await load._topics.ListAsync()).Single(topic => topic.Topic == "shipped").LastOffset;
        var revision = await Marker.PutAsync(new KeysClient(load._calls), "orders begin", "");
        load._readers = [load.WatchAsync(revision + 1), load.SubscribeAsync(offset + 1), load.ConsumeAsync(), load.ConsumeAsync()];
        var pause = TimeSpan.FromSeconds(Publishers) / perSecond;
        load._publishers = Task.WhenAll(Enumerable.Range(0, Publishers).Select(_ => load.PublishAsync(pause)));
        return load;
    }

    /// <summary>Lets the orders under way arrive, and ends. All nodes must serve.</summary>
    /// <returns>The promise that was broken; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        _isStopping = true;
        try
        {
            await _publishers;
            await DrainAsync();
            await _ended.CancelAsync();
            await Task.WhenAll(_readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await JudgeAsync();
            return null;
        }
        catch (Exception broken) when (broken is XunitException or ActorClusterException)
        {
            return $"{_count} orders, {_packed.Count} packed, {_shipped.Count} shipped: {broken}";
        }
    }

    public void Dispose()
    {
        _isStopping = true;
        _ended.Cancel();
        _calls.Dispose();
    }

    /// <summary>A backlog may take long on a busy machine, but it must not stand still.</summary>
    private async Task DrainAsync()
    {
        for (var left = long.MaxValue; left > 0;)
        {
            var before = left;
            await Eventually.HoldsAsync("a further order is shipped or acknowledged", async () =>
            {
                await Task.WhenAll(_readers.Where(reader => reader.IsCompleted));
                left = (await _topics.ListGroupsAsync(Topic))[0].Lag + Math.Max(0, _count - Math.Min(_shipped.Count, _packed.Count));
                return left < before;
            });
        }
    }

    private async Task JudgeAsync()
    {
        var all = Enumerable.Range(1, _count).Select(IdOf).Order().ToList();
        Assert.Equal(all, _shipped.Order());
        Assert.Equal(all, _packed.Select(change => change.Current!.Value.ToString()).Order());
        Assert.Equal(_packed.OrderBy(change => change.Revision), _packed);
        foreach (var node in _cluster.Nodes)
        {
            using var calls = _cluster.Calls(node);
            var topics = new TopicsClient(calls);
            Assert.Equal(_count, (await topics.ListAsync()).Single(topic => topic.Topic == Topic).LastOffset);
            var stored = await topics.SubscribeAsync(Topic).Take(_count).Select(order => order.MessageId!).ToListAsync();
            Assert.Equal(_acknowledged.OrderBy(order => order.Key).Select(order => order.Value), stored);
            var query = new ApiRequest(HttpMethod.Get, $"/v1/query?sql=select count(*) from shipped where round = {_round}");
            Assert.Equal(_count, (await calls.SendAsync(query, Repetition.Read, default)).GetProperty("rows")[0][0].GetInt32());
        }

        await _topics.DeleteAsync(Topic);
    }

    private string IdOf(int number) => $"order-{_round}-{number}";

    private async Task PublishAsync(TimeSpan pause)
    {
        using var pace = new PeriodicTimer(pause);
        do
        {
            var (number, began) = (Interlocked.Increment(ref _count), Stopwatch.GetTimestamp());
            var order = NewEvent.Of("placed", $"{number % 50}", new { number, round = _round }) with { MessageId = IdOf(number) };
            var offset = await LowDisk.UntilRoomAsync(() => _topics.PublishAsync(Topic, order));
            Assert.True(_acknowledged.TryAdd(offset, IdOf(number)), "two orders got one offset");
            Times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
        while (await pace.WaitForNextTickAsync() && !_isStopping);
    }

    private async Task ConsumeAsync()
    {
        await foreach (var order in _topics.ReceiveAsync(Topic, "shipping", cancellationToken: _ended.Token))
        {
            await LowDisk.UntilRoomAsync(() => new SagasClient(_calls).StartAsync(Saga, order.Data, order.MessageId));
            try
            {
                await order.AcknowledgeAsync();
            }
            catch (ActorClusterException late) when (late.Code == ErrorCodes.Conflict)
            {
                // The group has taken the order back during a fault, and hands it out again.
            }
        }
    }

    private async Task WatchAsync(long from)
    {
        await foreach (var change in new KeysClient(_calls).WatchAsync("packed", new WatchOptions { From = from }, _ended.Token))
        {
            _packed.Enqueue(change);
        }
    }

    private async Task SubscribeAsync(long from)
    {
        await foreach (var order in _topics.SubscribeAsync("shipped", from, _ended.Token))
        {
            _shipped.Enqueue(order.Key);
        }
    }
}
