using System.Text;
using System.Text.Unicode;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Children;
using ActorCluster.Sagas.Definitions;
using ActorCluster.Sagas.Starting;
using ActorCluster.Sagas.Typed;

namespace ActorCluster.Sagas.Running;

/// <summary>Decides what one open step of a saga needs next, by its kind.</summary>
internal sealed class StepDecision(SagaLeader leader, SagaDefinition definition, SagaState saga, OpenStep open, SagaAttempt attempt)
{
    private const int MaxDepth = 16;
    private const int LookForRoomAfterMs = 5000;

    private readonly SagaStep _step = definition.Steps[open.Step];

    /// <summary>The step may have done anything before a breaker refused one of its calls.</summary>
    public bool WasInterrupted { get; init; }

    /// <summary>The result of the step's <see cref="SagaTask.LookBack"/>; null before that.</summary>
    public EarlyEvent? Early { get; init; }

    /// <summary>The id of the child that a step starts: <c>order-1:ship</c>, or a hash if that is no name.</summary>
    public static string ChildId(SagaState saga, int step) =>
        $"{saga.Id}:{saga.Steps[step]}" is var id && Names.Check("saga", id) is null
            ? id
            : $"{saga.Id[..Math.Min(saga.Id.Length, Names.MaxLength - 17)]}:{StableId.Of(Encoding.UTF8.GetBytes(id)):x16}";

    public SagaTask.Commit Move(StepOutcome outcome)
    {
        outcome = ParallelChanges.Checked(saga, definition, open.Step, outcome);
        return new(saga, new AdvanceSaga(saga.Id, open.Step, open.Attempt, open.Compensating, outcome), definition.Topic);
    }

    /// <summary>Records the generated defaults of a typed state that are not stored yet; null if there are none.</summary>
    public SagaTask.Commit? StoreDefaults()
    {
        try
        {
            return Evaluate(definition.UnstoredDefaults!) is { } note ? Move(new StepOutcome.Mended(note, default, default)) : null;
        }
        catch (SagaStepFailedException)
        {
            return null; // A state that cannot be read is reported by the step that needs it.
        }
    }

    /// <summary>An action that was interrupted earlier is undone, however cleanly its last attempt has failed.</summary>
    public StepOutcome WithInterruption(StepOutcome outcome) =>
        WasInterrupted && !open.Compensating && _step.Compensation is not null && outcome is StepOutcome.Failed failed
            ? failed with { MayHaveHappened = true }
            : outcome;

    /// <summary>Fails an action that has taken effect.</summary>
    public StepOutcome FailDone(string why) =>
        attempt.OutcomeOf(new SagaStepFailedException(why) { MayHaveHappened = true }, leader.Time.GetUtcNow());

    /// <summary>The store is full. The step fails if the saga can still be undone; otherwise its write is retried.</summary>
    public StepOutcome FailWithoutRoom(string why) => open.Compensating || FlowRules.IsPastPivot(saga)
        ? attempt.OutcomeOf(new IOException(why), leader.Time.GetUtcNow())
        : new StepOutcome.Failed(why);

    /// <summary>Has a child undone.</summary>
    public SagaTask.Commit Cancel(SagaState child) => new(
        child,
        new AdvanceSaga(child.Id, child.Step, child.Attempt, false, new StepOutcome.Canceled($"saga '{saga.Id}' is undone")),
        SagaBaseline.TopicOf(child, leader.Registry));

