namespace ActorCluster.Core.Sagas;

/// <summary>
/// How a saga moves. Its actions are done in order; when one fails for good, the compensations of those that were done before it are
/// done in reverse order.
/// <code>
/// reserve succeeded, pay succeeded, ship failed  → Compensating at pay
/// pay undone, reserve undone                     → Compensated
/// pay's compensation failed                      → Stuck
/// pay may have happened, but did not end well    → Compensating at pay, as if it had succeeded
/// pay's compensation was put off                 → Compensating at reserve, then Stuck at pay
/// </code>
/// </summary>
internal static class SagaRules
{
    /// <summary>The answer to a move that <see cref="AdvanceSaga.NeedsTxn"/> if the comparisons do not hold.</summary>
    internal static readonly Rejection TxnFailed = new(RejectionReason.Invalid, "a condition on the keys does not hold");

    /// <summary>
    /// The same for every attempt at a step's action, and the same for every attempt at its compensation: by it the receiver knows
    /// that it was asked before.
    /// </summary>
    public static string IdempotencyKey(string id, int step, bool compensating) =>
        $"{id}/{step}/{(compensating ? "compensation" : "action")}";

    internal static Rejection? Check(StartSaga start, SagaState? existing)
    {
        if (Names.Check("saga", start.Id) is { } rejection)
            return rejection;
        if (start.Definition.Length == 0)
            return new(RejectionReason.Invalid, $"saga '{start.Id}': name its definition");
        if (start.Steps.Count == 0 || start.Steps.Any(step => step.Length == 0) || start.Steps.Distinct().Count() < start.Steps.Count)
            return new(RejectionReason.Invalid, $"saga '{start.Id}': it needs steps, each with a name of its own");
        if (start.Plan is { } plan && !FlowRules.IsValid(plan, start.Steps.Count))
            return new(RejectionReason.Invalid, $"saga '{start.Id}': its plan does not fit its steps");
        if (existing is not null && start.Plan?.Parent is not null)
            return new(RejectionReason.Invalid, $"another saga has the id '{start.Id}', which the child saga needs");
        if (existing is null || (IsSame(start, existing) && !start.MustBeNew))
            return null;
        if (IsSame(start, existing))
            return new(RejectionReason.Conflict, $"saga '{start.Id}' exists already");
        return new(RejectionReason.Conflict, $"saga '{start.Id}' exists already, with another definition or input: take another id");
    }

    internal static SagaState Begin(StartSaga start, long nowUnixMs)
    {
        var saga = new SagaState(
            start.Id, start.Definition, start.DefinitionJson, start.Input, start.Steps,
            SagaStatus.Running, Step: 0, Attempt: 1, start.Plan?.StartAtUnixMs ?? 0, Outputs: [], History: [], nowUnixMs, nowUnixMs)
        {
            Trace = start.Trace,
            Baseline = start.Baseline,
            Flow = start.Plan is { } plan ? new SagaFlow(plan) { Gate = SagaWait.Start } : null,
        };
        return start.Plan is { StartAtUnixMs: 0 } ? FlowRules.Arrive(saga) : saga;
    }

    internal static Rejection? Check(AdvanceSaga advance, SagaState saga)
    {
        if (advance.Seen is { } seen && seen != saga.History.Count)
            return new(RejectionReason.Conflict, $"saga '{advance.Id}' has moved meanwhile");
        var expected = (saga.Step, saga.Attempt, saga.Status is SagaStatus.Compensating or SagaStatus.Stuck);
        var isThere = expected == (advance.Step, advance.Attempt, advance.Compensating) && saga.Flow is not { Open.Count: > 0 };
        var canMove = advance.Outcome switch
        {
            _ when advance.Step < 0 || advance.Step >= saga.Steps.Count => false,
            StepOutcome.Overtaken => advance.Compensating && LastCompensation(saga, advance.Step)?.Outcome is "succeeded" or "undone",
            StepOutcome.Mended => !saga.IsFinal && !advance.Compensating,
            _ when saga.Flow is not null && !advance.Compensating => FlowRules.Allows(saga, advance),
            StepOutcome.Resumed => isThere && saga.Status == SagaStatus.Stuck,
            StepOutcome.Succeeded or StepOutcome.Retry or StepOutcome.Failed => isThere && !saga.IsEnded,
            _ => false,
        };
        if (canMove)
            return null;
        var asked = $"{(advance.Compensating ? "compensation" : "action")} of step {advance.Step}, attempt {advance.Attempt}";
        return new(RejectionReason.Conflict,
            $"saga '{advance.Id}' is {saga.Status} at step {saga.Step}, attempt {saga.Attempt}: it is not at the {asked}");
    }

