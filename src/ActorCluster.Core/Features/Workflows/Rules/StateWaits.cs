using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// A step that waits until a stream's state meets a condition. Only the workflow's code knows the condition, so a worker looks at the
/// stream in a turn: first in the turn that begins the step, and then whenever the inbox asks for it. Each request names the last version
/// that was tested, so the worker tests every state since. The history gets only the step and its outcome.
/// <code>
/// the look finds      and                                 then
/// the condition met   the stream was erased since         another look is due
/// it met              otherwise                           the step gets its result
/// it unmet            was asked for by the deadline       the step has timed out
/// it unmet            the stream has changed since        another look is due
/// it unmet            otherwise                           the stream is watched, and its next change makes a look due
/// </code>
/// So an open wait is always watching, has a look due, or awaits one of the <see cref="SharedLooks"/>.
/// </summary>
internal sealed class StateWaits(WorkflowStore workflows)
{
    /// <summary>The two results that the rules give a step. Any other comes from the worker.</summary>
    public const string TimedOut = "\"timed-out\"";

    /// <inheritdoc cref="TimedOut"/>
    public const string Withdrawn = "\"withdrawn\"";

    /// <summary>Bounds the time for which one entry holds up the others.</summary>
    private const int WakesPerEntry = 1000;

    /// <summary>A shared look delays a wait that is met by one turn, so a few waits look by themselves.</summary>
    private const int SharedFromWaits = 4;

    public long DueUnixMs => Events.Watches.HasWoken ? 0 : Shared.DueUnixMs;

    private SharedLooks Shared => field ??= new(workflows);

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
        HashSet<int> firsts = [.. begun.Select(action => action.TaskId)];
        var requests = due.Concat(begun.Select(action => RequestOf(action.TaskId, isLast: IsOverdue(action, turn))))
            .ToLookup(request => request.TaskId);
        foreach (var look in response.Looks.DistinctBy(each => each.TaskId))
        {
            if (Find(instance, look.TaskId) is { } wait && (requests.Contains(look.TaskId) || look.Data == Withdrawn))
            {
                var isFirst = firsts.Contains(look.TaskId);
                Apply(isFirst ? WithTicket(wait, instance, look) : wait, look, isLast: requests[look.TaskId].Any(IsLast));
            }
        }

