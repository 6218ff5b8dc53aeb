namespace ActorCluster.Core.Sagas;

/// <summary>
/// How the actions of a saga with a plan move. Its steps form stages: one step, or several parallel ones. A stage opens when the one before
/// it has ended.
/// <code>
/// hotel and flight are open, flight fails → Compensating; hotel stays open until its call has ended, then the compensations run
/// ship fails after the pivot              → Stuck at ship; nothing is undone
/// </code>
/// </summary>
internal static class FlowRules
{
    /// <summary>The actions, or the one compensation, that a saga is at; none before its first step and after its end.</summary>
    public static IReadOnlyList<OpenStep> OpenSteps(SagaState saga) => saga switch
    {
        { IsFinal: true } or { Flow.Gate: not SagaWait.None } => [],
        { Flow.Open: { Count: > 0 } open } => open,
        { Status: SagaStatus.Stuck } => [new(saga.Step, saga.Attempt, 0, SagaWait.Person, Compensating: true)],
        _ => [new(saga.Step, saga.Attempt, saga.DueUnixMs, Compensating: saga.Status == SagaStatus.Compensating)],
    };

    /// <summary>Until when a saga has nothing to do, unless it is moved; <see cref="long.MaxValue"/> if no time ends its wait.</summary>
    public static long IdleUntil(SagaState saga) => saga switch
    {
        { IsEnded: true } or { Flow.Gate: SagaWait.Limit } => long.MaxValue,
        { Flow.Gate: SagaWait.Start } => saga.Flow.Plan.StartAtUnixMs,
        { Status: SagaStatus.Compensating, Flow.Open.Count: > 0 } => 0,
        _ => OpenSteps(saga).Min(open => open.Wait switch
        {
            SagaWait.None => open.DueUnixMs,
            SagaWait.Person => long.MaxValue,
            _ when open.Wait == SagaWait.Child || saga.Flow!.MessageOf(open.Step) is not null => 0,
            _ => open.DueUnixMs == 0 ? long.MaxValue : open.DueUnixMs,
        }),
    };

    /// <summary>The first step of the stage that a step belongs to.</summary>
    public static int StageOf(SagaState saga, int step)
    {
        var parallel = Searchable(saga.Flow?.Plan.Parallel ?? []);
        while (parallel.Contains(step))
        {
            step--;
        }

        return step;
    }

    /// <summary>Whether a step's action has succeeded, so that it has an output.</summary>
    public static bool HasSucceeded(SagaState saga, int step) => saga.Flow is null
        ? step < saga.Outputs.Count
        : saga.History.Any(entry => entry.Step == step && entry is { Compensating: false, Outcome: "succeeded" });

    /// <summary>The steps that have an output, in their order.</summary>
    public static IEnumerable<int> SucceededSteps(SagaState saga) => saga.Flow is null
        ? Enumerable.Range(0, Math.Min(saga.Outputs.Count, saga.Steps.Count))
        : saga.History.Where(entry => entry is { Compensating: false, Outcome: "succeeded" } && entry.Step < saga.Outputs.Count)
            .Select(entry => entry.Step).Distinct().Order();

    /// <summary>Whether a saga is compensating, or stuck at a compensation.</summary>
    public static bool IsBeingUndone(SagaState saga) =>
        saga is { Status: SagaStatus.Compensating } or { Status: SagaStatus.Stuck, Flow: null or { Open.Count: 0 } };

    /// <summary>Whether the pivot has succeeded.</summary>
    public static bool IsPastPivot(SagaState saga) => saga.Flow?.Plan.Pivot is { } pivot && HasSucceeded(saga, pivot);

    /// <summary>Whether the pivot has begun and not ended: it may take effect at any moment.</summary>
    public static bool IsAtPivot(SagaState saga) => saga.Flow is { Open: [var open] } flow && open.Step == flow.Plan.Pivot;

    internal static bool IsValid(SagaPlan plan, int steps) =>
        plan is { Version: >= 1, Limit: >= 0, KeyLimit: >= 0 }
        && plan.StartAtUnixMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        && plan.Parallel.All(step => step > 0 && step < steps)
        && plan.Subscriptions.All(each => each.Step >= 0 && each.Step < steps)
        && (plan.Pivot is not { } pivot || (pivot >= 0 && pivot < steps && !plan.Parallel.Any(step => step - pivot is 0 or 1)));

    /// <summary>Whether a saga with a plan is at a move of one of its actions.</summary>
    internal static bool Allows(SagaState saga, AdvanceSaga move)
    {
        var open = saga.Flow!.Open.FirstOrDefault(each => (each.Step, each.Attempt) == (move.Step, move.Attempt));
        return move.Outcome switch
        {
            StepOutcome.Begun => saga.Flow.Gate == SagaWait.Start,
            StepOutcome.Canceled => !IsPastPivot(saga) && saga.Status switch
            {
                SagaStatus.Running => !IsAtPivot(saga),
                SagaStatus.Stuck => IsAtPivot(saga),
                SagaStatus.Completed => saga.Flow.Plan.Parent is not null,
                _ => false,
            },
            _ when open is null => false,
            StepOutcome.Succeeded => true,
            StepOutcome.Resumed resumed => open.Wait == SagaWait.Person && !resumed.IsUndone,
            StepOutcome.Waiting waiting => open.Wait == SagaWait.None && waiting.For is >= SagaWait.Timer and <= SagaWait.Child,
            StepOutcome.Retry => open.Wait == SagaWait.None,
            _ => open.Wait != SagaWait.Person,
        };
    }

