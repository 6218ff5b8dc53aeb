using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Waits;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// Runs the decisions that one turn asks for, before the worker sends the turn. The SDK's response has only the actions that the history
/// lacks, so a recorded step never gets here again.
/// <code>
/// orchestrator   calls the commit's activity with a DecisionInput
/// this class     loads, decides, and replaces that input with the commit and the result, or with a confirmed refusal
/// the cluster    applies the commit if the streams are unchanged, and records the result or the conflict in the same entry
/// orchestrator   gets the result; after a conflict, it calls the activity again
/// </code>
/// The turn's looks at awaited states run here too, with the same rules for exceptions. See <see cref="TurnWaits"/>.
/// Dispose of it when the cluster has the turn, so that the next commit to the same streams can decide.
/// </summary>
internal sealed class TurnDecisions(
    RunningTurn turn, P.OrchestratorResponse response, ResponseReview review, StreamLooks streams, ClusterCalls calls,
    CancellationToken cancellation)
    : CommitRunner(calls, calls.Clock, cancellation)
{
    /// <summary>The history has the result twice: with the commit, and as the step's outcome.</summary>
    private const int MaxResultLength = 64 << 10;

    /// <summary>Half of a turn's default timeout. A load may take longer.</summary>
    private static readonly TimeSpan MaxDecisionTime = TimeSpan.FromSeconds(30);

    private readonly List<(P.ScheduleTaskAction Action, DecisionInput Input)> _steps = [.. turn.Steps.In<DecisionInput>(response)];
    private readonly List<DueLook> _looks = turn.Waits.AddLooks(turn.Request, response);
    private readonly ClusterCalls _calls = calls;
    private readonly Refusals _refusals = new() { Declared = review.Refusals, AreRequired = !turn.Earlier.RefusesByAnyException };
    private Outcome[] _outcomes = [];
    private bool _mayWait;
    private bool _isDecided;

    /// <summary>The response's only action and its result, if that is a decision whose commit will be sent; otherwise null.</summary>
    public (P.OrchestratorAction Action, string? Result)? OnlyCommit =>
        _isDecided && _outcomes is [{ IsCommit: true } only] && response.Actions is [var action] ? (action, only.Result) : null;

    protected override string Name => "step "
        + _steps.Select(step => step.Action.Name).Concat(_looks.Select(look => look.Wait.Condition.Topic)).Min(StringComparer.Ordinal);

    /// <summary>Puts the outcomes into the response.</summary>
    /// <param name="mayWait">Whether the turn may wait behind other commits to its streams.</param>
    /// <returns>False if it would have to wait. The response must not be sent then.</returns>
    /// <exception cref="RpcException">A stream cannot be read now. The turn must run again.</exception>
    /// <exception cref="InvalidOperationException">A stream cannot be folded.</exception>
    public async Task<bool> TryRunAsync(bool mayWait)
    {
        if (_steps.Count + _looks.Count == 0)
        {
            return true;
        }

        _mayWait = mayWait;
        EarlierLosses = _steps.Select(step => step.Input.Losses).DefaultIfEmpty().MaxBy(losses => losses.Count);
        await RunAsync().ConfigureAwait(false);
        if (Array.Find(_outcomes, outcome => outcome.Bug is not null) is { } broken)
        {
            review.StallAtBug(response, broken.Step, broken.Bug!);
            return true;
        }

        return _isDecided;
    }

    /// <summary>A refusal on states that never held together is not recorded. The steps decide again at once.</summary>
    protected override async Task<DecisionAttempt> DecideAsync()
    {
        EarlierDefaults.OfFlow = turn.Earlier.ForDecisions;
        var decisions = _steps.Select(step => DecideAsync(step.Action, step.Input));
        _outcomes = await Task.WhenAll(decisions.Concat(_looks.Select(LookAsync))).ConfigureAwait(false);
        return Array.Find(_outcomes, outcome => outcome.Outdated is not null)?.Outdated ?? DecisionAttempt.Done;
    }

    protected override Task<DecisionAttempt> SendAsync()
    {
        Array.ForEach(_outcomes, outcome => outcome.WriteToAction());
        _isDecided = true;
        return Task.FromResult(DecisionAttempt.Done);
    }

    protected override Task<bool> WaitAfterLossAsync(DecisionAttempt lost) =>
        _mayWait ? base.WaitAfterLossAsync(lost) : Task.FromResult(false);

    protected override Task<bool> OutlastAsync(Verdict verdict, DecisionAttempt attempt) => throw Outage(attempt.Cause!);

    private static bool IsOutage(Exception? failure) =>
        failure is ActorClusterException { Code: ErrorCodes.Unavailable or ErrorCodes.TooManyRequests };

    private RpcException Outage(Exception cause) => new(new(
        StatusCode.Unavailable, $"a decision of workflow instance '{response.InstanceId}' will run again: {cause.Message}", cause));

    private async Task<Outcome> DecideAsync(P.ScheduleTaskAction step, DecisionInput decision)
    {
        var headers = CommitSteps.HeadersOf(step, _calls);
        var (commit, result, attempt) = await FillAsync(step.Name, headers, decision.Decide).ConfigureAwait(false);
        if (attempt.Cause is not null)
        {
            return OutcomeOfThrown(step.Name, step, attempt, refusal => CommitSteps.Write(step, new() { Refusal = refusal }, _calls));
        }

        var problem = await CommitSteps.ProblemOfAsync(commit.Draft, _calls, Cancellation).ConfigureAwait(false);
        var decided = new StepCommit();
        problem ??= TryWrite(result, written =>
        {
            decided.Result = written ?? "";
            decided.Commit = CommitSteps.MessageOf(commit.Draft, _calls.Values);
        });
        if (problem is null)
        {
            return new(step.Name, () => CommitSteps.Write(step, decided, _calls)) { IsCommit = true, Result = decided.Result };
        }

        var outdated = commit.Transaction!.Loads.HasUnread ? DecisionAttempt.Outdated(problem) : null;
        return new(step.Name, () => CommitSteps.Write(step, CommitSteps.Failing(problem), _calls), outdated);
    }

    private async Task<Outcome> LookAsync(DueLook due)
    {
        var wait = due.Wait;
        if (MistakeOf(due) is { } mistake)
        {
            return new(wait.Name, static () => { }, Bug: mistake);
        }

        string? result = null;
        string? problem = null;
        var own = new Look(wait.Condition, due.Seen is [var seen, ..] ? seen.Version : null, Select);
        var others = new OtherLooks(streams.Held, due);
        var pass = streams.Join(_calls, turn.Earlier.ForDecisions.Stored, [own, .. others.Looks]);
        await RequireEndAsync(pass.Ended, () => !pass.IsInCondition, wait.Name).ConfigureAwait(false);
        if (pass.Failure is MistakeException ofAggregate)
        {
            return new(wait.Name, static () => { }, Bug: ofAggregate);
        }

        RequireLoads(pass.Failure, own.Thrown);
        others.Finish();
        if (own.Thrown is { } thrown)
        {
            var attempt = DecisionAttempt.Thrown(thrown);
            return OutcomeOfThrown(wait.Name, due.Action, attempt, refusal => due.ReportFailure(pass.Version, ErrorCodes.Refused, refusal));
        }

        if (own.IsMet)
        {
            streams.Held.Take(due.Ticket);
        }
        else
        {
            streams.Held.Offer(due, turn);
        }

        return problem is null
            ? new(wait.Name, () => due.Report(pass.Version, result))
            : new(wait.Name, () => due.ReportFailure(pass.Version, ErrorCodes.Invalid, problem));

        void Select(object? state)
        {
            var selected = wait.Select(state);
            turn.Values!.Check(turn, selected);
            turn.Values.CheckState(turn, selected.Value);
            problem = TryWrite(selected.Value, written => result = StateWait.ResultOf(written));
        }
    }

    private MistakeException? MistakeOf(DueLook due)
    {
        try
        {
            due.Wait.Condition.CheckUse(_calls);
            if (due.NewTicket is not null)
            {
                Deadlines.RequireKind(due.Wait.Deadline);
            }

            return null;
        }
        catch (MistakeException mistake)
        {
            return mistake;
        }
    }

    /// <summary>Runs a step's function on a new commit. The attempt has the function's exception, if it has thrown one.</summary>
    private async Task<(AtomicCommit Commit, T? Result, DecisionAttempt Attempt)> FillAsync<T>(
        string step, AddedHeaders? headers, Func<AtomicCommit, Task<T>> function)
    {
        var commit = NewCommit(() => headers, _refusals);
        var transaction = commit.Transaction!;
        T? result = default;
        var filling = commit.FillInFunctionAsync(async filled => result = await function(filled).ConfigureAwait(false));
        await RequireEndAsync(filling, () => transaction.IsRunning, step).ConfigureAwait(false);
        var attempt = await transaction.OutcomeOfAsync(filling).ConfigureAwait(false);
        RequireLoads(transaction.Loads.Failure, attempt.Cause);
        return (commit, result, attempt);
    }

    private Outcome OutcomeOfThrown(string step, P.ScheduleTaskAction action, DecisionAttempt attempt, Action<string> writeRefusal)
    {
        var thrown = attempt.Cause!;
        var outcome = new Outcome(step, () => writeRefusal(DecisionRefusedException.Write(thrown, action)));
        if (attempt.IsOutdated)
        {
            return outcome with { Outdated = attempt };
        }

        return _refusals.AreRequired && _refusals.Find(thrown) is null ? outcome with { Bug = thrown } : outcome;
    }

    /// <summary>A failed load is no refusal. The workflow would act on it, such as by refunding an order that it could not read.</summary>
    private void RequireLoads(Exception? failure, Exception? thrown)
    {
        if (Array.Find([thrown, failure], IsOutage) is { } outage)
        {
            throw Outage(outage);
        }

        if (failure is not null)
        {
            throw new InvalidOperationException(
                $"a decision of workflow instance '{response.InstanceId}' cannot load its stream, and will run again: {failure.Message}",
                failure);
        }
    }

    /// <summary>A function that awaits its workflow's context never ends, because the turn waits for the function.</summary>
    private async Task RequireEndAsync(Task filling, Func<bool> isLoading, string step)
    {
        do
        {
            await filling.WaitAsync(MaxDecisionTime, _calls.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!filling.IsCompleted && isLoading());

        if (!filling.IsCompleted)
        {
            throw new InvalidOperationException(
                $"step '{step}' of workflow instance '{response.InstanceId}' has not decided within {MaxDecisionTime.TotalSeconds} s. "
                + "Its function must not await the workflow's context; slow work belongs in an activity");
        }
    }

    /// <summary>Converts a function's result, and passes it on. Returns why that has failed; null if it has not.</summary>
    private string? TryWrite(object? result, Action<string?> write)
    {
        try
        {
            var written = result is null ? null : turn.Values!.Converter.Serialize(result);
            if (written?.Length > MaxResultLength)
            {
                return $"the decision's result has {written.Length} characters, and at most {MaxResultLength} are recorded";
            }

            write(written);
            return null;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The application's converters and getters throw all kinds.
            return $"the decision's result or commit cannot be written: {cause.Message}";
        }
    }

    /// <param name="Step">The step's name.</param>
    /// <param name="WriteToAction">Puts the outcome into the response.</param>
    /// <param name="Outdated">Null unless the step has failed on states that did not hold together, or were not read.</param>
    /// <param name="Bug">Null unless it has thrown an exception that needs a fix.</param>
    private sealed record Outcome(string Step, Action WriteToAction, DecisionAttempt? Outdated = null, Exception? Bug = null)
    {
        /// <summary>Whether the step gets <see cref="Result"/> if the cluster applies its commit.</summary>
        public bool IsCommit { get; init; }

        public string? Result { get; init; }
    }
}
