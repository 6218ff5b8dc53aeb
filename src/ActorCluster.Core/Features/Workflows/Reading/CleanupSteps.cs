using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>What a cancel has interrupted, and the steps that the instance has taken since, according to its history.</summary>
internal sealed class CleanupSteps
{
    private const int MaxInterruptedShown = 10;
    private const int MaxStepsShown = 50;

    private readonly IStoreReader _rows;
    private readonly Instance _instance;
    private readonly List<Step> _interrupted = [];
    private readonly List<string> _refused = [];
    private readonly List<Step> _taken = [];

    /// <summary>The steps that have succeeded before the cancel's notice, in the order of their calls.</summary>
    private readonly List<Step> _done = [];

    public CleanupSteps(IStoreReader rows, Instance instance)
    {
        _rows = rows;
        _instance = instance;
        var history = instance.History.Page(rows).Events;
        var cancel = history.FindIndex(each => each is { Kind: Kind.EventRaised, Name: WorkflowNames.Canceling or WorkflowNames.Cancel });
        var before = cancel < 0 ? history : history[..cancel];
        HashSet<string> endedBefore = [.. before.Where(IsResult).Select(IdOf)];
        var retries = new OpenSteps(before);
        var results = history.Where(IsResult).ToLookup(IdOf);
        Dictionary<(string?, string?, string?), Step> failed = [];
        foreach (var action in history.Where(each => each.IsAction && Rules.StateWaits.StreamOf(each) is null))
        {
            var step = new Step(action, results[IdOf(action)].LastOrDefault());
            var isLater = instance.Cancel >= CancelStage.Interrupted && action.TaskId >= instance.FirstTaskAfterCancel;
            var wasOpen = !isLater && !endedBefore.Contains(IdOf(action));
            IsMarked |= action is { Kind: Kind.EventSent, Name: WorkflowNames.Cleanup };
            if (action.Kind == Kind.EventSent && WorkflowNames.IsRefusal(action.Name))
            {
                _refused.Add(action.Name![WorkflowNames.RefusedPrefix.Length..]);
            }
            else if (HasEffect(action) && (isLater || (step.IsCompensation && wasOpen)))
            {
                Take(step, failed);
            }
            else if ((step.IsCanceled && action.Name != WorkflowNames.Stuck)
                || (wasOpen && (action.Kind is Kind.ChildStarted or Kind.EntityCalled || step.IsDoneActivity)))
            {
                _interrupted.Add(step);
            }
            else if (wasOpen && action.Kind == Kind.TimerCreated && retries.FailuresBefore(action.TaskId) is { } attempts
                && new Step(attempts.Action, Result: null) is { IsCompensation: false } paused)
            {
                _interrupted.Add(paused);
            }
            else if (cancel >= 0 && HasEffect(action) && step is { IsCompensation: false, Result: { } result } && IsSuccess(result))
            {
                _done.Add(step);
            }
        }

        _taken.RemoveAll(step => step.IsRetried);
    }

    /// <summary>Whether the worker has sent <see cref="WorkflowNames.Cleanup"/>.</summary>
    public bool IsMarked { get; }

    /// <summary>The names of the steps that the worker has refused.</summary>
    public IReadOnlyList<string> Refused => _refused;

    public bool HasTakenAny => _taken.Count > 0;

    /// <summary>Describes a step whose last attempt has failed. A failed compensation has been before an operator already.</summary>
    public string? FirstFailure => _taken
        .Where(step => step is { Result.Failure: not null, IsCanceled: false } and ({ IsCompensation: false } or { IsMarkedCleanup: true }))
        .Select(Text).FirstOrDefault();

    /// <summary>Whether any step was taken, other than the activities that compensate this scope.</summary>
    public bool ExistBeyond(string scope) => _taken.Exists(step =>
        step.Action is not { Kind: Kind.ActivityScheduled, Name: not WorkflowNames.Commit }
        || !WorkflowTags.IsWithin(scope, step.Action.Tag(WorkflowTags.Undoes)));

