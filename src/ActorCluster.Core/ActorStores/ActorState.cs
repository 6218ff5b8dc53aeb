using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// The events and snapshots of applications' persistent actors. They share the files of topics, and so their way to other members.
/// <list type="number">
/// <item>A sequence number of a persistence ID is used once, also after its event is deleted.</item>
/// <item>Offsets rise in the order of the log: no event appears behind an offset that a reader has seen.</item>
/// <item>A refused change leaves nothing behind.</item>
/// </list>
/// </summary>
internal sealed class ActorState : IArchiveGuest
{
    private readonly EventArchive _archive;
    private List<SegmentMove> _moves = [];

    public ActorState(EventArchive archive) => (_archive = archive).Guest = this;

    public SortedDictionary<string, ActorStore> Stores { get; } = new(StringComparer.Ordinal);

    /// <summary>Of all events and snapshots; the same on every node.</summary>
    public long Bytes { get; set; }

    public long PendingBytes => Stores.Values.Sum(store => store.PendingBytes);

    public ActorStore Open(string store) => Stores.GetValueOrDefault(store) ?? (Stores[store] = new ActorStore(_archive));

    public ActorsChanged Apply(ChangeActors operation) => new([.. operation.Changes.Select(change => Apply(operation, change))]);

    public QueryResult Ask(ActorQuery query) => ActorPages.Ask(Stores.GetValueOrDefault(query.Store) ?? new ActorStore(_archive), query);

    public IEnumerable<EventChunk> Plan(IReadOnlySet<IEventFile> sparse, bool isLoading)
    {
        _moves = [];
        foreach (var store in Stores.Values)
        {
            store.Plan(_moves, sparse, maySweep: !isLoading);
        }

        return _moves.Select(move => move.Chunk);
    }

    public void Moved(IReadOnlyDictionary<EventChunk, ChunkPlace> places)
    {
        foreach (var move in _moves)
        {
            if (places.TryGetValue(move.Chunk, out var place))
            {
                move.Log.Moved(move, place);
            }
        }

        _moves = [];
    }

    private ActorRefusal? Apply(ChangeActors operation, ActorChange change)
    {
        var actor = Stores.GetValueOrDefault(operation.Store)?.Find(change.Id);
        var refusal = ActorRules.CheckForm(change);
        if (refusal is not null || ActorRules.IsDone(actor, change))
        {
            return refusal;
        }

        refusal = ActorRules.CheckOrder(actor, change) ?? ActorRules.CheckSpace(actor, change, operation.Limits, Bytes);
        if (refusal is null)
        {
            var store = Open(operation.Store);
            Do(store, actor ?? store.Add(change.Id), change);
        }

        return refusal;
    }

    private void Do(ActorStore store, StoredActor actor, ActorChange change)
    {
        Bytes -= actor.Bytes;
        switch (change)
        {
            case AppendEvents append:
                store.Append(actor, append);
                break;
            case DeleteEvents delete:
                store.Delete(actor, delete);
                break;
            case SaveSnapshotPart save:
                actor.Save(save);
                break;
            case DeleteSnapshots delete:
                actor.Delete(delete);
                break;
        }

        Bytes += actor.Bytes;
    }
}
