using ActorCluster.Workflows.Canceling;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Legacy.Canceling;

/// <summary>
/// Finishes a cancel that a worker of release 0.8.0 has begun. That release always ran compensations, and the steps of code that awaits
/// the cancel. It guessed whether any other step was cleanup. So such a step is replayed if the history has it, and otherwise the
/// instance is blocked.
/// </summary>
/// <param name="sdk">The SDK's context.</param>
/// <param name="recorded">The result of <see cref="StepsIn"/>.</param>
internal sealed class EarlierCanceledRun(TaskOrchestrationContext sdk, List<string> recorded) : CanceledRun(sdk, new CancelExceptions())
{
    private const string BlockEvent = "actorcluster.block";

    private bool _isBlocked;

    /// <summary>The names of the steps after the notice; null unless that release has read the notice.</summary>
    public static List<string>? StepsIn(IEnumerable<P.HistoryEvent> history)
    {
        List<P.HistoryEvent> later = [.. history.SkipWhile(each => each.EventSent?.Name != NoticeEvent)];
        return later is [] || later.Exists(each => each.EventSent?.Name == CleanupEvent)
            ? null
            : [.. later.Select(each => each.TaskScheduled?.Name ?? each.SubOrchestrationInstanceCreated?.Name).OfType<string>()];
    }

    /// <summary>Replaces the response of a blocked run with the failure by which the SDK reports changed code.</summary>
    public static void ReportBlock(P.OrchestratorResponse response)
    {
        if (!response.Actions.Any(action => action.SendEvent?.Name == BlockEvent))
        {
            return;
        }

        var failure = new P.TaskFailureDetails
        {
            ErrorType = "NonDeterministicOrchestrationException",
            ErrorMessage = "its cancel began under ActorCluster.Workflows 0.8.0, which may not have taken its next step: "
                + "run a worker of that release until the instance has ended, or clean up by hand and terminate it",
        };
        var end = new P.CompleteOrchestrationAction { OrchestrationStatus = P.OrchestrationStatus.Failed, FailureDetails = failure };
        response.Actions.Clear();
        response.Actions.Add(new P.OrchestratorAction { CompleteOrchestration = end });
    }

    public override async Task<object?> RunAsync(Func<Task<object?>> code)
    {
        var result = await base.RunAsync(code);
        return IsHandledByCode ? result : throw new WorkflowCanceledException();
    }

    protected override bool Admit(string name)
    {
        var isRecorded = HasNotice && Sdk.IsReplaying && recorded.Remove(name);
        if (!HasNotice || isRecorded || ScopePart.Current is { IsUndoing: true } || (IsHandledByCode && !IsInCanceledScope))
        {
            return true;
        }

        if (!_isBlocked)
        {
            _isBlocked = true;
            Sdk.SendEvent(Sdk.InstanceId, BlockEvent, "");
        }

        return false;
    }

    protected override void AnnounceCleanup()
    {
    }

    protected override bool FailsLast(OpenWait wait) => false;
}
