namespace ActorCluster.Core.Kv;

/// <summary>Does prepared operations: all writes since the last seal belong to the revision after the store's newest.</summary>
internal sealed class KvWriter(KvStore store)
{
    /// <summary>Of the present command's results.</summary>
    public AnswerRoom Room { get; } = new();

    public KvResult Apply(KvOperation operation) => operation switch
    {
        Put put => Put(put),
        DeleteRange delete => Delete(delete),
        ReadRange read => Room.IsExceeded ? AnswerRoom.Omitted : RangeReader.Read(store.Keys, read, room: Room),
        DecidedTxn txn => Do(txn),
        SkippedWrite skipped => skipped.Result,
        Compact compact => Do(compact),
        GrantLease grant => new LeaseResult([store.Leases.Grant(grant.Id, grant.TtlSeconds)], HaveEnded: false),
        RenewLeases renew => new LeaseResult(store.Leases.Renew(renew.Ids), HaveEnded: false),
        RevokeLease revoke => End([store.Leases.Find(revoke.Id)!.Value]),
        ExpireLeases expire => End([.. expire.Leases.Where(lease => store.Leases.Find(lease.Id) == lease)]),
        SetAlarm alarm => store.Set(alarm),
        _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not a prepared operation"),
    };

    private PutResult Put(Put put)
    {
        var history = store.Keys.GetOrAdd(put.Key);
        var previous = history.Live;
        var revision = store.Revision.Next;
        store.Add(history, new KeyValue(
            history.Key,
            previous?.CreateRevision ?? revision,
            revision,
            (previous?.Version ?? 0) + 1,
            put.IgnoreValue ? previous!.Value : put.Value,
            put.IgnoreLease ? previous!.Lease : put.Lease));
        return put.WithPrevious && previous is not null && Room.TryTake(previous) ? new PutResult(previous) : PutResult.Plain;
    }

    private DeleteRangeResult Delete(DeleteRange delete)
    {
        List<KeyValue> previous = [];
        var deleted = 0L;
        foreach (var history in store.Keys.WalkLive(delete.Keys).ToList())
        {
            if (delete.WithPrevious && Room.TryTake(history.Live!))
                previous.Add(history.Live!);
            Delete(history);
            deleted++;
        }

        return new DeleteRangeResult(deleted, previous);
    }

    private void Delete(KeyHistory key) => store.Add(key, new KeyValue(key.Key, default, store.Revision.Next, 0, default, 0));

    private LeaseResult End(KeyLease[] leases)
    {
        foreach (var lease in leases)
        {
            Array.ForEach(store.Leases.KeysOf(lease.Id), Delete);
            store.Leases.Remove(lease.Id);
        }

        return new LeaseResult(leases, HaveEnded: true);
    }

    private CompactResult Do(Compact compact)
    {
        // It was checked; where another one of the same command was faster, there is nothing left to forget.
        store.BeginCompaction(compact.Revision);
        return CompactResult.Instance;
    }

    private TxnResult Do(DecidedTxn txn)
    {
        var results = new KvResult[txn.Steps.Count];
        for (var i = 0; i < results.Length; i++)
            results[i] = Apply(txn.Steps[i]);
        return new TxnResult(txn.Succeeded, results);
    }
}
