using ActorCluster.Client;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Worker;
using Microsoft.Extensions.Options;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Failures;

/// <summary>Looks at each response before the cluster gets it. It logs failures, and tells the cluster how serious they are.</summary>
internal sealed class ResponseReview(FailureLog log, IOptions<OrdinaryOutcomes> outcomes, IEnumerable<DeclaredRefusal> refusals)
{
    private const string StalledError = "actorcluster.stalled";
    private const string DroppedTagPrefix = "actorcluster.dropped:";
    private const int MaxDroppedNames = 20;

    public IReadOnlyList<DeclaredRefusal> Refusals { get; } = [.. refusals];

    public void Review(RunningActivity? activity, P.ActivityResponse response)
    {
        if (response.FailureDetails is { } failure && activity is { Cancellation.IsCancellationRequested: false }
            && !outcomes.Value.Include(activity.Thrown))
        {
            log.StepFailed(response.InstanceId, activity.Request.Name, activity.Thrown, failure.ErrorMessage);
        }
    }

    /// <summary>A signal has no caller that could get its operation's exception.</summary>
    public void Review(RunningBatch? batch, P.EntityBatchResult? response)
    {
        foreach (var (signal, result) in batch is null || response is null ? [] : batch.Signals.Zip(response.Results))
        {
            if (signal is not null && result.Failure?.FailureDetails is { } failure)
            {
                log.SignalFailed(batch!.EntityId, signal, $"{failure.ErrorType}: {failure.ErrorMessage}");
            }
        }
    }

    public void Review(RunningTurn turn, P.OrchestratorResponse response, LateStalls stalls)
    {
        ReviewFailuresOfCluster(turn);
        var end = response.Actions.Select(action => action.CompleteOrchestration).FirstOrDefault(each => each is not null);
        var bringsProgress = end is not null || response.Actions.Any(action => action.ScheduleTask is not null);
        if (turn.Watch?.FindStall(bringsProgress) is { } cause)
        {
            log.Stalled(turn, cause);
            ReplaceWithStall(response, cause);
            return;
        }

        if (!bringsProgress && turn is { IsCanceled: false, Watch.HasLeftTimer: true })
        {
            log.TimerLeft(turn);
        }

#pragma warning disable CS0612 // A later chunk may have the end.
        var staysOpen = end is null && !response.IsPartial && !turn.IsCanceled;
#pragma warning restore CS0612
        if (staysOpen && turn.Thrown?.Exception is { } thrown && !outcomes.Value.Include(thrown))
        {
            var failure = $"{thrown.GetType().FullName}: {thrown.Message}";
            stalls.Add(turn, $"its code has thrown, but the instance fails only when its open steps have ended. {failure}");
        }

        var hasFailed = end?.OrchestrationStatus == P.OrchestrationStatus.Failed && turn.Thrown is not null;
        if (end?.OrchestrationStatus == P.OrchestrationStatus.Completed || hasFailed)
        {
            ReviewSignals(turn, end!);
        }

        ReviewEnd(turn, end);
    }

    /// <summary>A step's decision has thrown an exception that is no declared refusal.</summary>
    public void StallAtBug(P.OrchestratorResponse response, string step, Exception bug)
    {
        var cause = $"its step '{step}' has thrown {bug.GetType()}: {bug.Message.TrimEnd('.')}. "
            + "Deploy a fix, or declare the exception with AddRefusal if it is a refusal";
        log.DecisionFailed(response.InstanceId, step, bug);
        ReplaceWithStall(response, cause);
    }

    /// <summary>The cluster drops this turn, and offers it to each worker that connects.</summary>
    private static void ReplaceWithStall(P.OrchestratorResponse response, string cause)
    {
        var failure = new P.TaskFailureDetails { ErrorType = StalledError, ErrorMessage = cause };
        response.Actions.Clear();
        response.Actions.Add(new P.OrchestratorAction
        {
            CompleteOrchestration = new() { OrchestrationStatus = P.OrchestrationStatus.Failed, FailureDetails = failure },
        });
#pragma warning disable CS0612 // The node refuses the further chunks of a response that is complete.
        response.IsPartial = false;
#pragma warning restore CS0612
    }

    /// <summary>The cluster cannot see which signals the code has taken, so the end names the others for the instance's page.</summary>
    private void ReviewSignals(RunningTurn turn, P.CompleteOrchestrationAction end)
    {
        foreach (var (signal, count) in turn.Waits.Signals.LeftIn(turn.Request).Take(MaxDroppedNames))
        {
            if (end.Tags.TryAdd(DroppedTagPrefix + signal, $"{count}"))
            {
                log.SignalDropped(turn, signal, count);
            }
        }
    }

    /// <summary>A timeout and a refused commit throw in no activity, so only the next turn shows them.</summary>
    private void ReviewFailuresOfCluster(RunningTurn turn)
    {
        foreach (var failed in turn.Request.NewEvents)
        {
            if (failed.TaskFailed?.FailureDetails is { StackTrace: null or "" } failure
                && failure.ErrorType is "System.TimeoutException" or ErrorCodes.PermissionDenied or ErrorCodes.NoSpace)
            {
                var call = turn.CallOf(failed)?.TaskScheduled;
                log.StepFailed(turn.InstanceId, call?.Name ?? "activity", thrown: null, failure.ErrorMessage);
            }
        }
    }

    /// <summary>The SDK reports no end while a step is open, so an exception is logged when it is thrown, too.</summary>
    private void ReviewEnd(RunningTurn turn, P.CompleteOrchestrationAction? end)
    {
        var failure = end?.OrchestrationStatus == P.OrchestrationStatus.Failed ? end.FailureDetails : null;
        var thrown = turn.Thrown?.Exception;
        if (failure?.ErrorType.EndsWith("NonDeterministicOrchestrationException", StringComparison.Ordinal) == true)
        {
            log.Stalled(turn, $"its history does not match this code: {failure.ErrorMessage}");
        }
        else if (outcomes.Value.Include(thrown))
        {
            end?.Tags[OrdinaryOutcomes.Mark] = "true";
            failure?.Properties[OrdinaryOutcomes.Mark] = new() { BoolValue = true };
        }
        else if ((failure is not null || turn.Thrown is { IsNew: true }) && !CancelExceptions.IsCancel(thrown))
        {
            log.InstanceFailed(turn, thrown, thrown?.Message ?? failure!.ErrorMessage);
        }
    }
}
