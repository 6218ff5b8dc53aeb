using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Reading;

namespace ActorCluster.Workflows.Routes;

/// <summary>A retry only queues an attempt. This says what keeps that attempt from running, by this node's state.</summary>
internal sealed class RetryObstacles(GuardedActivities guarded, LimitList limits)
{
    public static async Task<RetryObstacles> ReadAsync(WorkflowService service, CancellationToken cancellation) => new(
        await service.AskAsync<GuardedActivities>(new GuardedActivitiesQuery(), Consistency.Local, cancellation),
        await service.AskAsync<LimitList>(new LimitsQuery(), Consistency.Local, cancellation));

    /// <summary>A sentence about the first of the retried waits that cannot run; null if all can.</summary>
    public string? Of(WorkflowInfo instance, IEnumerable<Wait> retried) => instance.Status == WorkflowStatus.Suspended
        ? "waits until the instance is resumed"
        : retried.Select(Of).OfType<string>().FirstOrDefault();

    private string? Of(Wait wait)
    {
        if (wait.Problem == WaitProblem.Unserved)
        {
            return "waits for a worker that offers it";
        }

        if (limits.Limits.Any(each => each.Limit is { Kind: WorkKind.Activity, IsPaused: true } && IsOf(wait, each.Limit.Name)))
        {
            return $"waits until activity '{wait.Activity}' is resumed";
        }

        return guarded.Activities.Any(each => each.IsStopped && IsOf(wait, each.Name))
            ? $"waits for the circuit of activity '{wait.Activity}', which is open until a probe succeeds"
            : null;
    }

    private static bool IsOf(Wait wait, string activity) => activity.Equals(wait.Activity, StringComparison.OrdinalIgnoreCase);
}
