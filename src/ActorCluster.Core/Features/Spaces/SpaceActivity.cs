using ActorCluster.Core.Events;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.Spaces;

/// <summary>What a space's state asks of its leader while no client calls.</summary>
/// <param name="HasWork">Whether it has workflows, schedules, webhooks or the like, so that it must not sleep.</param>
/// <param name="DueUnixMs">When the clock next changes a topic; <see cref="long.MaxValue"/> for never.</param>
internal sealed record SpaceActivity(bool HasWork, long DueUnixMs) : QueryResult;

/// <summary>Asks for the <see cref="SpaceActivity"/>. It leaves out sagas and leases, which the node counts anyway.</summary>
internal sealed record SpaceActivityQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var (topics, schedules) = (context.Get<EventStore>().AllTopics.ToList(), context.Open<ScheduleTable>().Totals);
        var hasWork = schedules[ScheduleState.Active] + schedules[ScheduleState.Failing] > 0
            || HasWorkflows(context)
            || SubscriptionTable.All(context.Store).Any()
            || ForwardTable.All(context.Store).Any()
            || topics.Any(topic => topic.Groups.Values.Any(group => group.Options.Webhook is not null));
        return (TopicDue.Answer(topics, due => new SpaceActivity(hasWork, due.Min(each => (long?)each.AtUnixMs) ?? long.MaxValue)), null);
    }

    /// <summary>Without a worker nothing can run, and a worker's connection keeps the space awake.</summary>
    private static bool HasWorkflows(RuleContext context) => WorkflowCounts.Of(context.Open<WorkflowStore>()).Workers > 0;
}
