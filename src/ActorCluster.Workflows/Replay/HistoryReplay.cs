using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Legacy.Canceling;
using Google.Protobuf.WellKnownTypes;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Replay;

/// <summary>
/// One history as a turn without new events. The SDK reports each recorded step that the code does not take. Code that matches then asks
/// for nothing, except for the end that the history has.
/// </summary>
internal sealed class HistoryReplay(ExportedHistory history)
{
    private readonly P.ExecutionStartedEvent? _start = history.Events.Select(each => each.ExecutionStarted).FirstOrDefault(IsSet);
    private readonly P.ExecutionCompletedEvent? _end = history.Events.Select(each => each.ExecutionCompleted).FirstOrDefault(IsSet);

    public bool HasTurns => _start is not null && history.Events.Any(each => each.OrchestratorStarted is not null);

    public string Workflow => _start!.Name;

    public P.OrchestratorRequest Request => new()
    {
        InstanceId = history.InstanceId,
        ExecutionId = _start!.OrchestrationInstance.ExecutionId,
        PastEvents = { Replayable.TakeWhile(each => each is { ExecutionTerminated: null, ExecutionCompleted: null }) },
        EntityParameters = new() { EntityMessageReorderWindow = new() },
        Properties = { Properties },
    };

    private Dictionary<string, Value> Properties =>
        history.Defaults == 0 ? [] : new() { [WorkerProtocol.Defaults] = Value.ForNumber(history.Defaults) };

    /// <summary>A cancel that has ended under an earlier release's rule is not checked.</summary>
    private IEnumerable<P.HistoryEvent> Replayable =>
        _end?.FailureDetails is not null && EarlierCanceledRun.StepsIn(history.Events) is not null
            ? history.Events.TakeWhile(each => each.EventRaised?.Name != CanceledRun.NoticeEvent)
            : history.Events;

    /// <summary>Returns null if the code matches the history.</summary>
    /// <param name="actions">The worker's response; null if it has given the turn back.</param>
    public string? MismatchWith(IReadOnlyList<P.OrchestratorAction>? actions)
    {
        if (actions is null)
        {
            return $"the worker refuses it; its version is '{_start!.Version}'";
        }

        var end = actions.Select(each => each.CompleteOrchestration).FirstOrDefault(IsSet);
        var failure = end?.FailureDetails;
        if (failure is not null && IsOfSdk(failure))
        {
            return failure.ErrorMessage;
        }

        // After its last step, a failed instance may take another path: that is how a fix for a rewind works. A canceled one has a
        // failure too, and ends as terminated whatever its code does.
        if (history.IsRewinding || _end is { OrchestrationStatus: P.OrchestrationStatus.Failed } or { FailureDetails: not null })
        {
            return null;
        }

        if (actions.FirstOrDefault(each => each.CompleteOrchestration is null) is { } added)
        {
            return $"the code takes a step that the history does not have: {NameOf(added)}";
        }

        var hasCompleted = _end?.OrchestrationStatus == P.OrchestrationStatus.Completed;
        return end?.OrchestrationStatus switch
        {
            null => hasCompleted ? "the code still waits where the instance has completed" : null,
            P.OrchestrationStatus.Failed => $"the code throws {failure?.ErrorType}: {failure?.ErrorMessage}",
            P.OrchestrationStatus.Completed => hasCompleted ? null : "the code returns where the instance still waits",
            _ => "the code continues as new where the instance has not",
        };
    }

    private static bool IsSet(object? part) => part is not null;

    private static bool IsOfSdk(P.TaskFailureDetails failure) =>
        failure.ErrorType is "OrchestratorTaskNotFound" or "VersionMismatch" or "VersionError"
        || failure.ErrorType.EndsWith("NonDeterministicOrchestrationException", StringComparison.Ordinal);

    private static string NameOf(P.OrchestratorAction action) => action switch
    {
        { ScheduleTask: { } activity } => $"activity '{activity.Name}'",
        { CreateSubOrchestration: { } child } => $"child workflow '{child.Name}'",
        { CreateTimer: not null } => "a timer",
        { SendEvent: { } sent } => $"event '{sent.Name}'",
        _ => "a message to an entity",
    };
}
