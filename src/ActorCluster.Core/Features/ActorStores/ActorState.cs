using System.Collections.Immutable;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// The events and snapshots of applications' persistent actors.
/// <list type="number">
/// <item>A sequence number of a persistence ID is used once, also after its event is deleted.</item>
/// <item>Offsets rise in the order of the log: no event appears behind an offset that a reader has seen.</item>
/// <item>A refused change leaves nothing behind.</item>
/// </list>
/// </summary>
internal sealed class ActorState
{
    public const int StoreBytes = 1024;

    private readonly IStore _rows;
    private volatile ImmutableSortedDictionary<string, ActorStore> _stores =
        ImmutableSortedDictionary.Create<string, ActorStore>(StringComparer.Ordinal);

    public ActorState(IStore rows)
    {
        _rows = rows;
        foreach (var head in rows.Rows(ActorRows.Heads, [], []))
        {
            Open(new StoreKeyReader(head.Key).Text());
        }
    }

    public long HeapBytes => _stores.Count * (long)StoreBytes;

    /// <summary>Any thread may ask.</summary>
    public bool Has(string name) => _stores.ContainsKey(name);

    public ActorStore Open(string name)
    {
        _stores = Has(name) ? _stores : _stores.Add(name, new ActorStore(_rows, name));
        return _stores[name];
    }

    public ActorsChanged Apply(ChangeActors operation) => new([.. operation.Changes.Select(change => Apply(operation, change))]);

    public DeferredResult Begin(ActorQuery query)
    {
        var (lastOffset, actors) = _stores.TryGetValue(query.Store, out var store) ? (store.LastOffset, store.ActorCount) : default;
        return new(_rows, rows => (new ActorPages(new(rows, query.Store), lastOffset, actors).Ask(query), null)) { IsBrief = true };
    }

    /// <summary>Begins to write the actors out as they are now; null if there are none, or a checkpoint's store has them.</summary>
    public ActorCursor? BeginSnapshot(bool isCheckpoint)
    {
        foreach (var store in _stores.Values)
        {
            store.Flush();
        }

        return isCheckpoint || _stores.Count == 0
            ? null
            : new(_rows.Snapshot(), [.. _stores.Select(store => (store.Key, store.Value.LastOffset))]);
    }

    private static void Do(ActorStore store, StoredActor actor, ActorChange change)
    {
        switch (change)
        {
            case AppendEvents append:
                store.Append(actor, append);
                break;
            case DeleteEvents delete:
                store.Delete(actor, delete);
                break;
            case SaveSnapshotPart save:
                store.AddPart(actor, save.Head, save.Part, save.Data.Span);
                break;
            case DeleteSnapshots delete:
                store.Delete(actor, delete.Range);
                break;
        }

        actor.Marks = change is SnapshotChange snapshots ? actor.Marks with { SnapshotWrite = snapshots.Write } : actor.Marks;
        store.Save(actor);
    }

    private ActorRefusal? Apply(ChangeActors operation, ActorChange change)
    {
        var actor = _stores.GetValueOrDefault(operation.Store)?.Rows.Find(change.Id);
        var refusal = ActorRules.CheckForm(change);
        if (refusal is not null || ActorRules.IsDone(actor, change))
        {
            return refusal;
        }

        var totalBytes = operation.Limits.QuotaBytes > 0 ? _stores.Values.Sum(store => store.Bytes) : 0;
        refusal = ActorRules.CheckOrder(actor, change) ?? ActorRules.CheckSpace(actor, change, operation.Limits, totalBytes);
        if (refusal is null)
        {
            var store = Open(operation.Store);
            Do(store, actor ?? store.Add(change.Id), change);
        }

        return refusal;
    }
}
