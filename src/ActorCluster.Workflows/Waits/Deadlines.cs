using ActorCluster.Client.Values;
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
        var now = DateTime.SpecifyKind(context.CurrentUtcDateTime, DateTimeKind.Utc);
        if (timeout == Timeout.InfiniteTimeSpan || timeout >= None - now)
        {
            return None;
        }

        return timeout < TimeSpan.Zero ? now : now + timeout;
    }

    /// <summary>
    /// Call it only for a wait that no history has yet. A timer would read such a time as local, and recorded waits have read it as UTC.
    /// </summary>
    /// <exception cref="InvalidOperationException">The time has no kind.</exception>
    public static void RequireKind(DateTime deadline)
    {
        if (deadline.Kind == DateTimeKind.Unspecified && deadline != None && deadline != DateTime.MinValue)
        {
            throw new MistakeException(
                $"the deadline {deadline:s} is neither in UTC nor local: pass DateTimeOffset.UtcDateTime, or call DateTime.SpecifyKind");
        }
    }

    /// <summary>Rounds up, so that no wait ends early.</summary>
    public static long UnixMsOf(DateTime deadline)
    {
        var utc = deadline.Kind == DateTimeKind.Local ? deadline.ToUniversalTime() : deadline;
        return Math.Max(1, ((utc - DateTime.UnixEpoch).Ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond);
    }
}
