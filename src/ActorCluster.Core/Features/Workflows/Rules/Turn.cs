using System.Text;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Records one turn of an instance: the events that its worker has read, and the actions that the code has asked for.</summary>
internal class Turn(WorkflowStore workflows, Instance instance)
{
    private InsertedCommits Commits => new(workflows, instance);

    public static WorkflowEvent StartOf(WorkItem lease) => new(WorkflowEventKind.TurnStarted) { AtUnixMs = lease.SinceUnixMs };

    /// <param name="lease">The turn.</param>
    /// <param name="response">The worker's response.</param>
    /// <param name="refusal">Why the response is not accepted, if that is known already.</param>
    /// <param name="following">See <see cref="FollowingTurn"/>.</param>
    public void Record(
        WorkItem lease, IReadOnlyList<WorkflowEvent> response, WorkflowFailure? refusal, IReadOnlyList<WorkflowEvent>? following = null)
    {
        if (lease is { IsFlagged: true, Messages: 0 } && refusal is null
            && new TurnResponse(response, 0) is { Actions: [], Looks: [], End: null })
        {
            // This worker reports the stall again unless it has the fix. The history needs no turn for either.
            workflows.Work.Remove(lease);
            workflows.Inboxes.Wake(instance);
        }
        else if (FitsHistory(lease, response) && (instance.LastCommitHash == 0 || Commits.Accepts(lease, response))
            && (refusal is not null || HasDueLooks(lease, response)))
        {
            RecordFitting(lease, instance.Inbox.Take(workflows.Store, lease.Messages), response, refusal, following);
        }
    }

    /// <summary>Records a response that fits the history. An <see cref="EarlyTurn"/> passes an item that was never leased.</summary>
    public void RecordFitting(
        WorkItem lease, List<WorkflowEvent> messages, IReadOnlyList<WorkflowEvent> response, WorkflowFailure? refusal,
        IReadOnlyList<WorkflowEvent>? following = null)
    {
        var (store, now) = (workflows.Store, workflows.NowUnixMs);
        var worker = workflows.Work.FindWorker(lease.Worker)!.Worker;
        var limits = worker.Limits;
        var parts = new TurnResponse(response, now);
        var end = parts.End;
        var actions = parts.Actions;
        var dueLooks = messages.FindAll(StateWaits.IsLookDue);
        messages.RemoveAll(StateWaits.IsLookDue);

        // A turn that has only looked at states leaves no trace in the history.
        var onlyLooks = dueLooks.Count > 0 && messages.Count == 0 && actions.Count == 0 && end is null;
        List<WorkflowEvent> read = onlyLooks ? [] : [StartOf(lease), .. messages.ConvertAll(RetryDecisions.RemoveFrom)];
        (instance.Status, instance.HasHadTurn, instance.UpdatedUnixMs) = (WorkflowStatus.Running, true, now);
        instance.TakesCurrentVersion = false;
        instance.Defaults = instance.DefaultsOn(worker, workflows.Instances.Find);
        if ((refusal ?? Check(actions, end) ?? (end is null ? CheckSize([.. read, .. actions], limits) : null)) is { } failure)
        {
            instance.History.Append(store, read);
            workflows.Lifecycle.Fail(instance, failure);
            workflows.StateWaits.AskAgain(instance, dueLooks);
            return;
        }

        RaiseNextTask(actions);
        InsertedCommits.NoteActions(instance, lease, actions);
        var state = new TurnState(new(workflows.Context), RetryDecisions.Match(messages, actions, instance, store));

        // The lease stays until the actions are done, so that their results schedule no turn.
        instance.History.Append(store, [.. read, .. actions.ConvertAll(ForHistory)]);
        var output = OutputAfterCommit(parts);
        instance.TraceSpan = parts.TraceSpan ?? instance.TraceSpan;
        if (output is null)
        {
            NoteCustomStatus(parts);
        }

        foreach (var action in actions)
        {
            Perform(action, state, parts);
        }

        if (instance.HasWaits)
        {
            workflows.StateWaits.Record(instance, lease, dueLooks, parts);
        }

        end ??= output is null ? null : EndAfterCommit(lease, parts, output);
        if (lease.State == WorkState.Leased)
        {
            workflows.Work.Remove(lease);
        }

        if (end is null && following is not null && new FollowingTurn(workflows, instance).TryRecord(lease, actions, following))
        {
            return;
        }

        var failsAgain = end?.Status == WorkflowStatus.Failed && actions is [] && messages is [{ Kind: WorkflowEventKind.Rewound }];
        Conclude(failsAgain ? workflows.NewRewind().EndWithoutProgress(end!) : end, parts, worker);
    }