    /// <param name="children">The saga's children.</param>
    /// <param name="refusedUntilUnixMs">A breaker allows no call before this time.</param>
    public SagaTask Next(IReadOnlyList<SagaState> children, long refusedUntilUnixMs)
    {
        var child = _step.Child is null ? null : children.FirstOrDefault(each => each.Id == ChildId(saga, open.Step));
        try
        {
            return open switch
            {
                { Wait: SagaWait.Person } => new SagaTask.Wait(),
                { Compensating: true } => _step.Child is null ? Act(_step.UndoWrite, refusedUntilUnixMs) : Undo(child),
                { Wait: SagaWait.None } when child is null && IsPassedOver() => Move(Skipped("its condition does not hold")),
                _ when saga.Status == SagaStatus.Compensating => Fail("the saga is undone", child),
                _ when _step.Wait == SagaWait.None => Act(_step.Write, refusedUntilUnixMs),
                _ when _step.Wait == SagaWait.Event && LacksEventKey() => FailWithoutEventKey(),
                { Wait: SagaWait.None } when IsEventOfChild() && Early is null => new SagaTask.LookBack(open.Step),
                _ when Early?.Data is { } data => Receive(TextOf(data), "the event came before this child began"),
                _ when saga.Flow!.MessageOf(open.Step) is { } message => Receive(TextOf(message.Data.Span)),
                { Wait: SagaWait.None } => BeginWait(child),
                _ => EndWait(child),
            };
        }
        catch (SagaStepFailedException cause)
        {
            return open.Compensating ? Move(attempt.OutcomeOf(cause, leader.Time.GetUtcNow())) : Fail(cause.Message, child);
        }
    }

    private static StepOutcome.Succeeded Skipped(string why) => new(default(ReadOnlyMemory<byte>)) { IsSkipped = true, Note = why };

    private static string TextOf(ReadOnlySpan<byte> data) =>
        Utf8.IsValid(data) ? Encoding.UTF8.GetString(data) : $"\"{Convert.ToBase64String(data)}\"";

    private bool IsPassedOver() => _step.Condition is { } condition && !attempt.IsRetryInDoubt && !Evaluate(condition);

    private bool IsEventOfChild() => _step.Wait == SagaWait.Event && saga.Flow!.Plan.Parent is not null;

    private bool LacksEventKey() =>
        saga.Flow!.Plan.Subscriptions.Any(each => each.Step == open.Step && each.Key == SagaDefinition.NoEventKey);

    /// <summary>The key's function throws with the missing value's name if it can.</summary>
    private SagaTask.Commit FailWithoutEventKey() => Fail(
        Evaluate(_step.Subject!.Value.Key) is null ? "a key is null" : "the saga was started without a key for this event", null);

    private T Evaluate<T>(Func<SagaStepContext, T> function) => attempt.Context().Evaluate(function);

    private SagaTask.Commit Succeed(ReadOnlyMemory<byte> output = default, string note = "") =>
        Move(new StepOutcome.Succeeded(output) { Note = note });

    private SagaTask.Commit Receive(string data, string note = "")
    {
        if (_step.Wait == SagaWait.Event)
        {
            SagaRights.Of(saga).Require(leader.Auth, Core.Auth.KeyAccess.Read, $"+topics/{_step.Subject!.Value.Topic}");
        }

        var output = SagaJson.OutputOf(data);
        return definition.ProblemWithOutput(saga, open.Step, output) is { } problem
            ? throw new SagaStepFailedException(problem)
            : Succeed(output, note);
    }

    private SagaTask.Commit Fail(string why, SagaState? child) => Move(new StepOutcome.Failed(SagaText.Short(why, SagaAttempt.MaxErrorText))
    {
        MayHaveHappened = _step.IsCall
            ? _step.Compensation is not null && (attempt.IsInDoubt || WasInterrupted)
            : child is { Status: not SagaStatus.Compensated },
    });

    private SagaTask Act(SagaWrite? write, long refusedUntilUnixMs)
    {
        if (Math.Max(open.DueUnixMs, refusedUntilUnixMs) is var due && due > leader.NowUnixMs)
        {
            return new SagaTask.Wait(due);
        }

        if (write is null)
        {
            return new SagaTask.Call(open, attempt);
        }

        var (commit, effects) = (Succeed(), Evaluate(write.Fill));
        SagaRights.Of(saga).Require(leader.Auth, effects);
        return commit with { Move = commit.Move with { NeedsTxn = write.HasKeys }, Effects = effects };
    }

