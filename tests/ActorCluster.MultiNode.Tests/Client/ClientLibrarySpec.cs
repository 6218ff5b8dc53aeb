using ActorCluster.Client;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

/// <summary>The client library with three nodes, one of which is killed.</summary>
[Collection(nameof(SharedCluster))]
public sealed class ClientLibrarySpec(SharedCluster shared)
{
    private const int Before = 20;
    private const int Events = 60;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Streams_and_writes_go_on_when_their_node_is_killed()
    {
        using var patience = new CancellationTokenSource(Patience);
        var leader = await shared.Cluster.LeaderAsync();
        await using var cluster = Connect(leader);
        var (half, killed) = (new TaskCompletionSource(), new TaskCompletionSource());
        var subscribed = SubscribeAsync(cluster, half, patience.Token);
        var consumed = ConsumeAsync(cluster, patience.Token);
        var published = PublishAsync(cluster, killed.Task, patience.Token);
        var counted = CountAsync(cluster, subscribed, patience.Token);
        await half.Task.WaitAsync(patience.Token);
        await LocalCluster.KillAsync(leader);
        killed.SetResult();

        var offsets = Enumerable.Range(1, Events).Select(offset => (long)offset);
        Assert.Equal(offsets, await subscribed);
        Assert.Equal(offsets, await consumed);
        await published;
        var (least, most) = await counted;
        Assert.InRange((await cluster.Keys.GetAsync("counter", cancellationToken: patience.Token))!.Version, least, most);
        await shared.Cluster.WhenServingAsync();
    }

    [Fact]
    public async Task Keys_are_written_by_version_and_listed_by_prefix()
    {
        await using var cluster = Connect();
        var keys = cluster.Keys;
        Assert.Null(await keys.GetAsync("v"));
        Assert.True((await keys.PutIfNewAsync("v", "1")).IsDone);
        var refused = await keys.PutIfNewAsync("v", "2");
        Assert.Equal((false, "1", 1), (refused.IsDone, refused.Found?.Value.ToString(), refused.Found?.Version));
        Assert.True((await keys.PutIfVersionAsync("v", new byte[] { 0xFF, 0 }, version: 1)).IsDone);
        Assert.Equal([0xFF, 0], (await keys.GetAsync("v"))!.Value.Memory.ToArray());
        Assert.False((await keys.DeleteIfVersionAsync("v", version: 1)).IsDone);
        Assert.True((await keys.DeleteIfVersionAsync("v", version: 2)).IsDone);
        Assert.False(await keys.DeleteAsync("v"));

        // More than two pages, with neighbours on both sides.
        var names = Enumerable.Range(0, 450).Select(i => $"p/{i:000}").ToList();
        await Task.WhenAll([keys.PutAsync("p.", ""), keys.PutAsync("p0", ""), .. names.Select(name => keys.PutAsync(name, name))]);
        Assert.Equal(names, await NamesAsync(keys.ListAsync("p/")));
        Assert.Equal(names, await NamesAsync(keys.ListAsync("p/", ReadLevel.Bounded(TimeSpan.FromSeconds(1)))));
        Assert.Superset(names.ToHashSet(), (await NamesAsync(keys.ListAsync(""))).ToHashSet());
    }

    [Fact]
    public async Task A_revision_reads_its_write_at_every_node()
    {
        await using var cluster = Connect();
        var revision = await cluster.Keys.PutAsync("own", "write");
        foreach (var node in shared.Cluster.Nodes)
        {
            await using var other = new ActorClusterClient(node.Client);
            Assert.Equal("write", (await other.Keys.GetAsync("own", ReadLevel.Local.Since(revision)))?.Value.ToString());
        }
    }

