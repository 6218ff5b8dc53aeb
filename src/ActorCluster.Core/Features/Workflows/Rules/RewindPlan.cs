using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// The tasks that a rewind removes from a history. No recorded action can depend on a failure after the last action, so those always go.
/// An earlier failure goes if the code has not visibly reacted to it. Only a replay can prove that, so such a plan is tentative.
/// <code>
/// schedule 0, fail 0, timer 1, fired 1, schedule 2, fail 2, end   →   schedule 0, fail 0, timer 1, fired 1
/// schedule 0, schedule 1, fail 0, done 1, schedule 2, done 2, end →   schedule 1, done 1, schedule 2, done 2    (tentative)
/// </code>
/// A retry policy of the .NET SDK sets a timer without a delay after its last attempt. That timer is no reaction, and goes with its
/// failure. The replay then numbers the later actions without it.
/// </summary>
internal sealed class RewindPlan
{
    private readonly List<WorkflowEvent> _failures;
    private readonly WorkflowFailure? _ofInstance;
    private readonly bool _wasCompensated;

    /// <summary>The numbers of the removed timers that kept actions follow, in order.</summary>
    private readonly List<int> _gaps = [];

    /// <param name="history">The history of a failed instance.</param>
    /// <param name="unread">Its inbox.</param>
    /// <param name="reach">Which failures before the last action to remove.</param>
    /// <param name="canRenumber">False while activities or children are open, which would report under their old numbers.</param>
    /// <param name="keepsUndone">Whether steps that were compensated stay in the history.</param>
    public RewindPlan(List<WorkflowEvent> history, List<WorkflowEvent> unread, RewindReach reach, bool canRenumber, bool keepsUndone = true)
    {
        var undone = UndoneSteps(keepsUndone ? history : []);
        var turns = PastTurn.Split(history);
        var lastAction = turns.SelectMany(turn => turn.Actions).LastOrDefault();
        var tail = history.Skip(history.FindLastIndex(each => ReferenceEquals(each, lastAction)) + 1);
        Removed = [.. tail.Concat(unread).Where(each => IsFailure(each) || each.IsAction).Select(each => each.TaskId)];
        Removed.ExceptWith(undone);
        _failures = [.. history.Concat(unread).Where(IsFailure)];
        _ofInstance = history.LastOrDefault(each => each.Kind == WorkflowEventKind.Ended)?.Failure;
        _wasCompensated = lastAction is not null && (IsCompensation(lastAction) || undone.Contains(lastAction.TaskId));
        foreach (var (failure, timer) in Unhandled(history, reach == RewindReach.None ? [] : turns))
        {
            var leavesGap = timer is not null && timer.TaskId < lastAction?.TaskId;
            var isInReach = !undone.Contains(failure.TaskId) && (reach == RewindReach.Unhandled || IsQuoted(failure));
            if (isInReach && (canRenumber || !leavesGap) && Removed.Add(failure.TaskId))
            {
                Reach = reach;
                Removed.UnionWith(timer is null ? [] : [timer.TaskId]);
                _gaps.AddRange(leavesGap ? [timer!.TaskId] : []);
            }
        }

        _gaps.Sort();
        HashSet<int> neverStarted = [.. _failures.Where(IsRefusedStart).Select(each => each.TaskId)];
        Children = history.FindAll(
            each => each.Kind == WorkflowEventKind.ChildStarted && Removed.Contains(each.TaskId) && !neverStarted.Contains(each.TaskId));
    }

    public HashSet<int> Removed { get; }

    /// <summary>The actions of the children that have run, and whose failures the plan removes.</summary>
    public List<WorkflowEvent> Children { get; }

    /// <summary>Whether no step would run again, although one has failed or a rewind was tried before.</summary>
    public bool NeedsNewCode => Removed.Count == 0 && (_failures.Count > 0 || _ofInstance?.Type == WorkflowFailure.RewindRefusedType);

    /// <summary><see cref="RewindReach.None"/> unless the plan is tentative.</summary>
    public RewindReach Reach { get; }

    /// <summary>Why the plan would not repeat what has made the instance fail; null if it would.</summary>
    public string? Obstacle
    {
        get
        {
            var repeated = _failures.FindAll(each => Removed.Contains(each.TaskId));
            if (_wasCompensated && repeated.Count == 0)
            {
                return "has run its compensations, which a rewind cannot take back: restart it instead";
            }

            return _failures.FindLast(IsQuoted) is { } cause && !repeated.Exists(IsQuoted)
                ? $"has taken further actions because task {cause.TaskId} failed, so a rewind cannot repeat that task: restart it instead"
                : null;
        }
    }

    public static RewindPlan Of(IStoreReader store, Instance instance, RewindReach reach = RewindReach.Unhandled) =>
        new(instance.History.Page(store).Events, [.. instance.Inbox.Peek(store)], reach, canRenumber: instance.OpenTasks == 0);