    /// <summary>Checks the names and IDs in an action of a workflow or an entity.</summary>
    public static Rejection? CheckNames(WorkflowEvent action) => action.Kind switch
    {
        WorkflowEventKind.ActivityScheduled =>
            WorkflowNames.CheckName("activity's name", action.Name) ?? WorkflowNames.CheckVersion(action.Version),
        WorkflowEventKind.ChildStarted => WorkflowNames.CheckId(action.Target)
            ?? WorkflowNames.CheckName("workflow's name", action.Name) ?? WorkflowNames.CheckVersion(action.Version),
        WorkflowEventKind.EventSent => WorkflowNames.CheckId(action.Target) ?? WorkflowNames.CheckName("event's name", action.Name),
        WorkflowEventKind.EntitySignaled or WorkflowEventKind.EntityCalled or WorkflowEventKind.LockReleased =>
            WorkflowNames.CheckEntityId(action.Target),
        WorkflowEventKind.LockRequested => action.LockSet is not { Count: > 0 } entities
            ? new(RejectionReason.Invalid, "a lock needs at least one entity")
            : entities.Select(WorkflowNames.CheckEntityId).FirstOrDefault(problem => problem is not null),
        WorkflowEventKind.Continued => WorkflowNames.CheckVersion(action.Version),
        _ => null,
    };

    /// <summary>Returns false if the response is from changed code. It then has no effect, and its events stay in the inbox.</summary>
    protected virtual bool FitsHistory(WorkItem lease, IReadOnlyList<WorkflowEvent> response)
    {
        var error = ChangedCode.ErrorIn(response, instance, workflows.Store);
        var isTentative = instance.TentativeRewind != RewindReach.None;
        if (error is null && isTentative)
        {
            workflows.NewRewind().Confirm(instance);
        }
        else if (isTentative)
        {
            workflows.NewRewind().Retreat(instance, error!);
        }
        else if (error is not null)
        {
            workflows.Blocked.Block(lease, error, ChangedCode.IsStalled(response));
        }

        return error is null;
    }

    protected virtual void RaiseNextTask(List<WorkflowEvent> actions)
    {
        foreach (var action in actions)
        {
            instance.NextTask = Math.Max(ChangedCode.NextTaskOf(instance, workflows.Store), action.TaskId + 1L);
        }
    }

    protected virtual bool IsCompensationMark(WorkflowEvent sent) =>
        sent.Name is WorkflowNames.Compensating or WorkflowNames.Compensated or WorkflowNames.Cleanup
        || WorkflowNames.IsRefusal(sent.Name);

    protected virtual string ScopeUndoneBy(WorkflowEvent child) => child.Tag(WorkflowTags.Undoes);

    /// <summary>Null unless the response ends with a commit that has the tag <see cref="WorkflowTags.Completes"/>.</summary>
    protected virtual string? OutputAfterCommit(TurnResponse response) =>
        response is { End: null, Actions: [.., { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Commit } last] }
            ? last.Tags?.GetValueOrDefault(WorkflowTags.Completes)
            : null;

    private static WorkflowEvent ForHistory(WorkflowEvent action) =>
        action is { Commit: null, Failure: null } ? action : action with { Commit = null, Failure = null };

    /// <summary>Blocks a turn that has left out a look, because that wait would miss its wake-up.</summary>
    private bool HasDueLooks(WorkItem lease, IReadOnlyList<WorkflowEvent> response)
    {
        if (workflows.StateWaits.FindSkipped(instance, lease, response) is not { } task || new TurnResponse(response, 0).End is not null)
        {
            return true;
        }

        workflows.Blocked.Block(lease, $"the worker has not looked at the state that action {task} waits for");
        return false;
    }

