using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// A step that waits until a stream's state meets a condition. Only the workflow's code knows the condition, so a worker looks at the
/// state in a turn: first in the turn that begins the step, and then whenever the inbox asks for it. The history gets only the step and
/// its outcome.
/// <code>
/// the look finds      and                                 then
/// the condition met                                       the step gets its result
/// it unmet            was asked for by the deadline       the step has timed out
/// it unmet            the stream has changed since        another look is due
/// it unmet            otherwise                           the stream is watched, and its next change makes a look due
/// </code>
/// So an open wait is always either watching, or has a look due.
/// </summary>
internal sealed class StateWaits(WorkflowStore workflows)
{
    /// <summary>The two results that the rules give a step. Any other comes from the worker.</summary>
    public const string TimedOut = "\"timed-out\"";

    /// <inheritdoc cref="TimedOut"/>
    public const string Withdrawn = "\"withdrawn\"";

    /// <summary>Bounds the time for which one entry holds up the others.</summary>
    private const int WakesPerEntry = 1000;

    public bool IsWaking => Events.Watches.HasWoken;

    private EventStore Events => workflows.Context.Get<EventStore>();

    /// <summary>Null unless the action begins a wait.</summary>
    public static AwaitedStream? StreamOf(WorkflowEvent action) => action is { Kind: WorkflowEventKind.ActivityScheduled, Name: { } name }
        && name.StartsWith(WorkflowNames.WaitPrefix, StringComparison.Ordinal) && action.Tag(WorkflowTags.Stream) is not "" and var key
            ? new(name[WorkflowNames.WaitPrefix.Length..].Split('/')[0], key)
            : null;

    public static bool IsLookDue(WorkflowEvent message) => message.Kind == WorkflowEventKind.LookDue;

    /// <summary>Opens the wait. Its first look follows in <see cref="Record"/>.</summary>
    /// <returns>Why the step fails instead; null if it does not.</returns>
    public WorkflowFailure? Begin(Instance instance, WorkflowEvent action, AwaitedStream stream)
    {
        if (Names.Check("topic", stream.Topic) is { } invalid)
        {
            return WorkflowFailure.OfAction(invalid.Message);
        }

        if (action.DeadlineUnixMs() is not { } deadlineUnixMs)
        {
            return WorkflowFailure.OfAction($"the tag {WorkflowTags.Deadline} must be a positive number of milliseconds since 1970");
        }

        var wait = new WorkItem(new(instance.Id, instance.ExecutionId, action.TaskId), WorkKind.Wait)
        {
            Stream = stream,
            Undoes = action.Tag(WorkflowTags.Undoes),
        };
        instance.HasWaits = true;
        if (deadlineUnixMs > 0)
        {
            workflows.Work.Delay(wait, deadlineUnixMs);
        }
        else
        {
            workflows.Work.AwaitStream(wait with { SinceUnixMs = workflows.NowUnixMs });
        }

        return null;
    }

    /// <summary>The number of an open wait that a turn was asked to look at, and has not; null if there is none.</summary>
    public int? FindSkipped(Instance instance, WorkItem turn, IReadOnlyList<WorkflowEvent> response)
    {
        if (!instance.HasWaits || instance.OpenTasks == 0)
        {
            return null;
        }

        var due = instance.Inbox.Peek(workflows.Store).Take(turn.Messages).Where(IsLookDue).Select(message => message.TaskId);
        var looked = response.Where(each => each.Kind == WorkflowEventKind.Looked).Select(look => look.TaskId);
        return due.Except(looked).Select(task => Find(instance, task)?.Key.TaskId).FirstOrDefault(task => task is not null);
    }

