using System.Text;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.Running;
using ActorCluster.Sagas.Starting;
using ActorCluster.Sagas.Typed;
using Google.Protobuf;

namespace ActorCluster.Sagas;

/// <summary>
/// What a person does to a saga. Each looks where the saga stands and moves it from there, or looks again if it has moved meanwhile. To say
/// the same twice does no harm.
/// </summary>
internal sealed class SagaInterventions(IReplica replica, SagaRegistry registry, TimeProvider time)
{
    /// <summary>Begins the error of a cancellation. Stored histories hold this text, so it must not change.</summary>
    public const string Canceled = "canceled";

    /// <summary>Records a skip that found its step ended. Stored histories hold this text, so it must not change.</summary>
    public const string LateSkip = "skipped by hand after the step had ended";

    private const int MaxReasonLength = 1000;

    /// <summary>Stored histories hold this text, so it must not change.</summary>
    private const string DoneByHand = "done by hand";

    /// <summary>Each stuck step is tried again, and each that waits for its next attempt makes it now. A delayed saga starts now.</summary>
    public Task<Answer> RetryAsync(string id, CancellationToken cancellationToken = default) =>
        RetryAsync(id, isMended: false, cancellationToken);

    /// <summary>Somebody has done a step by hand, or undone it where the saga is being undone.</summary>
    /// <param name="isOfAction">It was done, not undone. An output says so too. Null if the caller has not said which.</param>
    public Task<Answer> SkipAsync(
        string id, string step, string output = "", bool? isOfAction = null, CancellationToken cancellationToken = default)
    {
        // Plain words count as a text. Broken JSON would too, and the next step that reads it would undo the saga.
        if (output.TrimStart().TrimStart('\'') is ['{' or '[', ..] && JsonProblemOf(Encoding.UTF8.GetBytes(output)) is { } why)
        {
            return Task.FromResult(Failures.Invalid($"the output of step '{step}' is not JSON: {why}"));
        }

        var json = SagaJson.OutputOf(output);
        isOfAction = output.Trim() is "" or "{}" or "null" ? isOfAction : true;
        return MoveAsync(
            id,
            saga => WhereIs(saga, step) switch
            {
                (_, { } problem) => problem,
                (var at, _) when FlowRules.IsBeingUndone(saga) && isOfAction == true && !IsDoneByHand(saga, at) =>
                    Refused(saga, $"it is too late to do step '{step}' by hand. If you have done it, see that it is undone"),
                (var at, _) when FlowRules.IsBeingUndone(saga) && IsUndone(saga, at) => Already(saga),

                // This may repeat the skip of the step's action, and must not pass over its compensation then.
                (var at, _) when FlowRules.IsBeingUndone(saga) && IsDoneByHand(saga, at)
                    && (saga.Status != SagaStatus.Stuck || isOfAction != false) => Conflict(
                        $"step '{step}' was done by hand, and now saga '{id}' is being undone. "
                        + $"If you have undone the step too, say so with 'actorcluster saga retry {id} --undone {step}'"),
                (var at, _) when FlowRules.IsBeingUndone(saga) => Undone(saga, at, step),
                (var at, _) when FlowRules.OpenSteps(saga).FirstOrDefault(each => each.Step == at) is { } open =>
                    (Unfit(saga, at, json) ?? LostChange(saga, at, json)) is { } unfit
                        ? Refusal(unfit)
                        : Move(saga, open, new StepOutcome.Succeeded(json) { Note = DoneByHand }),
                (var at, _) when !saga.IsFinal && (FlowRules.StageOf(saga, at) > saga.Step || saga.Flow is { Gate: not SagaWait.None }) =>
                    NotYetAt(saga, step),

                // Without a record, a repeat during compensation would look like a skip of the compensation.
                (var at, _) when !saga.IsFinal && isOfAction is null && !IsDoneByHand(saga, at) =>
                    Move(saga, new OpenStep(at, saga.Attempt), new StepOutcome.Mended(LateSkip, default, default)),
                _ => Already(saga),
            },
            cancellationToken);
    }

