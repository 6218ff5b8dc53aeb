using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.Events;
using Xunit;
using static ActorCluster.Core.Tests.Events.EventBus;

namespace ActorCluster.Core.Tests.StateMachine;

/// <summary>Repeats of commits that have several events, branches or derived message IDs.</summary>
public sealed class RepeatedCommitTests
{
    private static readonly Put Write = new("k"u8.ToArray(), "v"u8.ToArray());
    private static readonly Put LeasedWrite = Write with { Lease = 7 };
    private static readonly RequireKeys NoConditions = new([]);
    private static readonly Publish Identified = new("t", [EventOf("a", id: "x")]);

    private readonly EventBus _bus = new();

    public RepeatedCommitTests() => _bus.Agree();

    [Fact]
    public void One_message_ID_keeps_a_repeat_from_storing_any_event_again()
    {
        Operation[] commit =
        [
            Write,
            new Publish("t", [EventOf("a", id: "x"), EventOf("b"), EventOf("c")]),
            new Publish("other", [EventOf("d")]),
        ];
        _bus.Do(commit);
        var revision = _bus.State.Revision;

        _bus.Do(commit);

        Assert.Equal(revision, _bus.State.Revision);
        Assert.Equal(["a", "b", "c"], _bus.Read("t").Select(each => each.Key));
        Assert.Single(_bus.Read("other"));
    }

    [Fact]
    public void An_event_that_a_commit_has_twice_under_one_ID_is_stored_once()
    {
        _bus.Do(Write, Identified, Identified);

        Assert.Single(_bus.Read("t"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_known_ID_does_not_excuse_a_wrong_offset_if_the_commit_has_new_events(int newEvents)
    {
        var first = Identified with { ExpectedLast = Offset.Zero };
        _bus.Do(first);

        var rejection = _bus.Try(first, new Publish("other", [.. Enumerable.Repeat(EventOf("b"), newEvents)])).Rejection;

        Assert.Equal(RejectionReason.Conflict, rejection?.Reason);
        Assert.Empty(_bus.Read("other"));
    }

    [Fact]
    public void A_known_ID_is_a_conflict_beside_a_transaction_only_if_that_writes()
    {
        var read = new ReadRange(KeyRange.Single(Write.Key));
        _bus.Do(Identified);

        Assert.Contains("other writes", _bus.Try(new Txn([], [read, Write], []), Identified).Rejection?.Message);
        Assert.Null(_bus.Try(new Txn([], [read], []), Identified).Rejection);
    }

    [Fact]
    public void A_repeat_takes_the_same_branch_after_its_lease_has_ended()
    {
        Operation[] commit = [NoConditions, new Txn([], [LeasedWrite], []), Identified with { When = PublishWhen.TxnSucceeded }];
        CommitAndRevokeLease(commit);

        var repeat = _bus.Try(commit);

        Assert.Null(repeat.Rejection);
        Assert.True(((TxnResult)repeat.Results[1]).Succeeded);
        Assert.Equal(Offset.First, ((Published)repeat.Results[2]).First);
    }

    [Fact]
    public void A_commit_that_adds_a_nested_write_is_no_repeat_after_its_lease_has_ended()
    {
        var nested = new Txn([], [Write with { Key = "other"u8.ToArray() }], []);
        CommitAndRevokeLease(NoConditions, new Txn([], [LeasedWrite], []), Identified);

        var rejection = _bus.Try(NoConditions, new Txn([], [LeasedWrite, nested], []), Identified).Rejection;

        Assert.Equal(KvRules.LeaseNotFound, rejection);
    }

    [Fact]
    public void A_topic_never_drops_an_event_of_a_handler_because_of_its_derived_ID()
    {
        var effect = WithDerivedId("effects");
        _bus.Publish("a", "b");
        var generation = ((Received)_bus.Do(new ReceiveEvents("t", "g", "m", MaxEvents: 2))).Generation;
        var first = new RequireDelivery("t", "g", "m", generation, Offset: 1, Delivery: 1);
        var second = first with { Offset = 2 };

        _bus.Do(NoConditions, first, first.Acknowledgement, effect);
        _bus.Do(NoConditions, second, second.Acknowledgement, effect);

        Assert.Equal(2, _bus.Read("effects").Count);
    }

    [Fact]
    public void A_commit_outside_a_handler_is_recognized_by_an_ID_of_the_derived_form()
    {
        Operation[] commit = [NoConditions, WithDerivedId("t")];

        _bus.Do(commit);
        _bus.Do(commit);

        Assert.Single(_bus.Read("t"));
    }

    private static Publish WithDerivedId(string topic) => new(topic, [EventOf("a", DerivedMessageId.Of(topic, "cause"u8))]);

    private void CommitAndRevokeLease(params Operation[] commit)
    {
        _bus.Do(new GrantLease(LeasedWrite.Lease, 5));
        _bus.Do(commit);
        _bus.Do(new RevokeLease(LeasedWrite.Lease));
    }
}
