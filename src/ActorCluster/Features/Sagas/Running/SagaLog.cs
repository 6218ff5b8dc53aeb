using ActorCluster.Core.Sagas;
using Akka.Event;

namespace ActorCluster.Sagas.Running;

/// <summary>The lines of the node's log about sagas.</summary>
internal static class SagaLog
{
    /// <param name="log">The log.</param>
    /// <param name="saga">The saga after the move.</param>
    /// <param name="move">What happened to it.</param>
    public static void Write(ILoggingAdapter log, SagaState saga, AdvanceSaga move)
    {
        var what = $"{(move.Compensating ? "compensation" : "action")} of step '{saga.Steps[move.Step]}', attempt {move.Attempt}";
        if (saga.Status == SagaStatus.Stuck)
        {
            log.Error("Saga {0} is stuck and somebody must look: {1}", saga.Id, SagaJson.WhyStuck(saga));
        }
        else if (move.Outcome is StepOutcome.Failed failed)
        {
            log.Warning("Saga {0} is {1}, the {2} failed: {3}", saga.Id, SagaJson.StatusWord(saga.Status), what, failed.Error);
        }
        else if (move.Outcome is StepOutcome.Retry retry)
        {
            log.Info("Saga {0}: the {1} is to be tried again: {2}", saga.Id, what, retry.Error);
        }
        else if (saga.Status == SagaStatus.Completed)
        {
            // A line for each ordinary end would bury the others, and cost a tenth of the leader's time.
            log.Debug("Saga {0} is {1}", saga.Id, saga.Status);
        }
        else if (saga.IsEnded)
        {
            log.Info("Saga {0} is {1}", saga.Id, saga.Status);
        }
    }
}
