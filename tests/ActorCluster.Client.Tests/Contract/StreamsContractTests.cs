using ActorCluster.Client;
using ActorCluster.Tests.Client.Streams;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class StreamsContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task Concurrent_updates_decide_on_the_newest_state(Transport transport)
    {
        var streams = Over(transport).Streams;
        await Over(transport).AppendUncheckedAsync(Name, "a/1 é&", 0, [new Deposited(5)]);
        await AssertRefusedAsync(ErrorCodes.Conflict, () => Over(transport).AppendUncheckedAsync(Name, "a/1 é&", 0, [new Deposited(5)]));
        await Task.WhenAll(Enumerable.Range(0, 12).Select(_ =>
            streams.Of<Account>(Name).UpdateAsync("a/1 é&", account => account!.Balance > 0 ? [new Withdrawn(1)] : [])));

        Assert.True(await streams.Of<Account>(Name).LoadAsync("a/1 é&") is { Version: 6, State.Balance: 0 });
        Assert.Equal([3, 2, 1], await streams.ReadAsync(Name, "a/1 é&", 3, backwards: true).Select(each => each.Version).ToListAsync());
        Assert.Equal("account.withdrawn", (await Over(transport).Topics.ReadAsync(Name, key: "a/1 é&").LastAsync()).Type);
    }

    [Theory, BothTransports]
    public async Task A_commit_appends_to_several_streams_or_to_none(Transport transport)
    {
        var cluster = Over(transport);
        await cluster.AppendUncheckedAsync(Name, "from", null, [new Deposited(9)]);
        var from = await cluster.Streams.Of<Account>(Name).LoadAsync("from");
        var to = await cluster.Streams.Of<Account>(Name).LoadAsync("to");
        await cluster.CommitAsync(new AtomicCommit().AppendUnchecked(from, new Withdrawn(4)).AppendUnchecked(to, new Deposited(4)));
        var late = new AtomicCommit().AppendUnchecked(Name, "third", 0, new Withdrawn(1)).AppendUnchecked(to, new Deposited(1));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.CommitAsync(late));
        Assert.Equal(["from", "from", "to"], await cluster.Topics.ReadAsync(Name).Select(each => each.Key).ToListAsync());
    }

    [Theory, BothTransports]
    public async Task A_long_stream_is_not_folded_from_its_beginning_until_it_is_erased(Transport transport)
    {
        var streams = Over(transport).Streams;
        await Over(transport).AppendUncheckedAsync(Name, "k", 0, Enumerable.Repeat(new Deposited(1), 1200));
        await streams.Of<Account>(Name).UpdateAsync("k", _ => [new Deposited(1)]);
        var applied = AppliedEvents.StartCounting();
        Assert.True(await streams.Of<Account>(Name).LoadAtAsync("k", version: 1201) is { Version: 1201, State.Balance: 1201 });
        Assert.InRange(applied.Value, 0, 1);
        Assert.Equal(1100, (await streams.Of<Account>(Name).LoadAtAsync("k", version: 1100)).State!.Balance);

        Assert.Equal(1201, await streams.EraseAsync(Name, "k"));
        Assert.True(await streams.Of<Account>(Name).LoadAsync("k") is { Version: 1202, State: null });
        await Over(transport).AppendUncheckedAsync(Name, "k", 0, [new Deposited(1)]);
        Assert.Equal(1202, (await Over(transport).Topics.ReadAsync(Name).SingleAsync()).Offset);
        Assert.Equal(1202, (await Over(transport).Topics.SubscribeAsync(Name).FirstAsync()).Offset);
    }

    [Theory, BothTransports]
    public async Task An_event_without_an_Apply_is_neither_appended_nor_passed_over(Transport transport)
    {
        var streams = Over(transport).Streams;
        await Assert.ThrowsAsync<InvalidOperationException>(() => streams.Of<Account>(Name).UpdateAsync("k", _ => [new Closed()]));
        await Over(transport).AppendUncheckedAsync(Name, "k", 0, [new Closed()]);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => streams.Of<Account>(Name).LoadAsync("k"));
        Assert.Contains("'Closed'", failure.Message);
    }

    [Theory, BothTransports]
    public async Task A_state_that_cannot_be_a_snapshot_is_still_updated(Transport transport)
    {
        await Over(transport).AppendUncheckedAsync(Name, "k", 0, [new Deposited(1)]);
        Assert.Equal(2, (await Over(transport).Streams.Of<Private>(Name).UpdateAsync("k", _ => [new Deposited(1)])).State!.Read());
    }

    [Theory, BothTransports]
    public async Task A_decision_that_changes_its_aggregate_does_not_change_the_result(Transport transport)
    {
        await Over(transport).AppendUncheckedAsync(Name, "k", 0, [new Deposited(0)]);
        var updated = await Over(transport).Streams.Of<Account>(Name).UpdateAsync("k", account => [new Deposited(account!.Balance += 10)]);
        Assert.Equal(10, updated.State!.Balance);
    }

    [Theory, BothTransports]
    public async Task A_request_updates_each_stream_once(Transport transport)
    {
        var streams = Over(transport).Streams;
        await Task.WhenAll(Enumerable.Range(0, 6).Select(i =>
            streams.Of<Account>(Name).UpdateAsync($"{i % 2}", "é/1", _ => [new Deposited(5)])));
        Assert.Equal(["0", "1"], (await Over(transport).Topics.ReadAsync(Name).Select(each => each.Key).ToListAsync()).Order());
    }

    [Theory, BothTransports]
    public async Task A_forgetting_waits_for_a_workflow_and_a_retry_does_not_bring_the_stream_back(Transport transport)
    {
        var cluster = Over(transport);
        await cluster.Streams.Of<Account>(Name).UpdateAsync("ann", "request", _ => [new Deposited(5)]);
        await cluster.CommitAsync(new AtomicCommit().AppendUnchecked(Name, "ann", 1, new Deposited(1)).Put(Name, "1"));
        await cluster.CommitAsync(new AtomicCommit().AppendUnchecked(Name, "bob", 0, new Deposited(1)).StartWorkflow(Name, id: Name));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.Streams.ForgetAsync(Name, "bob"));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => cluster.Streams.ForgetAsync(Name, "ann", [Name]));
        await AssertRefusedAsync(ErrorCodes.Invalid, () => cluster.Streams.ForgetAsync(Name, "ann", ["@entity@key"]));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => cluster.Streams.ForgetAsync($"{Name}-missing", "ann"));
        var both = new AtomicCommit().Forget(Name, "ann").AppendUnchecked(Name, "ann", null, new Deposited(1));
        await AssertRefusedAsync(ErrorCodes.Invalid, () => cluster.CommitAsync(both));

        var commit = new AtomicCommit().Forget(Name, "ann").Delete(Name).AppendUnchecked($"{Name}-gone", "ann", 0, new Closed());
        var result = await cluster.CommitAsync(commit);

        Assert.True(result is { Batches: [{ FirstOffset: 1 }], Forgotten: [{ ErasedEvents: 2, HasKeyWrites: true, ArchivedUntil: null }] });
        Assert.True(await cluster.CommitAsync(commit) is { IsRepeat: true, Forgotten: [{ ErasedEvents: 0 }] });
        await AssertRefusedAsync(
            ErrorCodes.NotFound, () => cluster.Streams.Of<Account>(Name).UpdateAsync("ann", "request", _ => [new Deposited(5)]));
        Assert.Equal("bob", (await cluster.Topics.ReadAsync(Name).SingleAsync()).Key);
    }

    private sealed record Deposited(int Amount);

    [EventType("account.withdrawn")]
    private sealed record Withdrawn(int Amount);

    private sealed record Closed;

    [Aggregate(SnapshotEvery = 1)]
    private sealed class Private
    {
        private int _balance;

        public int Read() => _balance;

        public void Apply(Deposited deposited) => _balance += deposited.Amount;
    }

    [Aggregate(SnapshotEvery = 1000)]
    private sealed class Account
    {
        public int Balance { get; set; }

        public void Apply(Deposited deposited)
        {
            AppliedEvents.Count();
            Balance += deposited.Amount;
        }

        public void Apply(Withdrawn withdrawn) => Balance -= withdrawn.Amount;
    }
}
