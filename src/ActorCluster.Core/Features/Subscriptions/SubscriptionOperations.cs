using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.Subscriptions;

/// <summary>An operation on one subscription.</summary>
internal abstract record SubscriptionOperation(string Topic, string Group) : RuleOperation
{
    public override string Subject => $"group '{Group}' of topic '{Topic}'";
}

/// <summary>Creates a subscription with its group, or replaces it and leaves the group as it is.</summary>
/// <param name="Subscription">The subscription.</param>
/// <param name="IsFromFirst">Whether a new group begins with the topic's first event, instead of the next one.</param>
internal sealed record PutSubscription(Subscription Subscription, bool IsFromFirst)
    : SubscriptionOperation(Subscription.Topic, Subscription.Group)
{
    public override Rejection? Check(RuleContext context) =>
        Names.Check("topic", Topic) ?? Names.Check("group", Group) ?? WorkflowNames.CheckName("workflow", Subscription.Workflow)
        ?? Subscription switch
        {
            { Action: SubscriptionAction.Start, SignalName: not "" } => new(RejectionReason.Invalid, "only a signal takes an event name"),
            { Action: SubscriptionAction.Signal } and ({ IsKeyId: true } or { Version: not "" }) =>
                new(RejectionReason.Invalid, "only a start takes a version or idFromKey; a signal always goes by the event's key"),
            { Action: SubscriptionAction.Start, IsKeyId: false } => WorkflowNames.CheckId(Subscription.IdAt(long.MaxValue)),
            _ => null,
        }
        ?? (SubscriptionTable.HasGroup(context, Topic, Group) && SubscriptionTable.Find(context.Store, Topic, Group) is null
            ? new(RejectionReason.Conflict, $"{Subject} exists for other consumers: choose another name")
            : null);

    public override OperationResult Apply(RuleContext context)
    {
        if (!SubscriptionTable.HasGroup(context, Topic, Group))
        {
            var from = IsFromFirst ? StartAt.First : StartAt.Now;
            context.Get<INestedCommands>().Apply([new ConfigureGroup(Topic, Group, GroupOptions.Default, from)]);
        }

        SubscriptionTable.Put(context, Subscription);
        return new SubscriptionChanged();
    }
}

/// <summary>Deletes a subscription with its group.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The group.</param>
/// <param name="IsOrphan">The leader has found that the group is deleted. Nothing changes if the group exists again.</param>
internal sealed record DeleteSubscription(string Topic, string Group, bool IsOrphan = false) : SubscriptionOperation(Topic, Group)
{
    public override Rejection? Check(RuleContext context) => IsOrphan || SubscriptionTable.Find(context.Store, Topic, Group) is not null
        ? null
        : new(RejectionReason.NotFound, $"no workflow is subscribed as {Subject}");

    public override OperationResult Apply(RuleContext context)
    {
        var hasGroup = SubscriptionTable.HasGroup(context, Topic, Group);
        if (!IsOrphan || !hasGroup)
        {
            SubscriptionTable.Delete(context, Topic, Group);
        }

        if (!IsOrphan && hasGroup)
        {
            context.Get<INestedCommands>().Apply([new DeleteGroup(Topic, Group)]);
        }

        return new SubscriptionChanged();
    }
}

/// <summary>What the leader has made of one event.</summary>
/// <param name="Offset">The event.</param>
/// <param name="Effect">The start or the raised event; null if the event is passed over or has a problem.</param>
/// <param name="Problem">Why it becomes a dead letter; empty if it does not.</param>
internal sealed record EventEffect(long Offset, WorkflowOperation? Effect, string Problem = "");

/// <summary>
/// Settles events that the leader holds. An effect is applied only if its acknowledgement takes the event out of the group, which happens
/// once. So a repeated or late copy of this operation changes nothing.
/// </summary>
internal sealed record DeliverEvents(string Topic, string Group, long Generation, string Workflow, IReadOnlyList<EventEffect> Events)
    : SubscriptionOperation(Topic, Group)
{
    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        foreach (var each in Events)
        {
            var (outcome, reason) = Judge(each, context);
            var settle = new SettleEvents(Topic, Group, Subscription.Member, Generation, outcome, [each.Offset]) { Reason = reason };
            if (context.Get<INestedCommands>().Apply([settle]).Results is [TopicChanged { Count: 1 }] && outcome == Settlement.Acknowledge)
            {
                ApplyEffect(each, context);
            }
        }

        return new SubscriptionChanged();
    }

    private void ApplyEffect(EventEffect delivered, RuleContext context)
    {
        var result = delivered.Effect?.Apply(context);
        if (result is not null && delivered.Effect!.PartOf(result) is { } part)
        {
            CommitLinks.Add(context, [new HandledPart(Topic, delivered.Offset, Group), part]);
        }
    }

    /// <summary>Only a missing instance is worth another attempt: its start may be on its way.</summary>
    private (Settlement Outcome, string Reason) Judge(EventEffect delivered, RuleContext context) => delivered switch
    {
        { Problem: not "" } => (Settlement.DeadLetter, delivered.Problem),
        { Effect: RaiseWorkflowEvent raise } when WorkflowRows.Instance(context.Store, raise.Id) is { } found && found.Name != Workflow =>
            (Settlement.DeadLetter, $"instance '{raise.Id}' is not of workflow '{Workflow}'"),
        _ when delivered.Effect?.Check(context) is { } refused =>
            (refused.Reason == RejectionReason.NotFound ? Settlement.Refuse : Settlement.DeadLetter, refused.Message),
        _ => (Settlement.Acknowledge, ""),
    };
}

internal sealed record SubscriptionChanged : LocalResult;
