using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Spaces;

/// <summary>What a space's state asks of its leader while no client calls.</summary>
/// <param name="HasWork">Whether it has workflows, schedules, webhooks or the like, so that it must not sleep.</param>
/// <param name="DueUnixMs">When the clock next changes a topic or a workflow; <see cref="long.MaxValue"/> for never.</param>
internal sealed record SpaceActivity(bool HasWork, long DueUnixMs) : QueryResult
{
    /// <summary>Whether workflows have work, and no worker is connected.</summary>
    public bool LacksWorker { get; init; }

    /// <summary>Whether the space's own log is paused. The space then reports no work, and must wake when it is resumed.</summary>
    public bool IsPaused { get; init; }
}

/// <summary>Asks for the <see cref="SpaceActivity"/>. It leaves out sagas and leases, which the node counts anyway.</summary>
/// <param name="KeepEndedMs">How long ended workflows are kept; 0 for ever.</param>
internal sealed record SpaceActivityQuery(long KeepEndedMs = 0) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var (topics, schedules) = (context.Get<EventStore>().AllTopics.ToList(), context.Open<ScheduleTable>().Totals);
        var workflows = context.Open<WorkflowStore>();
        var counts = WorkflowCounts.Of(workflows);

        // Work that waits for a worker keeps the space awake, because a sleeping space reports no warnings.
        var hasWork = schedules[ScheduleState.Active] + schedules[ScheduleState.Failing] > 0
            || counts.Workers + counts.Queued > 0
            || SubscriptionTable.All(context.Store).Any()
            || ForwardTable.All(context.Store).Any()
            || topics.Any(topic => topic.Groups.Values.Any(group => group.Options.Webhook is not null));

        if (context.Open<PauseTable>().IsOwnLogPaused)
        {
            return (new SpaceActivity(HasWork: false, long.MaxValue) { IsPaused = true }, null);
        }

        var activity = new SpaceActivity(hasWork, WorkflowTimes.DueUnixMs(workflows, KeepEndedMs))
        {
            LacksWorker = counts is { Workers: 0, Queued: > 0 },
        };
        return (TopicDue.Answer(topics, due => activity with
        {
            DueUnixMs = due.Select(each => each.AtUnixMs).Append(activity.DueUnixMs).Min(),
        }), null);
    }
}