    /// <summary>Names the interrupted work that has succeeded, also in children. An entity's call cannot be withdrawn.</summary>
    public List<string> CompletedDuringCancel()
    {
        var late = LateResults.Of(_rows, _instance);
        var own = _interrupted.Where(step => step.HasCompleted(late) || step is { Action.Kind: Kind.EntityCalled, Result: null });
        return [.. own.Select(step => NameOf(step.Action)), .. late.Values.Where(text => text != "").Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Names the work that has succeeded before the cancel, but whose result the code could no longer use: it was still unread, or a commit
    /// is interrupted and no other has succeeded since.
    /// </summary>
    public List<string> Unrecorded()
    {
        var late = LateResults.Of(_rows, _instance);
        var lastCommit = _done.FindLastIndex(step => step.IsCommit);
        var losesCommit = _interrupted.Exists(step => step.IsCommit);
        var lost = _done.Where((step, index) =>
            !step.IsCommit && ((losesCommit && index > lastCommit) || late.ContainsKey(LateResults.KeyOfUnread(step.Result!))));
        return [.. lost.Select(step => NameOf(step.Action))];
    }

    public static bool IsSuccess(WorkflowEvent item) => item.Kind is Kind.ActivityCompleted or Kind.ChildCompleted or Kind.EntityCompleted;

    /// <summary>One sentence for each step.</summary>
    public List<string> Describe()
    {
        var late = LateResults.Of(_rows, _instance);
        List<string> lines =
        [
            .. Shown([.. _interrupted.OrderByDescending(HasCompleted)], MaxInterruptedShown, TextOfInterrupted),
            .. _refused.Take(MaxInterruptedShown).Select(name => $"'{name}' was refused, and did not run"),
            .. Shown(_taken, MaxStepsShown, Text),
        ];
        return _taken.Count > 0 ? lines : [.. lines, _instance.Status.IsEnded() ? "no cleanup ran" : "no cleanup has run yet"];

        bool HasCompleted(Step step) => step.HasCompleted(late);

        string TextOfInterrupted(Step step) => $"{NameOf(step.Action)} was interrupted{(HasCompleted(step) ? ", but completed" : "")}";
    }

    private static IEnumerable<string> Shown(List<Step> steps, int most, Func<Step, string> textOf) =>
        steps.Take(most).Select(textOf).Concat(steps.Count > most ? [$"and {steps.Count - most} more"] : []);

    private static bool IsResult(WorkflowEvent item) => item.Kind is Kind.ActivityCompleted or Kind.ActivityFailed
        or Kind.ChildCompleted or Kind.ChildFailed or Kind.EntityCompleted or Kind.EntityFailed or Kind.TimerFired;

    private static string IdOf(WorkflowEvent item) => item.RequestId ?? $"{item.TaskId}";

    private static bool HasEffect(WorkflowEvent action) => action switch
    {
        { Kind: Kind.ActivityScheduled } => action.Name != WorkflowNames.Stuck,
        { Kind: Kind.EventSent } => action.Name
            is not (WorkflowNames.Canceling or WorkflowNames.Cleanup or WorkflowNames.Compensating or WorkflowNames.Compensated),
        _ => action.Kind is Kind.ChildStarted or Kind.EntityCalled or Kind.EntitySignaled,
    };

    private static string NameOf(WorkflowEvent action) => action switch
    {
        { Kind: Kind.ActivityScheduled, Name: WorkflowNames.Commit } => CommitNameOf(action) is { } name ? $"commit '{name}'" : "a commit",
        { Kind: Kind.ActivityScheduled } => $"activity '{action.Name}'",
        { Kind: Kind.ChildStarted } => $"child workflow '{action.Name}'",
        { Kind: Kind.EventSent } => $"event '{action.Name}'",
        _ => $"operation '{action.Name}' of entity '{action.Target}'",
    };

    private static string? CommitNameOf(WorkflowEvent action) => action.Tags?.GetValueOrDefault(WorkflowTags.CommitName);

    private static string Text(Step step) => NameOf(step.Action) + step switch
    {
        { Action.Kind: Kind.EventSent or Kind.EntitySignaled } => " was sent",
        { Result: null } => " was called, and its result was not read",
        { Result.Failure: { } failure } => $" failed with {WaitText.Error(failure)}",
        _ => " completed",
    };

    /// <summary>A call with the name and input of a failed one is its retry. A named commit's input may differ.</summary>
    private void Take(Step step, Dictionary<(string?, string?, string?), Step> failed)
    {
        var action = step.Action;
        var input = CommitNameOf(action) ?? action.Data;
        var call = (action.Name, action.Kind == Kind.EntityCalled ? action.Target : null, input);
        if (failed.Remove(call, out var earlier))
        {
            earlier.IsRetried = true;
        }

        if (step.Result?.Failure is not null)
        {
            failed[call] = step;
        }

        _taken.Add(step);
    }

    private sealed record Step(WorkflowEvent Action, WorkflowEvent? Result)
    {
        public bool IsRetried { get; set; }

        public bool IsCompensation => Action.Tag(WorkflowTags.Undoes) != "";

        public bool IsCommit => Action is { Kind: Kind.ActivityScheduled, Name: WorkflowNames.Commit };

        public bool IsMarkedCleanup => Action.Tag(WorkflowTags.Undoes) == WorkflowTags.Cleanup;

        public bool IsCanceled => Result?.Failure?.Type == WorkflowFailure.CanceledType;

        public bool IsDoneActivity => Action.Name != WorkflowNames.Stuck && Result?.Kind == Kind.ActivityCompleted;

        public bool HasCompleted(IReadOnlyDictionary<string, string> late) =>
            Result is { Failure: null } || late.ContainsKey(LateResults.KeyOfTask(Action.TaskId));
    }
}
