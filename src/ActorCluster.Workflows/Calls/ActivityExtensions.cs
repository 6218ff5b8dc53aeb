using System.Globalization;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>Timeouts, heartbeats and cancellation of activities.</summary>
public static class ActivityExtensions
{
    private const string TimeoutTag = "actorcluster.timeout-ms";
    private const string HeartbeatTimeoutTag = "actorcluster.heartbeat-timeout-ms";

    /// <summary>
    /// Options that fail an attempt that gives no result in time. The failure is caused by a <see cref="TimeoutException"/>, and a retry
    /// policy repeats it.
    /// </summary>
    /// <param name="options">The activity's other options.</param>
    /// <param name="timeout">Counts from when a worker gets the attempt, and replaces the setting <c>activity-timeout</c>.</param>
    public static TaskOptions WithTimeout(this TaskOptions options, TimeSpan timeout) => options.WithTag(TimeoutTag, TextOf(timeout));

    /// <summary>Options that fail an attempt, as a timeout does, when it has not called <see cref="Heartbeat"/> for some time.</summary>
    /// <param name="options">The activity's other options.</param>
    /// <param name="timeout">The longest silence. Allow several seconds, because heartbeats wait while the cluster elects a leader.</param>
    public static TaskOptions WithHeartbeatTimeout(this TaskOptions options, TimeSpan timeout) =>
        options.WithTag(HeartbeatTimeoutTag, TextOf(timeout));

    /// <summary>
    /// Tells the cluster that the activity makes progress. Call it as often as you like: it only sets a flag, which the worker sends
    /// within a quarter of a second. It does nothing outside a worker of <see cref="WorkflowServices.AddWorkflows"/>.
    /// </summary>
    /// <param name="context">The activity's context.</param>
    public static void Heartbeat(this TaskActivityContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        RunningActivity.Of(context)?.Heartbeat();
    }

    /// <summary>
    /// A token that is canceled about a second after the activity has timed out or got another result, or its instance has ended or was
    /// canceled. A stopping host cancels it after its stop timeout. Outside a worker of <see cref="WorkflowServices.AddWorkflows"/>, it is
    /// never canceled.
    /// </summary>
    /// <param name="context">The activity's context.</param>
    public static CancellationToken GetCancellationToken(this TaskActivityContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return RunningActivity.Of(context)?.Cancellation ?? CancellationToken.None;
    }

    internal static TaskOptions WithTag(this TaskOptions options, string name, string value)
    {
        ArgumentNullException.ThrowIfNull(options);
        var tags = options.Tags?.ToDictionary() ?? [];
        tags[name] = value;
        return options with { Tags = tags };
    }

    private static string TextOf(TimeSpan timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        return ((long)Math.Ceiling(timeout.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture);
    }
}