    [Fact]
    public async Task A_saga_runs_to_its_end()
    {
        await using var cluster = Connect();
        var url = $"http://{shared.Cluster.Nodes[0].Http}/v1/topics/stock/events";
        var definition = $$$"""{"name": "order", "steps": [{"name": "reserve", "action": {"url": "{{{url}}}", "body": "{input}"}}]}""";
        Assert.Equal("order-1", await cluster.Sagas.StartAsync(definition, new { total = 42 }, id: "order-1"));
        Assert.Equal("order-1", await cluster.Sagas.StartAsync(definition, new { total = 42 }, id: "order-1"));
        var saga = await cluster.Sagas.WaitForEndAsync("order-1");
        Assert.Equal((SagaStatus.Completed, """{"total":42}"""), (saga.Status, saga.Input.ToString()));
        Assert.Equal("succeeded", Assert.Single(saga.History).Outcome);
        Assert.Contains("lastOffset", saga.Outputs["reserve"].ToString(), StringComparison.Ordinal);
        List<string> completed = [];
        await foreach (var each in cluster.Sagas.ListAsync(SagaStatus.Completed))
        {
            completed.Add(each.Id);
        }

        Assert.Equal(["order-1"], completed);
        Assert.Null(await cluster.Sagas.GetAsync("order-2"));
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Sagas.StartAsync(definition, new { total = 7 }, id: "order-1"));
        Assert.Equal(ErrorCodes.Conflict, failure.Code);
        failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Sagas.RetryAsync("order-2"));
        Assert.Equal(ErrorCodes.NotFound, failure.Code);
        Assert.Equal("order-3", await cluster.Sagas.StartAgainAsync("order-1", "order-3"));
        Assert.Equal("""{"total":42}""", (await cluster.Sagas.WaitForEndAsync("order-3")).Input.ToString());
        Assert.Equal(SagaStatus.Completed, await cluster.Sagas.SkipAsync("order-3", "reserve", new { by = "hand" }));
        failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Sagas.CancelAsync("order-3", "too late"));
        Assert.Equal(ErrorCodes.Conflict, failure.Code);
    }

    [Fact]
    public async Task Registers_are_read_and_written_by_version()
    {
        await using var cluster = Connect();
        var registers = cluster.Registers;
        Assert.Null((await registers.GetAsync("lock")).Value);
        var mine = await registers.SetIfNewAsync("lock", "me");
        Assert.True(mine.IsDone);
        Assert.InRange(mine.Proof.Accepted, 2, 3);
        Assert.Equal(3, mine.Proof.Voters);
        var refused = await registers.SetIfNewAsync("lock", "you");
        Assert.Equal((false, "me", mine.Version), (refused.IsDone, refused.Found?.ToString(), refused.Version));
        Assert.True((await registers.SetIfVersionAsync("lock", new byte[] { 0xFF, 0 }, mine.Version)).IsDone);
        var read = await registers.GetAsync("lock");
        Assert.Equal([0xFF, 0], read.Value!.Value.Memory.ToArray());
        Assert.False((await registers.DeleteIfVersionAsync("lock", mine.Version)).IsDone);
        Assert.True((await registers.DeleteIfVersionAsync("lock", read.Version)).IsDone);
        Assert.False((await registers.DeleteAsync("lock")).IsDone);
        Assert.True((await registers.SetAsync("empty", "")).IsDone);
        Assert.Equal("", (await registers.GetAsync("empty")).Value.ToString());
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => registers.GetAsync("no name"));
        Assert.Equal(ErrorCodes.Invalid, failure.Code);
    }

    [Fact]
    public async Task Shared_data_are_changed_and_read_at_every_level()
    {
        await using var cluster = Connect();
        var shared = cluster.Shared;
        Assert.Equal(5, (await shared.Counter("visits").IncrementAsync(5, SharedLevel.All)).Value);
        Assert.Equal(3, (await shared.Counter("visits").DecrementAsync(2)).Value);
        Assert.False((await shared.Flag("beta").GetAsync()).Value);
        Assert.True((await shared.Flag("beta").EnableAsync(SharedLevel.Majority)).Value);
        await shared.Set("online").AddAsync("ann \"é\"");
        Assert.Equal(["bob"], (await shared.Set("online").ChangeAsync(["bob"], ["ann \"é\""])).Value);
        Assert.Equal([], (await shared.Set("online").RemoveAsync("bob")).Value);
        await shared.Map("limits").SetAsync("max é", "1");
        var limits = await shared.Map("limits").GetAsync(new SharedDemand(SharedLevel.All, TimeSpan.FromSeconds(30)));
        Assert.Equal("1", limits.Value["max é"]);
        Assert.Equal((SharedLevel.All, 3, true), (limits.Reached, limits.Members, limits.IsReached));
        Assert.Empty((await shared.Map("limits").RemoveAsync("max é")).Value);
        Assert.Equal(
            [new(SharedKind.Counter, "visits"), new(SharedKind.Flag, "beta"), new(SharedKind.Set, "online"), new(SharedKind.Map, "limits")],
            await shared.NamesAsync());
    }

    /// <summary>A client whose first endpoint is <paramref name="first"/>.</summary>
    private ActorClusterClient Connect(RunningNode? first = null) =>
        new(string.Join(',', shared.Cluster.Nodes.OrderByDescending(node => node == first).Select(node => node.Client)), Patience);

    private static async Task<List<long>> SubscribeAsync(ActorClusterClient cluster, TaskCompletionSource half, CancellationToken stop)
    {
        List<long> offsets = [];
        await foreach (var each in cluster.Topics.SubscribeAsync("numbers", from: 1, stop))
        {
            offsets.Add(each.Offset);
            if (offsets.Count == Before)
            {
                half.SetResult();
            }

            if (offsets.Count == Events)
            {
                break;
            }
        }

        return offsets;
    }

    private static async Task<List<long>> ConsumeAsync(ActorClusterClient cluster, CancellationToken stop)
    {
        List<long> offsets = [];
        await foreach (var each in cluster.Topics.ConsumeAsync("numbers", group: "g", stop))
        {
            offsets.Add(each.Offset);
            await each.AcknowledgeAsync(stop);
            if (offsets.Count == Events)
            {
                break;
            }
        }

        return offsets;
    }

    /// <summary>Publishes until the topic has all events, some of them after the kill. One whose fate is unknown may be there.</summary>
    private static async Task PublishAsync(ActorClusterClient cluster, Task killed, CancellationToken stop)
    {
        for (var last = 0L; last < Events;)
        {
            if (last >= Events / 2)
            {
                await killed.WaitAsync(stop);
            }

            try
            {
                last = await cluster.Topics.PublishAsync("numbers", NewEvent.Of("number", "", new { after = last }), stop);
            }
            catch (OutcomeUnknownException)
            {
                // The next offset says.
            }
        }
    }

    /// <summary>Writes a key until the subscription has ended.</summary>
    /// <returns>How often it was written at least and at most.</returns>
    private static async Task<(long Least, long Most)> CountAsync(ActorClusterClient cluster, Task until, CancellationToken stop)
    {
        var (done, unknown) = (0, 0);
        while (!until.IsCompleted)
        {
            try
            {
                await cluster.Keys.PutAsync("counter", $"{done}", stop);
                done++;
            }
            catch (OutcomeUnknownException)
            {
                unknown++;
            }
        }

        return (done, done + unknown);
    }

    private static async Task<List<string>> NamesAsync(IAsyncEnumerable<KeyValue> keys)
    {
        List<string> names = [];
        await foreach (var each in keys)
        {
            names.Add(each.Key.ToString());
        }

        return names;
    }
}