    /// <summary>The number that the replay gives a kept action.</summary>
    public int NumberOf(int task) => task < 0 ? task : task - (_gaps.BinarySearch(task) is var place && place < 0 ? ~place : place);

    private static bool IsFailure(WorkflowEvent item) => item.Kind is WorkflowEventKind.ActivityFailed or WorkflowEventKind.ChildFailed;

    private static bool IsRefusedStart(WorkflowEvent failed) =>
        failed.Failure?.Type is WorkflowFailure.TakenIdType or WorkflowFailure.OversizedChildType;

    private static bool IsCompensation(WorkflowEvent action) => action.Tag(WorkflowTags.Undoes) != "";

    /// <summary>The steps of compensated scopes. If one ran again, no compensation would follow it.</summary>
    private static HashSet<int> UndoneSteps(List<WorkflowEvent> history)
    {
        var scopes = history.Where(IsCompensation).Select(each => each.Tag(WorkflowTags.Undoes)).Distinct().ToList();
        return [.. history.Where(each => each.Kind == WorkflowEventKind.ActivityScheduled && IsUndone(each)).Select(each => each.TaskId)];

        bool IsUndone(WorkflowEvent step) => step.Tag(WorkflowTags.TooLate) != ""
            || (step.Tag(WorkflowTags.Scope) is not "" and var own && scopes.Exists(scope => WorkflowTags.IsWithin(own, scope)));
    }

    /// <summary>The failures without a visible reaction, each with its timer without a delay.</summary>
    private static IEnumerable<(WorkflowEvent Failure, WorkflowEvent? Timer)> Unhandled(List<WorkflowEvent> history, List<PastTurn> turns)
    {
        // A later action with the same name and input is a retry.
        var calls = history.Where(each => each.Kind is WorkflowEventKind.ActivityScheduled or WorkflowEventKind.ChildStarted);
        HashSet<int> retried = [.. calls.GroupBy(each => (each.Name, each.Data)).SelectMany(same => same.SkipLast(1)).Select(NumberIn)];
        var readers = turns.SelectMany(turn => turn.Read.Select(each => (each.TaskId, Turn: turn))).ToLookup(pair => pair.TaskId);
        foreach (var turn in turns)
        {
            var failures = turn.Read.FindAll(IsFailure);
            var final = failures.Count == turn.InstantTimers.Count ? failures : failures.FindAll(each => !retried.Contains(each.TaskId));
            var timers = final.Zip(turn.InstantTimers).ToLookup(pair => pair.First.TaskId, pair => pair.Second);
            foreach (var failure in failures)
            {
                var timer = timers[failure.TaskId].FirstOrDefault();
                var reaction = timer is null ? turn : readers[timer.TaskId].FirstOrDefault().Turn;
                var isRetried = timer is null && retried.Contains(failure.TaskId);
                var isHandled = reaction is { Actions.Count: > 0 }
                    && (isRetried || reaction.Read.Count == 1 || reaction.Actions.Exists(IsCompensation));
                if (!isHandled)
                {
                    yield return (failure, timer);
                }
            }
        }

        static int NumberIn(WorkflowEvent action) => action.TaskId;
    }

    /// <summary>Whether the instance's failure, or one of its inner ones, has the message of this failure.</summary>
    private bool IsQuoted(WorkflowEvent failed) => failed.Failure is { Message: { Length: > 0 } message } && _ofInstance is { } own
        && (own.Message.Contains(message, StringComparison.Ordinal) || own.Details.Span.IndexOf(Encoding.UTF8.GetBytes(message)) >= 0);

    /// <summary>The events that one turn has read, its timers without a delay, and its other actions.</summary>
    private sealed record PastTurn(long AtUnixMs)
    {
        public List<WorkflowEvent> Read { get; } = [];

        public List<WorkflowEvent> InstantTimers { get; } = [];

        public List<WorkflowEvent> Actions { get; } = [];

        public static List<PastTurn> Split(List<WorkflowEvent> history)
        {
            List<PastTurn> turns = [new(0)];
            foreach (var item in history)
            {
                var turn = turns[^1];
                switch (item.Kind)
                {
                    case WorkflowEventKind.TurnStarted:
                        turns.Add(new(item.AtUnixMs));
                        break;
                    case WorkflowEventKind.TimerCreated when item.DueUnixMs <= turn.AtUnixMs:
                        turn.InstantTimers.Add(item);
                        break;
                    case WorkflowEventKind.Suspended or WorkflowEventKind.Resumed or WorkflowEventKind.Rewound or WorkflowEventKind.Ended:
                        break;
                    default:
                        (item.IsAction ? turn.Actions : turn.Read).Add(item);
                        break;
                }
            }

            return turns;
        }
    }
}