    private SagaTask BeginWait(SagaState? child)
    {
        // The clock is rounded down, so one millisecond more keeps a timer from being early.
        var until = _step.Until is { } time ? Math.Max(1, Evaluate(time).ToUnixTimeMilliseconds())
            : _step.Duration is { } duration ? leader.NowUnixMs + (long)Math.Ceiling(Evaluate(duration).TotalMilliseconds) + 1
            : 0;
        var id = _step.Child is null ? "" : ChildId(saga, open.Step);
        var commit = Move(new StepOutcome.Waiting(_step.Wait, id, Math.Min(until, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())));
        if (_step.Child is not { } wanted || child is not null)
        {
            return commit;
        }

        if (saga.Flow!.Plan.Depth >= MaxDepth)
        {
            return Fail($"child sagas can be nested {MaxDepth} deep", null);
        }

        var (its, refusal) = wanted.Inline is null ? leader.Registry.ForNew(wanted.Definition) : (wanted.Inline, null);
        if (its is null)
        {
            // The node that started the saga had this definition. So the saga is healthy, and waits for another leader.
            leader.Service.Stranded.Add(leader.Term, saga.Id, refusal!.Failure.Message, wanted.Definition);
            return new SagaTask.Wait();
        }

        // Other children are started at any limit: their definitions bound their number.
        if (wanted.Inline is null && leader.Service.CapacityProblem() is { } full && leader.Registry.Multiplies(its))
        {
            // To fail after the pivot is to be stuck. But those that wait may be the ones that take the room.
            var givesUpAt = saga.ChangedUnixMs + (long)leader.Settings.StepTimeout.TotalMilliseconds;
            return FlowRules.IsPastPivot(saga) && leader.NowUnixMs < givesUpAt
                ? new SagaTask.Wait(Math.Min(givesUpAt, leader.NowUnixMs + LookForRoomAfterMs))
                : Fail($"definition '{its.Name}' starts itself several times, and there is {full}", null);
        }

        var origin = new SagaPlan { Parent = saga.Id, Depth = saga.Flow.Plan.Depth + 1 };
        var input = Evaluate(context => Encoding.UTF8.GetBytes(wanted.Input(context)));
        var (start, problem) = SagaStarter.Prepare(id, its, input, origin, saga);
        return problem is null
            ? commit with { Effects = SagaCommands.StartNew(start with { Trace = saga.Trace }, its.Topic) }
            : Fail(problem, null);
    }

    private SagaTask EndWait(SagaState? child) => child switch
    {
        { Status: SagaStatus.Completed } => Receive(JsonText.Of(SagaJson.Summary(child)["outputs"]), LostOutputs.NoteOn(child)),
        { Status: SagaStatus.Compensated } => Fail($"saga '{child.Id}' was undone: {SagaJson.ErrorOf(child)}", child),
        _ when open.DueUnixMs == 0 => new SagaTask.Wait(),
        _ when open.DueUnixMs > leader.NowUnixMs => new SagaTask.Wait(open.DueUnixMs),
        not null => Fail($"saga '{child.Id}' did not end in time", child),
        _ when open.Wait == SagaWait.Timer => Succeed(),
        _ when _step.ContinuesOnTimeout => Move(Skipped($"no {SagaJson.WaitWord(open.Wait)} came in time")),
        _ => Fail($"no {SagaJson.WaitWord(open.Wait)} came in time", null),
    };

    /// <summary>The compensation of a step that started a child is to cancel the child, even a completed one.</summary>
    private SagaTask Undo(SagaState? child)
    {
        if (child is null or { Status: SagaStatus.Compensated })
        {
            return Succeed();
        }

        if (FlowRules.IsPastPivot(child))
        {
            return Move(new StepOutcome.Failed($"saga '{child.Id}' is past its pivot and cannot be undone"));
        }

        if (child.Status is SagaStatus.Compensating or SagaStatus.Stuck || FlowRules.IsAtPivot(child))
        {
            return new SagaTask.Wait();
        }

        return Cancel(child);
    }
}
