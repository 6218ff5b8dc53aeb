using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Marks its instances, and keeps a feed of their latest changes.</summary>
internal sealed class Format6InstanceTable(RuleContext context, Totals totals) : Format7InstanceTable(context, totals)
{
    private const int PurgesInFeed = 10_000;

    private readonly IStore _store = context.Store;
    private readonly Totals _totals = totals;

    public override void Add(Instance instance)
    {
        instance.IsFromFormat6 = true;
        base.Add(instance);
    }

    protected override void NoteChange(Instance instance, byte[] id, bool isPurged)
    {
        base.NoteChange(instance, id, isPurged);
        instance.Change = _totals.NextNumber();
        _store.Put(WorkflowTables.Feed, WorkflowTables.KeyOf(instance.Change), [isPurged ? (byte)1 : (byte)0, .. id]);
        if (!isPurged)
        {
            return;
        }

        _store.SetCount(WorkflowTables.Totals, WorkflowTables.KeyOf(++_totals.Purges), instance.Change);
        if (_totals.Purges > PurgesInFeed)
        {
            var oldest = WorkflowTables.KeyOf(_totals.Purges - PurgesInFeed);
            _totals.LastDroppedChange = _store.Count(WorkflowTables.Totals, oldest);
            _store.Delete(WorkflowTables.Totals, oldest);
            _store.Delete(WorkflowTables.Feed, WorkflowTables.KeyOf(_totals.LastDroppedChange));
        }
    }
}
