using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

public sealed class RepeatRulesTests
{
    private static readonly byte[] Key = "k"u8.ToArray();
    private static readonly NewEvent First = Event("x", 1);

    private readonly EventBus _bus = new();

    [Fact]
    public void Entries_before_the_agreement_keep_their_meaning()
    {
        _bus.Do(Write(1), Append(0, First));
        _bus.Do(Write(2), Append(0, Event("x", 2)));
        _bus.Agree();
        _bus.Reload();

        AssertConflict("other data", Write(2), Append(0, Event("x", 2)));
        Assert.Equal(1, ((Published)_bus.Do(Append(0, First))).Duplicates);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Any_difference_but_headers_under_a_known_ID_is_a_conflict(long expected)
    {
        _bus.Agree();
        _bus.Do(Append(0, First));
        Dictionary<string, string> headers = new() { ["a"] = "b" };
        NewEvent[] others = [Event("x", 2), First with { Type = "t" }, First with { Key = "k" }];

        Assert.All(others, other => AssertConflict("other data", Append(expected, other)));
        Assert.Equal(1, ((Published)_bus.Do(Append(expected, First with { Headers = headers }))).Duplicates);
    }

    [Fact]
    public void A_known_event_does_not_carry_new_effects()
    {
        _bus.Agree();
        _bus.Do(Append(0, First));

        AssertConflict("other writes", Write(1), Append(null, First));
        AssertConflict("other writes", new DeleteRange(new(Key, default)), Append(null, First));
        AssertConflict("other writes", new StartSaga("s", "d", default, "{}"u8.ToArray(), ["a"]), Append(null, First));
        AssertConflict("last offset", Append(0, First), new Publish("other", [Event("y", 1)]));
        AssertConflict("two different events", Append(1, Event("y", 1), Event("y", 2)));
    }

    [Fact]
    public void A_repeat_does_not_start_a_deleted_saga_again()
    {
        Operation[] commit = [new StartSaga("s", "d", default, "{}"u8.ToArray(), ["a"]), Append(null, First)];
        _bus.Agree();
        _bus.Do(commit);
        _bus.Do(new AdvanceSaga("s", 0, 1, false, new StepOutcome.Succeeded("1"u8.ToArray())));
        _bus.Do(new DeleteSaga("s"));

        _bus.Do(commit);

        Assert.False(_bus.State.IsSagaUnderWay("s"));
    }

    [Fact]
    public void A_repeat_succeeds_after_its_lease_has_ended_and_a_new_commit_does_not()
    {
        Operation[] leased = [new RequireKeys([]), new Txn([], [Write(1) with { Lease = 7 }], [])];
        _bus.Agree();
        _bus.Do(new GrantLease(7, 5));
        _bus.Do([.. leased, Append(null, First)]);
        _bus.Do(new RevokeLease(7));
        var revision = _bus.State.Revision;

        Assert.Null(_bus.Try([.. leased, Append(null, First)]).Rejection);
        Assert.Contains("lease", _bus.Try([.. leased, Append(null, Event("y", 1))]).Rejection?.Message);
        Assert.Equal((revision, 1), (_bus.State.Revision, _bus.Topic.LastOffset));
    }

    [Fact]
    public void A_publish_without_a_condition_is_still_deduplicated_by_its_ID_alone()
    {
        _bus.Agree();
        _bus.Do(new ConfigureTopic("t", new() { MaxEvents = 1 }));
        _bus.Do(Append(null, First, Event("y", 1)));

        Assert.Equal(1, ((Published)_bus.Do(Append(null, Event("x", 2)))).Duplicates);
        AssertConflict("cannot be compared", Append(2, First));
    }

    [Fact]
    public void Commits_under_seeds_are_applied_whole_and_once_or_refused()
    {
        foreach (ulong seed in Tier.Seeds(1, 30))
        {
            var (rng, bus, applied) = (new Rng(seed), new EventBus(), new Dictionary<string, (int Value, int Data)>());
            bus.Agree();
            bus.Do(new ConfigureTopic("t", new() { MaxEvents = 2 }));
            var before = bus.State.Revision.Value;
            for (var step = 0; step < 100; step++)
            {
                var (id, value, data) = ($"id{rng.Between(0, 15)}", rng.Between(0, 1), rng.Between(0, 1));
                var version = applied.Count + rng.Between(0, 1);
                var condition = new RequireKeys([new(new(Key, default), CompareTarget.Version, CompareResult.Equal, version)]);
                var expected = applied.TryGetValue(id, out var first) ? (first == (value, data) ? "repeat" : "Conflict")
                    : version == applied.Count && applied.TryAdd(id, (value, data)) ? "applied"
                    : "Conflict";

                var result = bus.Try(condition, new Txn([], [Write(value)], []), Append(null, Event(id, data)));

                var outcome = result.Rejection?.Reason.ToString() ?? (((TxnResult)result.Results[0]).Succeeded ? "applied" : "repeat");
                Assert.Equal(
                    $"seed {seed}: {expected}, {applied.Count} writes, {applied.Count} events",
                    $"seed {seed}: {outcome}, {bus.State.Revision.Value - before} writes, {bus.Topic.LastOffset} events");
                if (rng.Between(0, 9) == 0)
                {
                    bus.Reload();
                }
            }
        }
    }

    private static NewEvent Event(string id, int data) => new("", "", new[] { (byte)data }) { MessageId = id };

    private static Put Write(int value) => new(Key, new[] { (byte)value });

    private static Publish Append(long? expected, params NewEvent[] events) =>
        new("t", events) { ExpectedLast = expected is { } last ? new Offset(last) : null };

    private void AssertConflict(string cause, params Operation[] operations)
    {
        var rejection = _bus.Try(operations).Rejection;
        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Contains(cause, rejection?.Message);
    }
}