    /// <summary>Records the turn that would read the commit's success. Returns null if the code must read anything else.</summary>
    private WorkflowEvent? EndAfterCommit(WorkItem lease, TurnResponse response, string output)
    {
        var only = instance.Inbox.Count == 1 ? instance.Inbox.Peek(workflows.Store).First() : null;
        if (only?.Kind != WorkflowEventKind.ActivityCompleted || only.TaskId != response.Actions[^1].TaskId)
        {
            return null;
        }

        instance.History.Append(workflows.Store, [StartOf(lease), only]);
        NoteCustomStatus(response);
        return new(WorkflowEventKind.Ended) { Status = WorkflowStatus.Completed, Data = output == "" ? null : output };
    }

    private void Conclude(WorkflowEvent? end, TurnResponse response, Worker worker)
    {
        var isCanceled = instance.Cancel != CancelStage.None;
        switch (end)
        {
            case not null when isCanceled:
                workflows.CancelOutcome.End(instance, end);
                break;
            case { Kind: WorkflowEventKind.Ended }:
                workflows.Lifecycle.End(instance, end);
                break;
            case { Kind: WorkflowEventKind.Continued }:
                workflows.Lifecycle.Continue(instance, end, response.CarriedOver, worker);
                break;
            case null when isCanceled:
                new Cancellation(workflows).AfterTurn(instance, response.Actions);
                workflows.Inboxes.Wake(instance);
                break;
            default:
                workflows.Inboxes.Wake(instance);
                break;
        }
    }

    private WorkflowFailure? Check(List<WorkflowEvent> actions, WorkflowEvent? end)
    {
        HashSet<int> taken = [];
        foreach (var action in actions)
        {
            var isFree = action.TaskId >= 0 && taken.Add(action.TaskId) && IsClosed(action);
            var readsTags = action.Kind == WorkflowEventKind.ChildStarted && instance.HasFlowControl;
            var invalid = CheckNames(action) ?? (readsTags ? FlowClass.CheckTags(action.Tags) : null);
            var problem = invalid?.Message ?? (isFree ? null : "its number is negative or in use");
            if (problem is not null)
            {
                return WorkflowFailure.OfAction($"action {action.TaskId}: {problem}");
            }
        }

        return end is { Kind: WorkflowEventKind.Ended } && !end.Status.IsEnded()
            ? WorkflowFailure.OfAction($"a workflow cannot end as {end.Status.Text()}")
            : end is not null && CheckNames(end) is { } rejection ? WorkflowFailure.OfAction(rejection.Message) : null;
    }

    private WorkflowFailure? CheckSize(List<WorkflowEvent> added, WorkLimits limits)
    {
        var encoded = new RecordWriter();
        encoded.Expect(128);
        var bytes = instance.History.Bytes;
        foreach (var item in added)
        {
            encoded.Clear();
            EventCoding.Write(encoded, item.Commit is null ? item : item with { Commit = null });
            bytes += encoded.Length;
        }

        var events = instance.History.Events + added.Count;
        return events > limits.MaxHistoryEvents
                ? WorkflowFailure.OfLimit("events in the history", events, "max-history-events", limits.MaxHistoryEvents)
            : bytes > limits.MaxHistoryBytes
                ? WorkflowFailure.OfLimit("bytes in the history", bytes, "max-history-bytes", limits.MaxHistoryBytes)
            : null;
    }

    private void NoteCustomStatus(TurnResponse response)
    {
        if (response.CustomStatus is not { } status)
        {
            return;
        }

        var hash = status.Data is null ? 0 : (long)StableId.Of(Encoding.UTF8.GetBytes(status.Data));
        if (hash != instance.CustomStatusHash)
        {
            instance.CustomStatusHash = hash;
            workflows.Store.SetPayload(instance.Id, PayloadSlot.CustomStatus, hash == 0 ? null : status);
            workflows.Instances.Announce(instance.Id);
        }
    }

