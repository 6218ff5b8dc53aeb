using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Waits;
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

    public override DateTime CurrentUtcDateTime => InTurn.CurrentUtcDateTime;

    public override bool IsReplaying => inner.IsReplaying;

    public override string Version => inner.Version;

    public override IReadOnlyDictionary<string, object?> Properties => inner.Properties;

    protected override ILoggerFactory LoggerFactory => inner.ReplaySafeLoggerFactory;

    private TaskOrchestrationContext InTurn
    {
        get
        {
            StateCondition.RefuseContext();
            return inner;
        }
    }

    public override T GetInput<T>() => inner.GetInput<T>()!;

    /// <summary>The SDK makes each timeout such a timer. It would take an infinite one for a millisecond ago.</summary>
    public override Task CreateTimer(TimeSpan delay, CancellationToken cancellationToken)
    {
        var isInfinite = delay == Timeout.InfiniteTimeSpan || delay == TimeSpan.MaxValue;
        return isInfinite && RunningTurn.Current is { Earlier.EndsInfiniteTimers: false }
            ? CreateTimer(DateTime.MaxValue, cancellationToken)
            : base.CreateTimer(delay, cancellationToken);
    }

    public override Guid NewGuid() => InTurn.NewGuid();

    public override void SetCustomStatus(object? customStatus) => InTurn.SetCustomStatus(customStatus);

    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true) =>
        InTurn.ContinueAsNew(newInput, preserveUnprocessedEvents);

    public override void ContinueAsNew(ContinueAsNewOptions options) => InTurn.ContinueAsNew(options);
}
