using System.Text;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Children;
using ActorCluster.Sagas.Definitions;
using ActorCluster.Sagas.Typed;

namespace ActorCluster.Sagas.Running;

/// <summary>
/// Runs one saga on one leader, without input or output of its own. Each move names the state that it was decided on, so a move that a
/// signal or a person has overtaken is refused and decided again. The results of calls are kept until they are committed.
/// </summary>
/// <param name="leader">The leader.</param>
/// <param name="doubts">The steps that an earlier runner may have called without a trace in the log.</param>
internal sealed class SagaRun(SagaLeader leader, IReadOnlyList<OpenStep> doubts)
{
    private readonly List<OpenStep> _doubts = [.. doubts];
    private readonly HashSet<OpenStep> _calls = [];

    /// <summary>The steps in C# that a breaker has cut short. The history does not have these attempts.</summary>
    private readonly HashSet<int> _interrupted = [];

    /// <summary>The steps in doubt of which no call of this runner has ended.</summary>
    private readonly HashSet<int> _unanswered = [.. doubts.Select(doubt => doubt.Step)];
    private readonly List<(OpenStep Step, StepOutcome Outcome)> _results = [];
    private readonly List<(OpenStep Step, string Breaker, long UntilUnixMs)> _refusals = [];
    private readonly List<EarlyEvent> _earlyEvents = [];
    private IReadOnlyList<SagaState> _children = [];
    private SagaDefinition _definition = null!;
    private EventDetail _detail;
    private long _ledAtUnixMs;

    /// <summary>The input whose generated defaults are known to be stored.</summary>
    private ReadOnlyMemory<byte> _fixedInput;

    /// <summary>When the last commit began, by this leader's clock. The log's time may be ahead of that clock.</summary>
    private DateTimeOffset _preparedAt;

    /// <summary>Another leader may have undone the saga meanwhile, and does not expect a call that begins so late.</summary>
    private bool _hasWaitedForRoom;

    /// <summary>What an action gave after a saga without a plan had been canceled: its compensation may need it.</summary>
    private (int Step, ReadOnlyMemory<byte> Output)? _lateOutput;

    /// <summary>Asked last before each call, and told if it is by HTTP. After a refusal the runner asks again when there is room.</summary>
    public Func<SagaState, bool, bool> TryReserve { get; init; } = (_, _) => true;

    public SagaState Saga { get; private set; } = null!;

    public IReadOnlyList<OpenStep> Doubts => _doubts;

    /// <summary>It knows nothing but <see cref="Doubts"/> that the log does not.</summary>
    public bool CanRest => _calls.Count == 0 && (Saga.IsEnded || (_results.Count == 0 && _refusals.Count == 0 && _lateOutput is null));

    public int CallsInFlight => _calls.Count;

    /// <summary>Only the end of the one call under way can lead to another task.</summary>
    public bool IsInOnlyCall => _calls.Count > 0 && Saga.Flow is not { Open.Count: > 1 };

    /// <summary>This node has surely led at that time, or later.</summary>
    public void LedAt(long unixMs) => _ledAtUnixMs = Math.Max(_ledAtUnixMs, unixMs);

    /// <summary>Takes the saga as the state has it.</summary>
    /// <returns>Why it cannot go on at this node; null if it can.</returns>
    public string? Take(SagaQueryResult found)
    {
        (Saga, _children) = (found.Saga, found.Children);
        var (definition, problem) = Saga.IsEnded ? (_definition, null) : leader.Registry.For(Saga);
        problem ??= _definition is null && definition is not null ? CheckState(definition) : null;
        _definition = definition!;
        if (problem is not null)
        {
            leader.Service.Stranded.Add(leader.Term, Saga.Id, problem, StrandedSagas.NameOf(Saga.Definition, Saga.Version));
        }

        return problem;
    }

    public SagaTask Next()
    {
        var open = FlowRules.OpenSteps(Saga);
        ICollection<OpenStep> openSet = open.Count > 1 ? open.ToHashSet() : open.ToArray();
        DropOvertaken(openSet);
        if (_results is [var result, ..])
        {
            return Decide(result.Step).Move(result.Outcome);
        }

        // A child must not go on towards its pivot while it waits for its turn to be undone.
        if (Saga.Status == SagaStatus.Compensating && _children.FirstOrDefault(CanBeStopped) is { } child)
        {
            return Decide(new OpenStep(Saga.Step, Saga.Attempt)).Cancel(child);
        }

        // A call that a person has overtaken ends first: its compensation must not arrive before it.
        if (Saga.IsEnded || !_calls.All(openSet.Contains))
        {
            return new SagaTask.Wait();
        }

        if (Saga.Flow is { Gate: SagaWait.Start, Plan.StartAtUnixMs: var start })
        {
            return start > leader.NowUnixMs ? new SagaTask.Wait(start) : Decide(new OpenStep(0, 1)).Move(new StepOutcome.Begun());
        }

        return StoreDefaults() ?? NextOf(open);
    }