    private void Perform(WorkflowEvent action, TurnState state, TurnResponse response)
    {
        WorkflowInvariants.CheckAction(workflows.Work, KeyOf(action));
        var sender = new WorkflowSender(instance.Id, instance.ExecutionId);
        switch (action.Kind)
        {
            case WorkflowEventKind.ActivityScheduled:
                workflows.Activities.Schedule(instance, action, state);
                break;
            case WorkflowEventKind.ChildStarted:
                StartChild(action, sender with { TaskId = action.TaskId, Name = instance.Name, Version = instance.Version });
                break;
            case WorkflowEventKind.TimerCreated:
                instance.HasWaits = true;
                workflows.Work.Delay(new(KeyOf(action), WorkKind.Timer), action.DueUnixMs);
                break;
            case WorkflowEventKind.EventSent when IsCompensationMark(action):
                break; // Cancellation finds them in the history.
            case WorkflowEventKind.EventSent when action.Name == WorkflowNames.Canceling && instance.GetsCancelNotice:
                break; // Workers find it in the history.
            case WorkflowEventKind.EventSent when response.End?.Kind == WorkflowEventKind.Continued && action.Target == instance.Id:
                response.CarriedOver.Add(action); // The .NET SDK keeps unread events in this way. They are older than those in the inbox.
                break;
            case WorkflowEventKind.EventSent:
                if (!workflows.Inboxes.Raise(action.Target!, action.Name, action.Data))
                {
                    DroppedSignals.NoteUndelivered(workflows, instance, action);
                }

                break;
            case WorkflowEventKind.LockRequested:
                // All requests take their entities in the same order, so they cannot deadlock.
                List<string> entities = [.. action.LockSet!.Distinct().Order(StringComparer.Ordinal)];
                instance.Locks.AddRange(entities);
                workflows.Entities.Send(entities[0], action with { Sender = sender, LockSet = entities });
                break;
            case WorkflowEventKind.LockReleased:
                instance.Locks.Remove(action.Target!);
                workflows.Entities.Unlock(action.Target!, sender);
                break;
            default:
                workflows.Entities.Send(action.Target!, action.InHub(instance.Hub) with { Sender = sender });
                break;
        }
    }

    private void StartChild(WorkflowEvent action, WorkflowSender parent)
    {
        (instance.OpenTasks, instance.HasWaits) = (instance.OpenTasks + 1, true);
        var refusal = action.Failure ?? RefusalOfForeignId(action);
        if (refusal is null && workflows.Lifecycle.Start(action.Target!, action with { Sender = parent }, instance.Hub))
        {
            workflows.Work.AwaitChild(new(KeyOf(action), WorkKind.Child, action.Target!) { Undoes = ScopeUndoneBy(action) });
            workflows.Descendants.Add(instance, workflows.Instances.Find(action.Target!)!);
        }
        else
        {
            var failure = refusal ?? new(WorkflowFailure.TakenIdType, $"workflow instance '{action.Target}' exists and has not ended");
            var result = new WorkflowEvent(WorkflowEventKind.ChildFailed) { TaskId = action.TaskId, Failure = failure };
            workflows.Inboxes.Respond(instance.Id, instance.ExecutionId, result);
        }
    }

    /// <summary>A parent can start its own child again, as a retry or its next round does.</summary>
    private WorkflowFailure? RefusalOfForeignId(WorkflowEvent child)
    {
        var isGuarded = child.Tag(WorkflowTags.OwnId) != "" && !workflows.Context.Earlier.ReplacesForeignChildren;
        return isGuarded && workflows.Instances.Find(child.Target!) is { } earlier && earlier.Parent?.Id != instance.Id
            ? new(WorkflowFailure.TakenIdType, $"workflow instance '{child.Target}' exists already, and is no child of '{instance.Id}'")
            : null;
    }

    /// <summary>A retry under the same number takes over a step that was given up.</summary>
    private bool IsClosed(WorkflowEvent action) => workflows.Work.Find(KeyOf(action)) is not { } item
        || (item.State == WorkState.GivenUp && action.Kind == WorkflowEventKind.ActivityScheduled);

    private WorkKey KeyOf(WorkflowEvent action) => new(instance.Id, instance.ExecutionId, action.TaskId);
}