    /// <summary>Applies a turn's looks. Call it after the turn's actions, whose commits may change the streams.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="turn">The turn.</param>
    /// <param name="due">The requests for a look that the turn has read.</param>
    /// <param name="response">The worker's response.</param>
    public void Record(Instance instance, WorkItem turn, List<WorkflowEvent> due, TurnResponse response)
    {
        // A turn that began after a new wait's deadline has looked after it, too.
        var begun = response.Actions.FindAll(action => StreamOf(action) is not null);
        var requests = due.Concat(begun.Select(action => RequestOf(action.TaskId, isLast: IsOverdue(action, turn))))
            .ToLookup(request => request.TaskId);
        foreach (var look in response.Looks.DistinctBy(each => each.TaskId))
        {
            if (Find(instance, look.TaskId) is { } wait && (requests.Contains(look.TaskId) || look.Data == Withdrawn))
            {
                Apply(wait, look, isLast: requests[look.TaskId].Any(IsLast));
            }
        }

        HashSet<int> looked = [.. response.Looks.Select(look => look.TaskId)];
        AskAgain(instance, requests.Where(each => !looked.Contains(each.Key)).SelectMany(each => each));
    }

    /// <summary>Keeps the requests of a turn that has brought no look. If it has failed its instance, a rewind needs them.</summary>
    public void AskAgain(Instance instance, IEnumerable<WorkflowEvent> requests)
    {
        foreach (var request in requests.Where(each => Find(instance, each.TaskId) is not null))
        {
            workflows.Inboxes.Deliver(instance, request);
        }
    }

    public void PassDeadline(WorkItem wait)
    {
        workflows.Work.AwaitStream(wait);
        Ask(wait, isLast: true);
    }

    /// <summary>Makes a look due for waits whose streams have changed. Returns how many there were.</summary>
    public int ContinueWaking()
    {
        var woken = Events.Watches.TakeWoken(WakesPerEntry);
        woken.ForEach(key => Ask(workflows.Work.Find(WorkKey.Decode(key))!, isLast: false));
        return woken.Count;
    }

    private static bool IsOverdue(WorkflowEvent action, WorkItem turn) =>
        action.DeadlineUnixMs() is > 0 and var due && due <= turn.SinceUnixMs;

    private static bool IsLast(WorkflowEvent request) => request.DueUnixMs > 0;

    private WorkflowEvent RequestOf(int taskId, bool isLast) =>
        workflows.NewEvent(WorkflowEventKind.LookDue) with { TaskId = taskId, DueUnixMs = isLast ? workflows.NowUnixMs : 0 };

    private WorkItem? Find(Instance instance, int taskId) =>
        workflows.Work.Find(new WorkKey(instance.Id, instance.ExecutionId, taskId)) is { Kind: WorkKind.Wait } wait ? wait : null;

    private void Ask(WorkItem wait, bool isLast) =>
        workflows.Inboxes.Respond(wait.Key.Id, wait.Key.ExecutionId, RequestOf(wait.Key.TaskId, isLast));

    private void Apply(WorkItem wait, WorkflowEvent look, bool isLast)
    {
        var stream = wait.Stream!;
        if (look.Failure is { } failure)
        {
            workflows.Inboxes.Resolve(wait, Activities.Failed(failure));
        }
        else if (look.Data is not null || isLast)
        {
            workflows.Inboxes.Resolve(wait, new(WorkflowEventKind.ActivityCompleted) { Data = look.Data ?? TimedOut });
        }
        else if (HasChanged(stream, look))
        {
            Ask(wait, isLast: false);
        }
        else
        {
            Events.Watches.Remove(stream.Topic, stream.Key, stream.Round, wait.Key.Encode());
            var round = Events.Watches.Add(stream.Topic, stream.Key, wait.Key.Encode());
            workflows.Work.Update(wait with { Stream = stream with { Round = round } });
        }
    }

    private bool HasChanged(AwaitedStream stream, WorkflowEvent look) =>
        Events.TopicOf(stream.Topic).Keys.Mismatch([new KeyVersionCheck(stream.Key, look.SeenVersion() ?? 0)], result: "") is not null;
}
