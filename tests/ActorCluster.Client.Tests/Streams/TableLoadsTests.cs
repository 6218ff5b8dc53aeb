using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using Xunit;
using static ActorCluster.Tests.Client.Streams.Tills;

namespace ActorCluster.Tests.Client.Streams;

public sealed class TableLoadsTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Fact]
    public async Task Received_events_continue_a_new_or_cached_stream()
    {
        var loads = await BeginAsync();

        Assert.Equal(1, CashOf(loads.TryFold(["k"], await ReceiveAsync(1))));
        var second = await ReceiveAsync(2);
        await Cluster.Streams.Of<Immutable>(Topic).LoadAsync("k");
        Assert.Equal(3, CashOf(loads.TryFold(["k"], second)));
        Assert.Equal(7, CashOf(loads.TryFold(["k"], await ReceiveAsync(4))));
    }

    [Fact]
    public async Task A_large_batch_of_the_subscription_is_folded_unless_a_stream_has_many_events_in_it()
    {
        var loads = await BeginAsync();
        List<string> keys = [.. Enumerable.Range(0, 20).Select(key => $"{key}")];
        foreach (var key in keys.Concat(keys))
        {
            await Cluster.AppendUncheckedAsync(Topic, key, null, [new Rung(1)]);
        }

        for (var count = 0; count < 17; count++)
        {
            await AppendAsync(new Rung(1));
        }

        var batch = await ((ActorClusterClient)Cluster).OwnTopics.FollowAsync(Topic, from: 1, default, takesVersions: true)
            .Take(57).ToListAsync();

        Assert.Equal(keys.Select(_ => (int?)2), loads.TryFold(keys, batch)?.Rows.Select(row => row.State?.Cash));
        Assert.Null(loads.TryFold([.. keys, "k"], batch));
    }

    [Fact]
    public async Task A_stream_is_loaded_after_a_missed_event_or_an_erasure()
    {
        var loads = await BeginAsync();
        loads.TryFold(["k"], await ReceiveAsync(1));

        await Cluster.Streams.EraseAsync(Topic, "k");
        Assert.Null(loads.TryFold(["k"], await ReceiveAsync(2)));
        Assert.Equal(2, CashOf(await loads.LoadAsync(["k"], isCached: true, CancellationToken.None)));
        await ReceiveAsync(4);
        Assert.Null(loads.TryFold(["k"], await ReceiveAsync(8)));
    }

    [Fact]
    public async Task Events_and_states_from_before_the_first_load_are_not_folded()
    {
        var early = await ReceiveAsync(100);
        await Cluster.Streams.Of<Immutable>(Topic).LoadAsync("k");
        await Cluster.Topics.DeleteAsync(Topic);
        await ReceiveAsync(1);

        var loads = await BeginAsync();

        Assert.Null(loads.TryFold(["k"], early));
        Assert.Null(loads.TryFold(["k"], await ReceiveAsync(2)));
    }

    [Fact]
    public async Task A_stream_that_cannot_be_folded_fails_only_its_row()
    {
        await AppendAsync(NewEvent.Of("Unknown", "k", 1));
        await Cluster.AppendUncheckedAsync(Topic, "good", 0, [new Rung(1)]);

        var (rows, _) = await (await BeginAsync()).LoadAsync(["k", "good"], isCached: false, CancellationToken.None);

        Assert.Contains("stream 'k'", rows[0].Failure?.Message);
        Assert.Equal(1, rows[1].State?.Cash);
    }

    private static int? CashOf(TableLoad<Immutable>? load) => load?.Rows.Single().State?.Cash;

    private async Task<TableLoads<Immutable>> BeginAsync()
    {
        var loads = new TableLoads<Immutable>(((ActorClusterClient)Cluster).Calls, Topic);
        await loads.LoadAsync(["other"], isCached: true, CancellationToken.None);
        return loads;
    }

    private async Task<List<Event>> ReceiveAsync(int amount)
    {
        await AppendAsync(new Rung(amount));
        return [await Cluster.Streams.ReadAsync(Topic, "k").LastAsync()];
    }
}
