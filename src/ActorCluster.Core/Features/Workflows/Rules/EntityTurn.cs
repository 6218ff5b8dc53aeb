using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Records a batch of an entity's operations: its state, the responses to callers, and its signals and starts.</summary>
internal class EntityTurn(WorkflowStore workflows, WorkItem turn)
{
    private readonly Entity _entity = workflows.Entities.Open(turn.Key.Id);

    private Mailbox Mailbox => _entity.MailboxOf(turn.Lane);

    /// <param name="response">Has a result for each of the first operations. The others stay for the next batch.</param>
    /// <param name="refusal">Why the response is not accepted, if that is known already.</param>
    public void Record(IReadOnlyList<WorkflowEvent> response, WorkflowFailure? refusal)
    {
        var problem = response.Select(Turn.CheckNames).FirstOrDefault(each => each is not null);
        if ((refusal ?? (problem is null ? null : WorkflowFailure.OfAction(problem.Message))) is { } failure)
        {
            Refuse(failure);
            return;
        }

        List<WorkflowEvent> results =
            [.. response.Where(each => each.Kind is WorkflowEventKind.EntityCompleted or WorkflowEventKind.EntityFailed)];
        if (results.Count == 0 || results.Count > turn.Messages)
        {
            workflows.Redelivery.Abandon(turn, $"the worker has sent {results.Count} results for {turn.Messages} operations");
            return;
        }

        var requests = results.Exists(result => result.Failure is not null) ? Mailbox.Peek(workflows.Store) : [];
        foreach (var (result, request) in results.Zip(requests))
        {
            if (request.Kind == WorkflowEventKind.EntitySignaled && result.Failure is { } thrown)
            {
                DroppedSignals.NoteFailed(workflows, _entity, request, thrown);
            }
        }

        Finish(results);
        var state = response.LastOrDefault(each => each is { Kind: WorkflowEventKind.EntityState, Data: not null });
        workflows.Store.SetPayload(_entity.Id, PayloadSlot.EntityState, state);
        (_entity.HasState, _entity.UpdatedUnixMs) = (state is not null, workflows.NowUnixMs);
        foreach (var action in response)
        {
            if (action.Kind == WorkflowEventKind.EntitySignaled)
            {
                workflows.Entities.Send(action.Target!, action.InHub(turn.Hub));
            }
            else if (action.Kind == WorkflowEventKind.ChildStarted && workflows.Lifecycle.Start(action.Target!, action, turn.Hub))
            {
                CommitLinks.Add(workflows.Context, [new EntityPart(_entity.Id), new InstancePart(InstanceRole.Started, action.Target!)]);
            }
        }
    }

    /// <summary>Drops the first operation. Its caller, if any, gets the failure.</summary>
    public void FailFirst(WorkflowFailure failure) => Finish([new(WorkflowEventKind.EntityFailed) { Failure = failure }]);

    /// <summary>The entity goes on without the signal, or its callers would wait for an operator.</summary>
    protected virtual void ParkSignal(WorkflowFailure failure)
    {
        var signal = Mailbox.Peek(workflows.Store).First();
        workflows.Work.Park(workflows.Entities.SetAside(_entity.Id, signal) with { Name = signal.Name ?? "" }, failure.Message);
        FailFirst(failure);
    }

    /// <summary>Only the operation that has caused the refusal may fail. A signal has no caller to tell, so it is parked.</summary>
    private void Refuse(WorkflowFailure failure)
    {
        if (turn.Messages > 1)
        {
            _entity.SingleOperations = turn.Messages;
            workflows.Work.Offer(turn);
        }
        else if (Mailbox.Peek(workflows.Store).First().Kind == WorkflowEventKind.EntityCalled)
        {
            FailFirst(failure);
        }
        else
        {
            ParkSignal(failure);
        }
    }

    private void Finish(List<WorkflowEvent> results)
    {
        workflows.Work.Remove(turn);
        _entity.SingleOperations = Math.Max(0, _entity.SingleOperations - results.Count);
        foreach (var (request, result) in Mailbox.Take(workflows.Store, results.Count).Zip(results))
        {
            workflows.Entities.Respond(request, result);
        }
    }
}