    public void Found(EarlyEvent early) => _earlyEvents.Add(early);

    private SagaTask.Commit? StoreDefaults()
    {
        if (_definition.UnstoredDefaults is null || _fixedInput.Equals(Saga.Input))
        {
            return null;
        }

        var isJustFixed = Saga is { Baseline.IsEmpty: false, History.Count: 0 } && _doubts.Count == 0;
        var commit = isJustFixed ? null : Decide(new OpenStep(Saga.Step, Saga.Attempt)).StoreDefaults();
        _fixedInput = commit is null ? Saga.Input : default;
        return commit;
    }

    private SagaTask NextOf(IReadOnlyList<OpenStep> open)
    {
        var until = long.MaxValue;
        foreach (var step in open.Where(step => !_calls.Contains(step)))
        {
            var task = EarlierCallOverAt(step) is var over && over > leader.NowUnixMs
                ? new SagaTask.Wait(over)
                : Decide(step).Next(_children, _refusals.Find(refusal => refusal.Step == step).UntilUnixMs);
            if (task is SagaTask.Call call)
            {
                if (EarlierCalls.NeedsConfirmation(step, _ledAtUnixMs))
                {
                    return new SagaTask.Confirm();
                }

                if (call.Attempt.MakesCall && !TryReserve(Saga, !_definition.Json.IsEmpty))
                {
                    _hasWaitedForRoom = true;
                    continue;
                }

                if (_hasWaitedForRoom && call.Attempt.MakesCall)
                {
                    _hasWaitedForRoom = false;
                    return new SagaTask.Confirm();
                }

                _refusals.RemoveAll(refusal => refusal.Step == step);
                _calls.Add(step);
            }

            if (task is not SagaTask.Wait wait)
            {
                return task;
            }

            until = Math.Min(until, wait.UntilUnixMs);
        }

        return new SagaTask.Wait(until);
    }

    public void Succeeded(SagaTask.Call call, StepOutcome outcome)
    {
        _calls.Remove(call.Step);
        _unanswered.Remove(call.Step.Step);
        _results.Add((call.Step, outcome));
    }

    public void Failed(SagaTask.Call call, Exception cause)
    {
        var now = leader.Time.GetUtcNow();
        _calls.Remove(call.Step);
        if (cause is BreakerOpenException open)
        {
            _refusals.Add((call.Step, open.Dependency, call.Attempt.DueAfter(open, now).ToUnixTimeMilliseconds()));
            if (_definition.Json.IsEmpty)
            {
                _interrupted.Add(call.Step.Step);
            }
        }
        else
        {
            _unanswered.Remove(call.Step.Step);
            _results.Add((call.Step, Decide(call.Step).WithInterruption(call.Attempt.OutcomeOf(cause, now))));
        }
    }

    public void BreakerClosed(string breaker) => _refusals.RemoveAll(refusal => refusal.Breaker == breaker);

    /// <summary>The command of a commit.</summary>
    public ReadOnlyMemory<byte> Prepare(SagaTask.Commit commit)
    {
        _preparedAt = leader.Time.GetUtcNow();
        var move = commit.Move with { Seen = commit.Saga.History.Count, Term = leader.Term };
        return SagaCommands.Advance(_preparedAt, move, commit.End(), _detail, commit.Effects);
    }

    /// <summary>Takes the answer to a commit: the saga as the state machine has moved it, or a failure.</summary>
    /// <returns>False if the saga must be read before the next task.</returns>
    public bool Answered(SagaTask.Commit commit, SagaState? after, Failure? failure)
    {
        var move = commit.Move;
        if (failure is not null)
        {
            var isFinal = failure.Code is Failure.Types.Code.Invalid or Failure.Types.Code.TooLarge
                || (failure.Code == Failure.Types.Code.NoSpace && commit.Effects.Count > 0);
            return isFinal && Replace(commit, failure);
        }

        if (move.Id != Saga.Id)
        {
            return false;
        }

        Saga = after ?? Saga;
        LedAt(_preparedAt.ToUnixTimeMilliseconds());

        // These two moves concern the whole saga, and leave the step where it was.
        if (move.Outcome is not (StepOutcome.Canceled or StepOutcome.Mended))
        {
            _results.RemoveAll(result => result.Step.Step == move.Step);
            _doubts.RemoveAll(doubt => (doubt.Step, doubt.Compensating) == (move.Step, move.Compensating));
        }

        return after is { Flow: null or { Children.Count: 0 } };
    }