    /// <summary>Changes a URL or the input, and has the steps that failed tried again.</summary>
    public async Task<Answer> MendAsync(string id, SagaMend mend, CancellationToken cancellationToken = default)
    {
        var answer = await MoveAsync(id, saga => Mend(saga, mend), cancellationToken);
        if (answer.Failure is not null)
        {
            return answer;
        }

        var retried = await RetryAsync(id, isMended: true, cancellationToken);
        return retried is { Failure: null, Results: [{ SagaAdvanced.IsUnchanged: true }] } ? answer : retried;
    }

    public async Task<Answer> SignalAsync(string id, string name, string data = "", CancellationToken cancellationToken = default)
    {
        ReadOnlyMemory<byte> json = Encoding.UTF8.GetBytes(data.Trim());
        if (!json.IsEmpty && JsonProblemOf(json) is { } why)
        {
            return Failures.Invalid($"the data of signal '{name}' is not JSON: {why}");
        }

        json = SagaText.Mend(json);
        var found = await replica.ReadAsync(new SagaQuery(id), Consistency.Linearizable, cancellationToken);
        if (found.Result is SagaQueryResult { Saga: { Flow: { } flow } saga }
            && flow.Plan.Subscriptions.FirstOrDefault(each => each.Topic.Length == 0 && each.Name == name) is { } wanted)
        {
            if (flow.MessageOf(wanted.Step) is { } earlier && SagaJson.MeanTheSame(earlier.Data, json))
            {
                return Already(saga).Answer!;
            }

            // Before its step is reached, the state may still lack what the signal's function reads.
            if (flow.Open.Any(open => open.Step == wanted.Step) && Unfit(saga, wanted.Step, json) is { } unfit)
            {
                return unfit;
            }
        }

        var signal = new Wire.SignalSaga { Id = id, Name = name, Data = UnsafeByteOperations.UnsafeWrap(json) };
        return await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), new Operation { SignalSaga = signal }), cancellationToken);
    }

    /// <summary>Somebody has undone by hand the step at which a saga is stuck, or one that was done by hand.</summary>
    public Task<Answer> MarkUndoneAsync(string id, string step, CancellationToken cancellationToken = default) => MoveAsync(
        id,
        saga => WhereIs(saga, step) switch
        {
            (_, { } problem) => problem,
            (var at, _) when saga.Status == SagaStatus.Compensated || IsUndone(saga, at) => Already(saga),
            _ when saga.Status == SagaStatus.Stuck && !FlowRules.IsBeingUndone(saga) =>
                Refused(saga, "nothing is undone; retry or skip it"),
            (var at, _) when saga.Step == at
                && (saga.Status == SagaStatus.Stuck || (FlowRules.IsBeingUndone(saga) && IsDoneByHand(saga, at))) => Undone(saga, at, step),
            (var at, _) when saga.Step == at && FlowRules.IsBeingUndone(saga) =>
                Conflict($"saga '{id}' is still trying to undo step '{step}': 'actorcluster saga skip {id} {step}' ends that"),
            _ => Conflict($"saga '{id}' is {Place(saga)}, and not stuck at the compensation of '{step}'"),
        },
        cancellationToken);

    /// <summary>A running saga is undone.</summary>
    public Task<Answer> CancelAsync(string id, string? reason = null, CancellationToken cancellationToken = default)
    {
        var error = string.IsNullOrWhiteSpace(reason) ? Canceled : $"{Canceled}: {SagaText.Short(reason.Trim(), MaxReasonLength)}";
        return MoveAsync(
            id,
            saga => saga.Status switch
            {
                SagaStatus.Completed => Refused(saga, "start a saga that takes it back"),
                _ when FlowRules.IsPastPivot(saga) => Refused(saga, "it is past its pivot, and only goes forward"),
                SagaStatus.Running when FlowRules.IsAtPivot(saga) => Refused(saga, "its pivot has begun, and may take effect"),
                _ when saga is { Flow: not null, IsFinal: false } && !FlowRules.IsBeingUndone(saga) =>
                    Move(saga, new StepOutcome.Canceled(error)),

                // A call may be under way, and nobody here knows: its own compensation runs too.
                SagaStatus.Running => Move(saga, new StepOutcome.Failed(error) { MayHaveHappened = true }),
                _ => Already(saga),
            },
            cancellationToken);
    }

    private static string? JsonProblemOf(ReadOnlyMemory<byte> json) =>
        SagaJson.IsJson(json) ? null : JsonText.ProblemIn(json.Span) ?? "it is nested too deeply";

    private static bool IsFirstAttemptAtAction(OpenStep open) => open is { Wait: SagaWait.None, Compensating: false, Attempt: 1 };

    private static bool IsUndone(SagaState saga, int step) =>
        SagaRules.LastCompensation(saga, step)?.Outcome is "succeeded" or "skipped" or "undone";

    private static bool IsDoneByHand(SagaState saga, int step) =>
        saga.History.Any(entry => entry.Step == step
            && entry is { Compensating: false, Outcome: "succeeded", Error: DoneByHand } or { Outcome: "mended", Error: LateSkip });

    private static (int At, Decision? Problem) WhereIs(SagaState saga, string step) =>
        Array.IndexOf([.. saga.Steps], step) is >= 0 and var at
            ? (at, null)
            : (-1, Refusal(Failures.Invalid($"saga '{saga.Id}' has no step '{step}'; there are {string.Join(", ", saga.Steps)}")));

    private static Decision Undone(SagaState saga, int at, string step) => saga switch
    {
        _ when saga.Step != at || saga.Flow is { Open.Count: > 0 } => NotYetAt(saga, step),
        { Status: SagaStatus.Stuck } => Move(saga, new StepOutcome.Resumed { IsUndone = true }),
        _ => Move(saga, new StepOutcome.Succeeded(default) { Note = "undone by hand" }),
    };

    private static Decision NotYetAt(SagaState saga, string step) =>
        Conflict($"saga '{saga.Id}' is {Place(saga)}, and not yet at '{step}'");

    private static Decision Refused(SagaState saga, string advice) =>
        Conflict($"saga '{saga.Id}' is {SagaJson.StatusWord(saga.Status)}: {advice}");

    private static string Place(SagaState saga) => $"{SagaJson.StatusWord(saga.Status)} at step '{saga.Steps[saga.Step]}'";

    private static Decision Conflict(string message) => Refusal(Failures.Of(Failure.Types.Code.Conflict, message));

    private static Decision Refusal(Answer answer) => new(answer, null);

    private static Decision Already(SagaState saga)
    {
        var result = new OperationResult { SagaAdvanced = SagasTranslation.ToWire(new SagaAdvanced(saga.Id, saga.Status)) };
        result.SagaAdvanced.IsUnchanged = true;
        return new Decision(new Answer { Results = { result } }, null);
    }

    private static Decision Move(SagaState saga, StepOutcome outcome) =>
        Move(saga, new OpenStep(saga.Step, saga.Attempt, Compensating: FlowRules.IsBeingUndone(saga)), outcome);

    private static Decision Move(SagaState saga, OpenStep open, StepOutcome outcome) =>
        new(null, new AdvanceSaga(saga.Id, open.Step, open.Attempt, open.Compensating, outcome) { Seen = saga.History.Count });

    private Answer? Unfit(SagaState saga, int step, ReadOnlyMemory<byte> output) =>
        registry.For(saga).Definition is { TakesOutputOf: { } takes } definition && takes(saga.Steps[step])
        && (StoredState.Of(saga, definition).Problem ?? definition.ProblemWithOutput(saga, step, output)) is { } problem
            ? Failures.Invalid(problem)
            : null;

    private Answer? LostChange(SagaState saga, int step, ReadOnlyMemory<byte> output) =>
        registry.For(saga).Definition is { } definition && ParallelChanges.ProblemWithSkip(saga, definition, step, output) is { } problem
            ? Failures.Invalid(problem)
            : null;

    private Decision Mend(SagaState saga, SagaMend mend)
    {
        try
        {
            return mend.ChangeOf(saga, registry) switch
            {
                null => Already(saga),
                _ when saga.IsFinal => Refused(saga, "start it again as a new one"),

                // A new input could turn the condition of a step that is being called, which would then never be undone.
                { Input.IsEmpty: false } when FlowRules.OpenSteps(saga).Any(IsFirstAttemptAtAction) =>
                    Refused(saga, "its input can be changed once its steps wait or have failed"),
                var change => Move(saga, new OpenStep(mend.Step is null ? saga.Step : WhereIs(saga, mend.Step).At, saga.Attempt), change),
            };
        }
        catch (FormatException cause)
        {
            return Refusal(Failures.Invalid($"saga '{saga.Id}' cannot be mended so: {cause.Message}"));
        }
    }

    private async Task<Answer> RetryAsync(string id, bool isMended, CancellationToken cancellationToken)
    {
        // Each of the steps that waited at the first look is moved once, however soon it fails again.
        List<OpenStep>? waiting = null;
        Answer answer;
        var left = 0;
        do
        {
            answer = await MoveAsync(id, Decide, cancellationToken);
        }
        while (answer.Failure is null && left > 1);
        return answer;

        Decision Decide(SagaState saga)
        {
            var (open, isAsked) = (FlowRules.OpenSteps(saga), waiting is null && !isMended);
            waiting ??= [.. open.Where(each => each.Wait == SagaWait.Person || (each.Wait == SagaWait.None && each.DueUnixMs > Now()))];
            left = waiting.Count(open.Contains);
            return waiting.Find(open.Contains) switch
            {
                { Wait: SagaWait.Person } stuck => Move(saga, stuck, new StepOutcome.Resumed()),
                { } early => Move(saga, early, new StepOutcome.Retry(SagaAttempt.NotWaitedFor, Now()) { IsRefused = true }),
                _ when isAsked && saga.Status == SagaStatus.Completed => Refused(saga, "there is nothing to try again"),
                _ when !isMended && saga.Flow is { Gate: SagaWait.Start } => Move(saga, new StepOutcome.Begun()),
                _ => Already(saga),
            };
        }
    }

    private long Now() => time.GetUtcNow().ToUnixTimeMilliseconds();

    private async Task<Answer> MoveAsync(string id, Func<SagaState, Decision> decide, CancellationToken cancellationToken)
    {
        while (true)
        {
            var found = await replica.ReadAsync(new SagaQuery(id), Consistency.Linearizable, cancellationToken);
            if (found.Result is not SagaQueryResult { Saga: var saga })
            {
                return Failures.Of(Failure.Types.Code.NotFound, $"saga '{id}' does not exist");
            }

            var (answer, move) = decide(saga);
            answer ??= await ExecuteAsync(saga, move!, cancellationToken);
            if (move is null || answer.Failure?.Code != Failure.Types.Code.Conflict)
            {
                return answer;
            }
        }
    }

    private async Task<Answer> ExecuteAsync(SagaState saga, AdvanceSaga move, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var end = EndEvent.Of(saga, move, SagaBaseline.TopicOf(saga, registry));
        for (var detail = EventDetail.All; ; detail++)
        {
            var answer = await replica.ContinueAsync(SagaCommands.Advance(now, move, end, detail), obeysKeyQuota: true, cancellationToken);
            var mayBeSize = answer.Failure?.Code is Failure.Types.Code.Invalid or Failure.Types.Code.TooLarge;
            if (!mayBeSize || end is null || detail == EventDetail.WithoutInput)
            {
                return answer;
            }
        }
    }

    /// <summary>The answer at once, or the move to make.</summary>
    private sealed record Decision(Answer? Answer, AdvanceSaga? Move);
}