    /// <summary>The saga after a move that it is at.</summary>
    public static SagaState Advance(SagaState saga, AdvanceSaga advance, long nowUnixMs)
    {
        var (outcome, error) = advance.Outcome switch
        {
            StepOutcome.Succeeded done => (done.IsSkipped ? "skipped" : "succeeded", done.Note),
            StepOutcome.Retry retry => (retry.IsRefused ? "refused" : "retry", retry.Error),
            StepOutcome.Failed failed when FlowRules.Sticks(saga, advance) => ("stuck", failed.Error),
            StepOutcome.Failed failed when saga.Status == SagaStatus.Compensating && !advance.Compensating => ("stopped", failed.Error),
            StepOutcome.Failed failed => ("failed", failed.Error),
            StepOutcome.Overtaken overtaken => ("overtaken", overtaken.Note),
            StepOutcome.Begun => ("due", ""),
            StepOutcome.Waiting => ("waiting", ""),
            StepOutcome.Canceled canceled => ("canceled", canceled.Reason),
            StepOutcome.Mended mended => ("mended", mended.Note),
            StepOutcome.Resumed resumed => (resumed.IsUndone ? "undone" : "resumed", ""),
            _ => throw new ArgumentOutOfRangeException(nameof(advance), advance.Outcome, "not an outcome"),
        };
        saga = Note(saga, new SagaHistoryEntry(nowUnixMs, advance.Step, advance.Attempt, advance.Compensating, outcome, error));
        return advance.Outcome switch
        {
            StepOutcome.Overtaken => saga.IsFinal ? Undo(saga, -1) : saga,
            StepOutcome.Mended mended => saga with
            {
                Input = mended.Input.IsEmpty ? saga.Input : mended.Input,
                DefinitionJson = mended.DefinitionJson.IsEmpty ? saga.DefinitionJson : mended.DefinitionJson,
            },
            _ when saga.Flow is not null && !advance.Compensating => FlowRules.Advance(saga, advance),
            StepOutcome.Retry retry => saga with { Attempt = saga.Attempt + 1, DueUnixMs = retry.DueUnixMs },
            StepOutcome.Succeeded done when !advance.Compensating => AfterAction(saga with { Outputs = [.. saga.Outputs, done.Output] }),
            StepOutcome.Succeeded => Undo(saga, saga.Step - 1),
            StepOutcome.Resumed { IsUndone: true } => Undo(saga, saga.Step - 1),
            StepOutcome.Resumed => saga with { Status = SagaStatus.Compensating, Attempt = saga.Attempt + 1 },
            StepOutcome.Failed { MayHaveHappened: true } when !advance.Compensating => Undo(saga, saga.Step),
            StepOutcome.Failed { IsPutOff: true } when advance.Compensating => Undo(saga, saga.Step - 1),
            _ when advance.Compensating => saga with { Status = SagaStatus.Stuck, DueUnixMs = 0 },
            _ => Undo(saga, saga.Step - 1),
        };
    }

    /// <summary>The last that happened to a step's compensation; null where it has not run.</summary>
    public static SagaHistoryEntry? LastCompensation(SagaState saga, int step) =>
        saga.History.LastOrDefault(each => each.Compensating && each.Step == step);

    internal static Rejection NotFound(string id) => new(RejectionReason.NotFound, $"saga '{id}' does not exist");

    /// <summary>Every change of a saga adds to its history, whose length therefore tells its states apart.</summary>
    internal static SagaState Note(SagaState saga, SagaHistoryEntry entry) =>
        saga with { History = [.. saga.History, entry], ChangedUnixMs = entry.AtUnixMs };

    private static SagaState AfterAction(SagaState saga) =>
        saga.Step == saga.Steps.Count - 1
            ? saga with { Status = SagaStatus.Completed, DueUnixMs = 0 }
            : saga with { Step = saga.Step + 1, Attempt = 1, DueUnixMs = 0 };

    /// <summary>Goes on at this step or at the next one before it whose compensation has not run; at last come those that were put off.</summary>
    internal static SagaState Undo(SagaState saga, int step)
    {
        // With a plan, steps can be passed over and can end in any order.
        var begun = saga.History.Where(each => each.Compensating).Select(each => each.Step).ToHashSet();
        if (saga.Flow is { } flow)
            step = flow.Done.LastOrDefault(done => !begun.Contains(done), -1);
        while (step >= 0 && begun.Contains(step))
            step--;
        if (step >= 0)
            return saga with { Status = SagaStatus.Compensating, Step = step, Attempt = 1, DueUnixMs = 0 };
        if (saga.History.LastOrDefault(each => each.Outcome == "overtaken" && each == LastCompensation(saga, each.Step)) is { } early)
        {
            return saga with { Status = SagaStatus.Compensating, Step = early.Step, Attempt = early.Attempt + 1, DueUnixMs = 0 };
        }

        for (var left = saga.Steps.Count - 1; left >= 0; left--)
        {
            if (LastCompensation(saga, left) is { Outcome: "failed" } failed)
                return saga with { Status = SagaStatus.Stuck, Step = left, Attempt = failed.Attempt, DueUnixMs = 0 };
        }

        return saga with { Status = SagaStatus.Compensated, DueUnixMs = 0 };
    }

    private static bool IsSame(StartSaga start, SagaState saga) =>
        start.Definition == saga.Definition
        && start.DefinitionJson.Span.SequenceEqual(saga.DefinitionJson.Span)
        && start.Input.Span.SequenceEqual(saga.Input.Span)
        && start.Steps.SequenceEqual(saga.Steps);
}