    /// <summary>Whether a failed action leaves its step to a person, because the saga must not be undone.</summary>
    internal static bool Sticks(SagaState saga, AdvanceSaga move) =>
        move is { Compensating: false, Outcome: StepOutcome.Failed failed } && (IsPastPivot(saga) || (IsAtPivot(saga) && failed.IsPutOff));

    /// <summary>The saga after a move that <see cref="Allows"/> has allowed and that is in its history already.</summary>
    internal static SagaState Advance(SagaState saga, AdvanceSaga move)
    {
        var (flow, step) = (saga.Flow!, move.Step);
        return move.Outcome switch
        {
            StepOutcome.Begun => Arrive(saga),
            StepOutcome.Canceled => Settle(
                saga with { Status = SagaStatus.Compensating },
                flow with { Gate = SagaWait.None, Open = saga.Status == SagaStatus.Stuck ? [] : flow.Open }),
            StepOutcome.Retry retry => Settle(saga, With(flow, new(step, move.Attempt + 1, retry.DueUnixMs))),
            StepOutcome.Resumed => Settle(saga, With(flow, new(step, move.Attempt + 1))),
            StepOutcome.Waiting wait => Settle(saga, With(flow, new(step, move.Attempt, wait.UntilUnixMs, wait.For)) with
            {
                Children = wait.For == SagaWait.Child ? [.. flow.Children.Union([wait.Name])] : flow.Children,
            }),
            StepOutcome.Succeeded done => Settle(WithOutput(saga, step, done.Output), Close(flow, step, !done.IsSkipped)),
            StepOutcome.Failed when Sticks(saga, move) => Settle(saga, With(flow, new(step, move.Attempt, 0, SagaWait.Person))),
            StepOutcome.Failed failed => Settle(saga with { Status = SagaStatus.Compensating }, Close(flow, step, failed.MayHaveHappened)),
            _ => throw new ArgumentOutOfRangeException(nameof(move), move.Outcome, "not an outcome of an action"),
        };
    }

    /// <summary>The time to start has come: the saga queues for a place, or begins if it has no limits.</summary>
    internal static SagaState Arrive(SagaState saga) => saga.Flow!.Plan is { Limit: 0, KeyLimit: 0 }
        ? OpenStage(saga, 0)
        : saga with { DueUnixMs = 0, Flow = saga.Flow with { Gate = SagaWait.Limit } };

    internal static SagaState OpenStage(SagaState saga, int first)
    {
        var steps = Enumerable.Range(first, EndOfStage(saga.Flow!.Plan, first) - first);
        return Settle(saga, saga.Flow with { Gate = SagaWait.None, Open = [.. steps.Select(step => new OpenStep(step, 1))] });
    }

    /// <summary>A short list is searched faster than a set is made.</summary>
    private static IEnumerable<int> Searchable(IReadOnlyList<int> steps) => steps.Count <= 8 ? steps : steps.ToHashSet();

    private static int EndOfStage(SagaPlan plan, int step)
    {
        var parallel = Searchable(plan.Parallel);
        while (parallel.Contains(step + 1))
        {
            step++;
        }

        return step + 1;
    }

    /// <summary>Derives status and position from the open actions, and goes on if there are none.</summary>
    private static SagaState Settle(SagaState saga, SagaFlow flow)
    {
        saga = saga with { Flow = flow };
        var isUndone = saga.Status == SagaStatus.Compensating;
        if (flow.Open.Count > 0)
        {
            var first = flow.Open.FirstOrDefault(open => open.Wait != SagaWait.Person) ?? flow.Open[0];
            var status = isUndone ? saga.Status : first.Wait == SagaWait.Person ? SagaStatus.Stuck : SagaStatus.Running;
            return saga with { Status = status, Step = first.Step, Attempt = first.Attempt, DueUnixMs = first.DueUnixMs };
        }

        var next = EndOfStage(flow.Plan, saga.Step);
        return isUndone ? SagaRules.Undo(saga, saga.Step)
            : next < saga.Steps.Count ? OpenStage(saga, next)
            : saga with { Status = SagaStatus.Completed, DueUnixMs = 0 };
    }

    private static SagaFlow With(SagaFlow flow, OpenStep changed) =>
        flow with { Open = [.. flow.Open.Select(open => open.Step == changed.Step ? changed : open)] };

    private static SagaFlow Close(SagaFlow flow, int step, bool mayBeDone) =>
        flow with { Open = [.. flow.Open.Where(open => open.Step != step)], Done = mayBeDone ? [.. flow.Done, step] : flow.Done };

    private static SagaState WithOutput(SagaState saga, int step, ReadOnlyMemory<byte> output)
    {
        var steps = Enumerable.Range(0, Math.Max(step + 1, saga.Outputs.Count));
        return saga with { Outputs = [.. steps.Select(each => each == step ? output : saga.Outputs.ElementAtOrDefault(each))] };
    }
}
