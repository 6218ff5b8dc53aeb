namespace ActorCluster.Core.Sagas;

/// <summary>
/// Looks ahead to a saga's end. The event of the end is in the same entry as the last move, so it is written before that move is applied.
/// </summary>
internal static class SagaEnd
{
    /// <summary>
    /// The saga as a move will end it, apart from the move's time; null if the move does not end it. A saga that stays stuck, because
    /// another of its steps still needs a person, does not end again.
    /// </summary>
    public static SagaState? After(SagaState saga, AdvanceSaga move) =>
        MayEnd(saga, move) && SagaRules.Advance(saga, move, saga.ChangedUnixMs) is { IsEnded: true } ended && ended.Status != saga.Status
            ? ended
            : null;

    private static bool MayEnd(SagaState saga, AdvanceSaga move) => move.Outcome switch
    {
        StepOutcome.Succeeded when saga is { Status: SagaStatus.Running, Flow: null or { Open.Count: 1 } } =>
            move.Step >= FlowRules.StageOf(saga, saga.Steps.Count - 1),
        StepOutcome.Retry or StepOutcome.Begun or StepOutcome.Waiting or StepOutcome.Mended => false,
        _ => true,
    };
}