    private static bool CanBeStopped(SagaState child) =>
        child.Status == SagaStatus.Running && !FlowRules.IsAtPivot(child) && !FlowRules.IsPastPivot(child);

    private string? CheckState(SagaDefinition definition)
    {
        var stored = StoredState.Of(Saga, definition);
        stored.Warn(leader.Service.Warnings, definition);
        return stored.Problem;
    }

    private long EarlierCallOverAt(OpenStep step) =>
        _unanswered.Contains(step.Step) && _definition.Steps[step.Step] is { IsCall: true } call
            ? EarlierCalls.OverAt(Saga, step, SagaAttempt.TimeoutOf(call, _definition, leader.Settings))
            : 0;

    /// <summary>Finds another command for one that can never be applied: a smaller one, or the failure of its step.</summary>
    private bool Replace(SagaTask.Commit commit, Failure failure)
    {
        var mayBeSize = failure.Code == Failure.Types.Code.TooLarge || commit.Effects.Count == 0;
        if (mayBeSize && commit.End() is { } end && MayShortenEvent(commit, end.Saga))
        {
            _detail++;
            return true;
        }

        StepOutcome? outcome = commit switch
        {
            { Effects.Count: > 0, Move.Outcome: StepOutcome.Succeeded } when failure.Code == Failure.Types.Code.NoSpace =>
                Decide(Open()).FailWithoutRoom(failure.Message),
            { Effects.Count: > 0 } => new StepOutcome.Failed(failure.Message),

            // Later steps must not go on with a state that lacks this step's changes.
            { Move: { Outcome: StepOutcome.Succeeded { Output.IsEmpty: false }, Step: var step } }
                when _definition.State is not null && _definition.Steps[step].IsCall =>
                Decide(Open()).FailDone($"its changes of the state cannot be kept: {failure.Message}"),
            { Move: { Outcome: StepOutcome.Succeeded { Output.IsEmpty: false }, Step: var step } }
                when _definition.ProblemWithOutput(Saga, step, default) is not null =>
                new StepOutcome.Failed($"the state needs its output, which cannot be kept: {failure.Message}")
                {
                    MayHaveHappened = _definition.Steps[step].Child is not null,
                },
            { Move.Outcome: StepOutcome.Succeeded { Output.IsEmpty: false } done } =>
                done with { Output = default, Note = LostOutputs.Dropped + failure.Message },
            _ => null,
        };
        if (outcome is not null)
        {
            _results.RemoveAll(result => result.Step.Step == commit.Move.Step);
            _results.Add((Open(), outcome));
        }

        return outcome is not null;

        OpenStep Open() => FlowRules.OpenSteps(Saga).First(open => open.Step == commit.Move.Step);
    }

    /// <summary>The input stays in the event if the step's own output or writes are the larger part of the command.</summary>
    private bool MayShortenEvent(SagaTask.Commit commit, SagaState after) => _detail switch
    {
        EventDetail.All => true,
        EventDetail.WithoutOutputs => Encoding.UTF8.GetByteCount(JsonText.Of(SagaJson.Summary(after, _detail)["input"]))
            > ((commit.Move.Outcome as StepOutcome.Succeeded)?.Output.Length ?? 0) + commit.Effects.Sum(effect => effect.CalculateSize()),
        _ => false,
    };

    private void DropOvertaken(ICollection<OpenStep> open)
    {
        _refusals.RemoveAll(refusal => !open.Contains(refusal.Step));
        foreach (var (step, outcome) in _results.Where(result => !open.Contains(result.Step)))
        {
            _doubts.Add(step);
            if (outcome is StepOutcome.Succeeded { Output.IsEmpty: false } done && Saga.Flow is null && Saga.Outputs.Count == step.Step)
            {
                _lateOutput = (step.Step, done.Output);
            }
        }

        _results.RemoveAll(result => !open.Contains(result.Step));
    }

    private StepDecision Decide(OpenStep step)
    {
        var seen = Saga with { Step = step.Step, Attempt = step.Attempt };
        if (step.Compensating && _lateOutput is { } late && late.Step == step.Step && Saga.Outputs.Count == late.Step)
        {
            seen = seen with { Outputs = [.. Saga.Outputs, late.Output] };
        }

        var isRepeated = _doubts.Exists(doubt => (doubt.Step, doubt.Compensating) == (step.Step, step.Compensating));
        var attempt = new SagaAttempt(seen, _definition, leader.Settings, step.Compensating, isRepeated, leader.Time, leader.Service.Calls)
        {
            Late = leader.Late,
            Faults = leader.Faults,
        };
        return new StepDecision(leader, _definition, Saga, step, attempt)
        {
            WasInterrupted = _interrupted.Contains(step.Step),
            Early = _earlyEvents.Find(early => early.Step == step.Step),
        };
    }
}
