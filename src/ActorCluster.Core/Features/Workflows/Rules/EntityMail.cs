using System.Text;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Delivers messages to entities and keeps their locks. A lock request waits in an entity's inbox like an operation. At the front it
/// locks that entity and moves to the next one; after the last, the workflow gets the grant.
/// </summary>
internal class EntityMail(WorkflowStore workflows)
{
    private const int MaxBatch = 500;

    private readonly OrderedDictionary<string, Entity> _open = [];
    private readonly Queue<Entity> _stirred = [];

    /// <summary>Changes to the result are saved at the end of the operation, which also gives the entity its next turn.</summary>
    public Entity Open(string id)
    {
        var entity = Load(id);
        _stirred.Enqueue(entity);
        return entity;
    }

    public void Send(string id, WorkflowEvent message)
    {
        if (message.DueUnixMs > workflows.NowUnixMs)
        {
            workflows.Work.Delay(SetAside(id, message), message.DueUnixMs);
            return;
        }

        var entity = Open(id);
        var isOfHolder = message is { Kind: not WorkflowEventKind.LockRequested, Sender: { } sender } && sender == entity.LockedBy;
        (isOfHolder ? entity.HolderInbox : entity.Inbox).Add(workflows.Store, message with { AtUnixMs = workflows.NowUnixMs });
    }

    /// <summary>Stores a message outside its entity's inbox. The caller delays or parks the item.</summary>
    public WorkItem SetAside(string id, WorkflowEvent message)
    {
        var item = new WorkItem(new(id, $"{workflows.Totals.NextNumber():x16}", 0), WorkKind.ScheduledMessage);
        workflows.Store.Put(WorkflowTables.Payloads, item.Key.Encode(), EventCoding.Encode(message).Span);
        return item;
    }

    public void Unlock(string id, WorkflowSender holder)
    {
        if (Open(id) is var entity && entity.LockedBy == holder)
        {
            entity.LockedBy = null;
        }
    }

    public void Respond(WorkflowEvent request, WorkflowEvent response)
    {
        if (request is { Kind: not WorkflowEventKind.EntitySignaled, Sender: { } sender })
        {
            var addressed = response with { RequestId = request.RequestId, CarrierName = request.CarrierName };
            workflows.Inboxes.Respond(sender.Id, sender.ExecutionId, addressed);
        }
    }

    /// <summary>Grants the locks that are free, and gives a turn to each entity that has operations to run.</summary>
    public void Advance()
    {
        while (_stirred.TryDequeue(out var entity))
        {
            var key = WorkKey.TurnOf(entity.Id);
            if (entity.Backlog > 0 && workflows.Work.Find(key) is null && HasOperations(entity))
            {
                workflows.Work.Offer(new(key, WorkKind.Entity, WorkflowNames.EntityName(entity.Id)) { Hub = HubOfNextTurn(entity) });
            }
        }
    }

    public WorkItem TakeMessages(WorkItem turn)
    {
        var entity = Load(turn.Key.Id);
        var mailbox = NextMailboxOf(entity);
        var most = mailbox.CountForTurn(workflows.Store, entity.SingleOperations > 0 || turn.IsSuspect ? 1 : MaxBatch);
        var count = mailbox.Peek(workflows.Store).Take(most)
            .TakeWhile(each => each.Kind != WorkflowEventKind.LockRequested && WorkflowTags.HubOf(each) == turn.Hub).Count();
        return turn with { Messages = count, Lane = mailbox.Lane };
    }

    public void Flush()
    {
        foreach (var entity in _open.Values)
        {
            var id = Encoding.UTF8.GetBytes(entity.Id);
            if (entity.IsEmpty)
            {
                workflows.Store.Delete(WorkflowTables.Entities, id);
            }
            else
            {
                workflows.Store.Put(WorkflowTables.Entities, id, entity.Encode().Span);
            }
        }

        _open.Clear();
    }

    protected virtual string HubOfNextTurn(Entity entity) => WorkflowTags.HubOf(NextMailboxOf(entity).Peek(workflows.Store).First());

    private static Mailbox NextMailboxOf(Entity entity) => entity.HolderInbox.Count > 0 ? entity.HolderInbox : entity.Inbox;

    private Entity Load(string id) => _open.GetValueOrDefault(id)
        ?? (_open[id] = WorkflowRows.Entity(workflows.Store, id) ?? new(id) { UpdatedUnixMs = workflows.NowUnixMs });

    /// <summary>Takes the lock requests at the front of the inbox first.</summary>
    private bool HasOperations(Entity entity)
    {
        while (entity is { HolderInbox.Count: 0, LockedBy: null, Inbox.Count: > 0 })
        {
            if (entity.Inbox.Peek(workflows.Store).First().Kind != WorkflowEventKind.LockRequested)
            {
                return true;
            }

            Lock(entity, entity.Inbox.Take(workflows.Store, 1)[0]);
        }

        return entity.HolderInbox.Count > 0;
    }

    private void Lock(Entity entity, WorkflowEvent request)
    {
        var instance = workflows.Instances.Find(request.Sender!.Id);
        if (instance is null || instance.Status.IsEnded() || instance.ExecutionId != request.Sender.ExecutionId
            || !instance.Locks.Contains(entity.Id))
        {
            return;
        }

        entity.LockedBy = request.Sender;
        if (request.LockSet!.Skip(1).ToList() is [var next, ..] rest)
        {
            Send(next, request with { LockSet = rest });
        }
        else
        {
            Respond(request, new(WorkflowEventKind.LockGranted));
        }
    }
}
