using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>
/// Keeps each worker's declared limits, and puts the strictest values into force. A limit that no worker declares stays as it was.
/// <code>
/// a declares 1, b declares 30   →   1        a stops   →   30        b stops   →   still 30
/// </code>
/// </summary>
internal sealed class Declarations(IStore store, Totals totals, Dispatcher work)
{
    private readonly HashSet<long> _workers =
        [.. store.Rows(WorkflowTables.Declarations, [], []).Select(row => new StoreKeyReader(row.Key).Number())];

    /// <summary>The workers whose streams have ended. Their declarations count for a while, because they may be reconnecting.</summary>
    public IEnumerable<long> Absent => _workers.Where(id => work.FindWorker(id) is not { Worker.IsClosed: false });

    public void Add(long worker, IReadOnlyList<ChangeLimit> limits)
    {
        var writer = new RecordWriter();
        writer.Number(totals.NextNumber());
        writer.List(limits, ChangeLimit.Write);
        store.Put(WorkflowTables.Declarations, WorkflowTables.KeyOf(worker), writer.Written.Span);
        _workers.Add(worker);
        Enforce(limits);
    }

    public void Withdraw(IEnumerable<long> workers)
    {
        List<ChangeLimit> withdrawn = [];
        foreach (var worker in workers.Where(_workers.Contains).ToList())
        {
            withdrawn.AddRange(Load(worker).Limits);
            store.Delete(WorkflowTables.Declarations, WorkflowTables.KeyOf(worker));
            _workers.Remove(worker);
        }

        // A limit that an operator has deleted returns only with the next declaration.
        Enforce(withdrawn.FindAll(each => work.Limits.Find(each.Kind, each.Name) is { } limit && limit.Declared != LimitSettings.None));
    }

    private void Enforce(IReadOnlyList<ChangeLimit> changed)
    {
        if (changed.Count == 0)
        {
            return;
        }

        var newestFirst = _workers.Select(Load).OrderByDescending(row => row.Number).SelectMany(row => row.Limits)
            .ToLookup(each => each.Id, each => each.Settings);
        foreach (var limit in changed.Where(each => newestFirst.Contains(each.Id)))
        {
            var strictest = limit with { Settings = newestFirst[limit.Id].Aggregate(LimitSettings.Strictest) };
            strictest.ApplyTo(work);
        }
    }

    private Row Load(long worker)
    {
        var reader = new CompactReader(store.Get(WorkflowTables.Declarations, WorkflowTables.KeyOf(worker))!);
        return new(reader.Number(), reader.List(ChangeLimit.Read));
    }

    private sealed record Row(long Number, IReadOnlyList<ChangeLimit> Limits);
}
