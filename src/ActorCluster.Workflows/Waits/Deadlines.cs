using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Waits;

/// <summary>The end of a wait, in UTC. <see cref="None"/> stands for a wait without one.</summary>
internal static class Deadlines
{
    public static DateTime None => DateTime.MaxValue;

    /// <summary>A negative timeout has passed already, unless it is <see cref="Timeout.InfiniteTimeSpan"/>.</summary>
    public static DateTime After(TaskOrchestrationContext context, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(context);
        var now = context.CurrentUtcDateTime;
        if (timeout == Timeout.InfiniteTimeSpan || timeout >= None - now)
        {
            return None;
        }

        return timeout < TimeSpan.Zero ? now : now + timeout;
    }

    /// <summary>Rounds up, so that no wait ends early. A time without a kind counts as UTC.</summary>
    public static long UnixMsOf(DateTime deadline)
    {
        var utc = deadline.Kind == DateTimeKind.Local ? deadline.ToUniversalTime() : deadline;
        return Math.Max(1, ((utc - DateTime.UnixEpoch).Ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond);
    }
}
