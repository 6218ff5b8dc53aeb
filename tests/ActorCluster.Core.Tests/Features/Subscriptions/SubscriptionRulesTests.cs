using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using Xunit;

namespace ActorCluster.Core.Tests.Subscriptions;

/// <summary>The group "g" of the topic "t" signals the workflow "w", whose instance "i" exists.</summary>
public sealed class SubscriptionRulesTests
{
    private static readonly Subscription Signals = new("t", "g", SubscriptionAction.Signal, "w");

    private readonly ReplicatedState _state = new();
    private long _nowUnixMs = 1000;

    public SubscriptionRulesTests()
    {
        Apply(new PutSubscription(Signals, IsFromFirst: false));
        Apply(new StartWorkflow("i", "w", null));
    }

    private GroupStatus Group => ((GroupStatuses)_state.Ask(new GroupStatusQuery("t", "g")).Result!).Groups.Single();

    [Fact]
    public void A_repeated_or_late_handover_raises_no_second_event()
    {
        Publish("i");
        var late = Receive();
        _nowUnixMs += 3_600_000;
        var current = Receive();

        Apply(current);
        Apply(current);
        Apply(late);

        Assert.Equal((1, 0), (RaisedIn("i"), Group.Lag));
    }

    [Fact]
    public void An_event_for_a_missing_instance_is_retried_and_holds_back_its_key()
    {
        Publish("new", "new", "i");
        Apply(Receive());
        Apply(new StartWorkflow("new", "w", null));
        Assert.Equal((0, 1), (RaisedIn("new"), RaisedIn("i")));
        _nowUnixMs += 1000;
        Apply(Receive());
        Assert.Equal((2, 0, 0), (RaisedIn("new"), Group.Lag, Group.DeadLetters));
    }

    [Fact]
    public void An_event_for_an_ended_instance_or_another_workflow_is_a_dead_letter()
    {
        Apply(new StartWorkflow("other", "secret", null));
        Apply(new TerminateWorkflow("i", null));
        Publish("i", "other");
        Apply(Receive());
        Assert.Equal((0, 2, 2), (RaisedIn("other"), Group.DeadLetters, _state.Counts.LastOffsetOf("t.g.dead").Value));
    }

    [Fact]
    public void A_subscription_takes_no_group_of_other_consumers_and_ends_with_its_own()
    {
        Apply(new ConfigureGroup("t", "theirs", new()));
        Assert.Equal(RejectionReason.Conflict, Try(new PutSubscription(Signals with { Group = "theirs" }, false)).Rejection?.Reason);
        Assert.Equal(RejectionReason.NotFound, Try(new DeleteSubscription("t", "theirs")).Rejection?.Reason);
        Apply(new DeleteSubscription("t", "g", IsOrphan: true));
        Assert.Single(((FoundSubscriptions)_state.Ask(new SubscriptionsQuery()).Result!).Subscriptions);
        Apply(new DeleteSubscription("t", "g"));
        Assert.Equal((false, true), (_state.Counts.HasGroup("t", "g"), _state.Counts.HasGroup("t", "theirs")));
    }

    private long RaisedIn(string id) => WorkflowRows.Instance(_state.Context.Store, id)!.Inbox.Peek(_state.Context.Store)
        .Count(each => each.Kind == WorkflowEventKind.EventRaised);

    private void Publish(params string[] keys) => Apply(new Publish("t", [.. keys.Select(key => new NewEvent("e", key, default))]));

    private DeliverEvents Receive()
    {
        var received = (Received)Apply(new ReceiveEvents("t", "g", Subscription.Member, 10));
        var events = received.Events.Select(each => each.Event)
            .Select(each => new EventEffect(each.Offset.Value, new RaiseWorkflowEvent(each.Key, "e", "1")));
        return new("t", "g", received.Generation, "w", [.. events]);
    }

    private OperationResult Apply(Operation operation) => Try(operation).Results.Single();

    /// <summary>Each operation passes through its coding.</summary>
    private ApplyResult Try(Operation operation)
    {
        var decoded = operation is SubscriptionOperation own ? SubscriptionCoding.Decode(SubscriptionCoding.Encode(own)) : operation;
        return _state.Apply(new EntryId(new Term(1), _state.Applied.Index.Next), new Command(_nowUnixMs, [decoded]));
    }
}