        foreach (var request in due.Where(each => each.Tags is not null))
        {
            ApplyToOthers(Shared.Take(request), response.Looks.Find(look => look.TaskId == request.TaskId));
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

    /// <summary>Makes a look due for waits whose streams have changed, or whose shared look is late. Returns how many there were.</summary>
    public int ContinueWaking()
    {
        var woken = Events.Watches.TakeWoken(WakesPerEntry).ConvertAll(key => workflows.Work.Find(WorkKey.Decode(key))!);
        var groups = woken.GroupBy(wait => wait.Stream is { Ticket: > 0 } stream ? (stream.Topic, stream.Key, wait.Name) : default);
        foreach (var alike in groups)
        {
            AskTogether([.. alike]);
        }

        var overdue = Shared.TakeOverdue(workflows.NowUnixMs, WakesPerEntry - woken.Count);
        overdue.ForEach(wait => Ask(wait, isLast: false));
        return woken.Count + overdue.Count;
    }

    /// <summary>The timeouts of shared looks are lost when the clock is set back.</summary>
    public void EndSharedLooks() => Shared.TakeOverdue(long.MaxValue - 1, int.MaxValue).ForEach(wait => Ask(wait, isLast: false));

    private static bool IsOverdue(WorkflowEvent action, WorkItem turn) =>
        action.DeadlineUnixMs() is > 0 and var due && due <= turn.SinceUnixMs;

    private static bool IsLast(WorkflowEvent request) => request.DueUnixMs > 0;

    private WorkflowEvent RequestOf(int taskId, bool isLast) =>
        workflows.NewEvent(WorkflowEventKind.LookDue) with { TaskId = taskId, DueUnixMs = isLast ? workflows.NowUnixMs : 0 };

    private WorkItem? Find(Instance instance, int taskId) =>
        workflows.Work.Find(new WorkKey(instance.Id, instance.ExecutionId, taskId)) is { Kind: WorkKind.Wait } wait ? wait : null;

    /// <summary>A request's data has the ticket and the seen version of its own wait, and then those of the others.</summary>
    private void Ask(WorkItem wait, bool isLast, List<WorkItem>? others = null)
    {
        var request = RequestOf(wait.Key.TaskId, isLast);
        if (wait.Stream!.Ticket > 0)
        {
            var streams = (others ?? []).Prepend(wait).Select(each => $"{each.Stream!.Ticket}:{each.Stream.Seen}");
            request = request with { Data = string.Join(' ', streams), Tags = others is null ? null : Shared.Add(others) };
        }

        workflows.Inboxes.Respond(wait.Key.Id, wait.Key.ExecutionId, request);
    }

    /// <param name="waits">Those with tickets must be of one stream and one workflow.</param>
    private void AskTogether(List<WorkItem> waits)
    {
        if (waits.Count >= SharedFromWaits && waits[0].Stream!.Ticket > 0 && waits.Find(CanLookAtOnce) is { } first)
        {
            Ask(first, isLast: false, others: waits.FindAll(wait => !ReferenceEquals(wait, first)));
        }
        else
        {
            waits.ForEach(wait => Ask(wait, isLast: false));
        }
    }

    private bool CanLookAtOnce(WorkItem wait) => workflows.Work.Find(WorkKey.TurnOf(wait.Key.Id)) is null
        && workflows.Instances.Find(wait.Key.Id) is { Status: WorkflowStatus.Running };

    /// <summary>Until the look counts, the state that it has found is the first to test.</summary>
    private WorkItem WithTicket(WorkItem wait, Instance instance, WorkflowEvent look)
    {
        if (workflows.Context.Earlier.TestsOnlyCurrentStates || look.NumberIn(WorkflowTags.Ticket) is not (> 0 and var ticket))
        {
            return wait;
        }

        var seen = Math.Max(0, (look.SeenVersion() ?? 0) - 1);
        return wait with { Name = instance.Name, Stream = wait.Stream! with { Ticket = ticket, Seen = seen } };
    }

    private void Apply(WorkItem wait, WorkflowEvent look, bool isLast)
    {
        var stream = wait.Stream!;
        var seen = look.SeenVersion() ?? 0;
        if ((look.Failure is not null || look.Data is not null) && IsErasedSince(stream, seen))
        {
            workflows.Work.Update(wait);
            Ask(wait, isLast);
        }
        else if (look.Failure is { } failure)
        {
            workflows.Inboxes.Resolve(wait, Activities.Failed(failure));
        }
        else if (look.Data is not null || isLast)
        {
            workflows.Inboxes.Resolve(wait, new(WorkflowEventKind.ActivityCompleted) { Data = look.Data ?? TimedOut });
        }
        else if (stream.Ticket == 0 && HasChanged(stream, seen))
        {
            Ask(wait, isLast: false);
        }
        else
        {
            Events.Watches.Remove(stream.Topic, stream.Key, stream.Round, wait.Key.Encode());
            Watch([wait], seen);
        }
    }

    /// <summary>Another worker may hold the conditions that this one lacks. Only a look that has helped is tried again.</summary>
    private void ApplyToOthers(List<WorkItem?> others, WorkflowEvent? look)
    {
        var report = look?.Tag(WorkflowTags.Unmet) ?? "";
        var byOutcome = others.Index().Where(each => each.Item is not null)
            .ToLookup(each => each.Index < report.Length && report[each.Index] == '1', each => each.Item!);
        List<WorkItem> unmet = [.. byOutcome[true]];
        List<WorkItem> rest = [.. byOutcome[false]];
        if (unmet.Count == 0)
        {
            rest.ForEach(wait => Ask(wait, isLast: false));
            return;
        }

        Watch(unmet, look!.SeenVersion() ?? 0);
        AskTogether(rest);
    }

    /// <summary>Waits that are behind their stream already are woken like any others, so that they share their next look.</summary>
    private void Watch(List<WorkItem> waits, long seen)
    {
        foreach (var wait in waits)
        {
            var round = Events.Watches.Add(wait.Stream!.Topic, wait.Stream.Key, wait.Key.Encode());
            workflows.Work.Update(wait with { Stream = wait.Stream with { Round = round, Seen = seen } });
        }

        if (waits[0].Stream is { Ticket: > 0 } stream && HasChanged(stream, seen))
        {
            Events.Watches.NoteChange(stream.Topic, stream.Key);
        }
    }

    /// <summary>A topic that has got its first event without an index has no versions. The next look reports that.</summary>
    private bool HasChanged(AwaitedStream stream, long seen)
    {
        var keys = Events.TopicOf(stream.Topic).Keys;
        return keys.Mismatch([new KeyVersionCheck(stream.Key, seen)], result: "") is not null
            || (!workflows.Context.Earlier.MissesFirstEvents && keys.Check() is not null);
    }

    /// <summary>A result or a refusal may quote the state, which must not outlive its forgetting.</summary>
    private bool IsErasedSince(AwaitedStream stream, long seen)
    {
        var keys = Events.TopicOf(stream.Topic).Keys;
        return !workflows.Context.Earlier.TestsOnlyCurrentStates && seen > 0
            && keys.OffsetOf(stream.Key, seen) == 0 && keys.VersionOf(stream.Key) != seen;
    }
}
