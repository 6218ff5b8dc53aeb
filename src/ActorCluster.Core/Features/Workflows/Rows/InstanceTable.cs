using System.Text;
using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>Holds the instances that one operation uses, and then writes them with their counts and indexes.</summary>
internal class InstanceTable(RuleContext context, Totals totals)
{
    private readonly IStore _store = context.Store;
    private readonly OrderedDictionary<string, (Instance Instance, Indexed? Stored)> _open = [];
    private readonly HashSet<string> _announced = [];

    /// <summary>The ended instances, by the time of their end.</summary>
    public TimerQueue Ended { get; } = new(context.Store, WorkflowTables.Ended);

    public static StoreKey ListingKey(WorkflowStatus status, long createdUnixMs) =>
        new StoreKey().Raw([(byte)status]).Number(createdUnixMs);

    /// <summary>How many instances the current operation has used.</summary>
    public int UsedCount => _open.Count;

    public Instance UsedAt(int place) => _open.GetAt(place).Value.Instance;

    /// <summary>Changes to the result are saved by <see cref="Flush"/>.</summary>
    public Instance? Find(string id)
    {
        if (!_open.TryGetValue(id, out var open) && WorkflowRows.Instance(_store, id) is { } stored)
        {
            _open[id] = open = (stored, Indexed.Of(stored));
        }

        return open.Instance;
    }

    public virtual void Add(Instance instance) => _open.Add(instance.Id, (instance, null));

    /// <summary>Reports an instance as changed although its status stays the same.</summary>
    public void Announce(string id)
    {
        if (Find(id) is not null)
        {
            _announced.Add(id);
        }
    }

    public void Delete(Instance instance)
    {
        var id = Encoding.UTF8.GetBytes(instance.Id);
        _open.Remove(instance.Id, out var open);
        Unindex(instance, id, open.Stored);
        _store.Delete(WorkflowTables.Instances, id);
        instance.Inbox.Clear(_store);
        instance.History.Clear(_store);
        foreach (var slot in (ReadOnlySpan<PayloadSlot>)[PayloadSlot.Start, PayloadSlot.End, PayloadSlot.CustomStatus])
        {
            _store.SetPayload(instance.Id, slot, null);
        }

        if (instance.Cancel != CancelStage.None)
        {
            _store.SetPayload(instance.Id, PayloadSlot.LateResults, null);
        }

        NoteChange(instance, id, isPurged: true);
    }

    public void Flush()
    {
        foreach (var (instance, stored) in _open.Values)
        {
            var id = Encoding.UTF8.GetBytes(instance.Id);
            var hasMoved = stored != Indexed.Of(instance);
            if (hasMoved)
            {
                Unindex(instance, id, stored);
                Index(instance, id);
            }

            if (hasMoved || _announced.Contains(instance.Id))
            {
                NoteChange(instance, id, isPurged: false);
            }

            _store.Put(WorkflowTables.Instances, id, instance.Encode().Span);
        }

        _open.Clear();
        _announced.Clear();
    }

    private void Index(Instance instance, byte[] id)
    {
        totals.ByStatus[(int)instance.Status]++;
        _store.Insert(WorkflowTables.Listing, ListingKey(instance.Status, instance.CreatedUnixMs).Raw(id), []);
        if (instance.Status.IsEnded())
        {
            Ended.Add(instance.EndedUnixMs, id);
        }
    }

    private void Unindex(Instance instance, byte[] id, Indexed? stored)
    {
        if (stored is not var (status, endedUnixMs))
        {
            return;
        }

        totals.ByStatus[(int)status]--;
        _store.Delete(WorkflowTables.Listing, ListingKey(status, instance.CreatedUnixMs).Raw(id));
        if (status.IsEnded())
        {
            Ended.Remove(endedUnixMs, id);
        }
    }

    protected virtual void NoteChange(Instance instance, byte[] id, bool isPurged)
    {
        context.Notify(new WorkflowChanged(instance.Id, instance.Name, isPurged ? null : instance.Status));
        instance.LeaveFeed(_store);
    }

    private readonly record struct Indexed(WorkflowStatus Status, long EndedUnixMs)
    {
        public static Indexed Of(Instance instance) => new(instance.Status, instance.EndedUnixMs);
    }
}
