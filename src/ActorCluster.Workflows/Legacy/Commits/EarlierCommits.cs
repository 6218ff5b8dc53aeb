using ActorCluster.Client;
using ActorCluster.Workflows.Commits;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Legacy.Commits;

/// <summary>
/// The commits of an instance whose rules let them fail in outages. Up to release 0.11, its code could call either of two methods, which
/// left the same step: <c>CommitAsync</c> threw at a full disk or quota, and <c>CommitLastAsync</c> paused and tried again. So a recorded
/// refusal is retried if the history has the pause after it. A new one is always retried.
/// </summary>
internal static class EarlierCommits
{
    /// <summary>The cluster rounds a timer up to milliseconds.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(1);

    /// <summary>Call it when the code gets the refusal.</summary>
    public static bool IsRetried(P.OrchestratorRequest turn, TaskOrchestrationContext context, string code, int attempt)
    {
        if (code != ErrorCodes.NoSpace)
        {
            return false;
        }

        var endOfPause = context.CurrentUtcDateTime + CommitPauses.Pauses.After(attempt);
        var timers = turn.PastEvents.Select(each => each.TimerCreated?.FireAt.ToDateTime());
        return attempt > 1 || !context.IsReplaying || timers.Any(fireAt => (fireAt - endOfPause)?.Duration() <= Rounding);
    }
}
