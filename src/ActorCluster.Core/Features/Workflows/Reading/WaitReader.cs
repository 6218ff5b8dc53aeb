using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Finds what instances wait for, in their work items and histories, and counts what that costs.</summary>
internal sealed class WaitReader(IStoreReader rows, WaitDepth depth)
{
    private const int MaxUnreadEvents = 20;
    private const int BytesPerRow = 1 << 10;

    private readonly ItemWaits _items = new(rows, depth.HidesOthers);
    private readonly SlotDeadlocks _deadlocks = new(rows);

    /// <summary>The rows that have been read. A large one counts once for each KiB.</summary>
    public long Cost { get; private set; }

    /// <summary>The most serious first. An instance that has ended has only parked work, and its open failure.</summary>
    public List<Wait> Read(Instance instance)
    {
        List<Wait> waits =
            [.. _items.ParkedOf(instance.Id).Take(depth.Items).Select(item => _items.Of(item) with { TaskId = TaskOf(instance, item) })];
        Cost += waits.Count + 1;
        if (!instance.Status.IsEnded())
        {
            AddOpen(instance, waits);
        }
        else if (OpenFailures.Has(rows, instance))
        {
            var text = WaitText.Failure(rows.Payload(instance.Id, PayloadSlot.End)?.Failure);
            waits.Add(new(WaitKind.Failure, text) { Problem = WaitProblem.Failed, SinceUnixMs = instance.EndedUnixMs });
        }

        return [.. waits.OrderByDescending(wait => wait.Problem).ThenBy(wait => wait.Kind).ThenBy(OrderInKind)];
    }

    private static long OrderInKind(Wait wait) => wait.Kind == WaitKind.Timer ? wait.UntilUnixMs : wait.SinceUnixMs;

    private static int? TaskOf(Instance instance, WorkItem item) =>
        item.Kind == WorkKind.Activity && (item.IsRepeat || item.Key.ExecutionId == instance.ExecutionId) ? item.Key.TaskId : null;

    private void AddOpen(Instance instance, List<Wait> waits)
    {
        var firstChunk = Math.Max(0, instance.History.Chunks - depth.HistoryChunks);
        var steps = new OpenSteps(Counted(instance.History.Page(rows, firstChunk).Events));
        Cost += instance.History.Chunks - firstChunk;
        foreach (var row in rows.RowsWithPrefix(WorkflowTables.Work, WorkflowTables.KeyOf(instance.Id)).Take(depth.Items))
        {
            Cost++;
            if (WaitOf(instance, WorkItem.Decode(row.Key, row.Value), steps, isHistoryCut: firstChunk > 0) is { } wait)
            {
                waits.Add(wait);
            }
        }

        waits.AddRange(EntityWaits(instance, steps));
        if (instance.Status == WorkflowStatus.Suspended)
        {
            waits.Add(new(WaitKind.Resume, WaitText.Resume(UnreadEvents(instance))) { SinceUnixMs = instance.UpdatedUnixMs });
        }
        else if (waits.Count == 0 || (steps.UnansweredEvents.Count > 0 && instance.Inbox.Count == 0))
        {
            var text = WaitText.Event(steps, isOnlyWait: waits.Count == 0);
            waits.Add(new(WaitKind.Event, text) { SinceUnixMs = instance.UpdatedUnixMs });
        }
    }

    /// <summary>Returns null for an item that the instance does not wait for, and for a parked one, which has its own index.</summary>
    private Wait? WaitOf(Instance instance, WorkItem item, OpenSteps steps, bool isHistoryCut)
    {
        var isOwn = item.Kind == WorkKind.Turn || item.Key.ExecutionId == instance.ExecutionId;
        if (item.State is WorkState.Parked or WorkState.GivenUp || !(isOwn || item.IsRepeat))
        {
            return null;
        }

        var failures = isOwn ? steps.FailuresBefore(item.Key.TaskId) : null;
        switch (item.Kind)
        {
            case WorkKind.Turn:
                return TurnWait(instance, item);
            case WorkKind.Timer when failures is not null:
                var isOfActivity = failures.Action.Kind == WorkflowEventKind.ActivityScheduled;
                return new(WaitKind.Retry, WaitText.Retry(failures, isHistoryCut))
                {
                    Problem = ProblemOf(failures),
                    TaskId = isOfActivity ? item.Key.TaskId : null,
                    Activity = isOfActivity ? failures.Action.Name : null,
                    SinceUnixMs = item.SinceUnixMs,
                    UntilUnixMs = item.Number,
                };
            case WorkKind.Timer:
                return new(WaitKind.Timer, WaitText.Timer) { SinceUnixMs = item.SinceUnixMs, UntilUnixMs = item.Number };
            case WorkKind.Wait:
                return new(WaitKind.State, WaitText.State(item.Stream!))
                {
                    Stream = item.Stream,
                    SinceUnixMs = item.SinceUnixMs,
                    UntilUnixMs = item.Number,
                };
            case WorkKind.Child:
                var action = steps.ActionOf(item.Key.TaskId);
                var isDeadlock = _deadlocks.Blocks(instance, item.Name);
                return new(WaitKind.Child, WaitText.Child(item.Name, action?.Name, failures) + (isDeadlock ? WaitText.Deadlock : ""))
                {
                    Problem = isDeadlock ? WaitProblem.Deadlock : ProblemOf(failures),
                    Target = item.Name,
                    SinceUnixMs = action?.AtUnixMs ?? 0,
                };
            default:
                return _items.Of(item, failures) with { TaskId = TaskOf(instance, item) };
        }

        static WaitProblem? ProblemOf(FailedAttempts? failures) =>
            failures is { Count: >= ItemWaits.FailuresOfProblem } or { IsRefusedCommit: true } ? WaitProblem.Retrying : null;
    }

    private Wait TurnWait(Instance instance, WorkItem turn)
    {
        if (turn.State == WorkState.Delayed && !instance.HasHadTurn && turn.Number == instance.StartAtUnixMs)
        {
            return new(WaitKind.Timer, WaitText.StartTime) { SinceUnixMs = instance.CreatedUnixMs, UntilUnixMs = turn.Number };
        }

        var wait = _items.Of(turn);
        return wait with { Text = wait.Text + WaitText.Unread(UnreadEvents(instance)) };
    }

    private IEnumerable<Wait> EntityWaits(Instance instance, OpenSteps steps)
    {
        // Locks are taken in the order of their IDs, so the instance waits at the first that it lacks.
        Cost += instance.Locks.Count;
        if (instance.Locks.Order(StringComparer.Ordinal).FirstOrDefault(each => _items.HolderOf(each) != instance.Id) is { } entity)
        {
            yield return _items.OfCaller(instance, entity, call: null) with { SinceUnixMs = steps.LockRequest?.AtUnixMs ?? 0 };
        }

        foreach (var call in steps.EntityCalls.Take(depth.Items))
        {
            Cost += 2;
            yield return _items.OfCaller(instance, call.Target!, call);
        }
    }

    private List<WorkflowEvent> UnreadEvents(Instance instance) =>
        [.. Counted(instance.Inbox.Peek(rows).Take(MaxUnreadEvents)).Where(each => each.Kind == WorkflowEventKind.EventRaised)];

    private IEnumerable<WorkflowEvent> Counted(IEnumerable<WorkflowEvent> events)
    {
        var bytes = 0L;
        foreach (var item in events)
        {
            bytes += 32 + (item.Data?.Length ?? 0) + (item.Failure?.StackTrace?.Length ?? 0);
            yield return item;
        }

        Cost += bytes / BytesPerRow;
    }
}
