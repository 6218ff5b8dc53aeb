using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Tasks;

/// <summary>Passes on all of a context that takes no step and begins no wait.</summary>
internal abstract class ForwardingContext(TaskOrchestrationContext inner) : TaskOrchestrationContext
{
    public TaskOrchestrationContext Inner => inner;

    public override TaskName Name => inner.Name;

    public override string InstanceId => inner.InstanceId;

    public override ParentOrchestrationInstance? Parent => inner.Parent;

    public override DateTime CurrentUtcDateTime => inner.CurrentUtcDateTime;

    public override bool IsReplaying => inner.IsReplaying;

    public override string Version => inner.Version;

    public override IReadOnlyDictionary<string, object?> Properties => inner.Properties;

    protected override ILoggerFactory LoggerFactory => inner.ReplaySafeLoggerFactory;

    public override T GetInput<T>() => inner.GetInput<T>()!;

    /// <summary>The SDK makes each timeout such a timer. It would take an infinite one for a millisecond ago.</summary>
    public override Task CreateTimer(TimeSpan delay, CancellationToken cancellationToken)
    {
        var isInfinite = delay == Timeout.InfiniteTimeSpan || delay == TimeSpan.MaxValue;
        return isInfinite && RunningTurn.Current is { Earlier.EndsInfiniteTimers: false }
            ? CreateTimer(DateTime.MaxValue, cancellationToken)
            : base.CreateTimer(delay, cancellationToken);
    }

    public override Guid NewGuid() => inner.NewGuid();

    public override void SetCustomStatus(object? customStatus) => inner.SetCustomStatus(customStatus);

    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true) =>
        inner.ContinueAsNew(newInput, preserveUnprocessedEvents);

    public override void ContinueAsNew(ContinueAsNewOptions options) => inner.ContinueAsNew(options);
}
