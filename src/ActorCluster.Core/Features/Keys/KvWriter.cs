using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys;

/// <summary>Does prepared operations: all writes since the last seal belong to the revision after the store's newest.</summary>
internal sealed class KvWriter(KvStore store)
{
    /// <summary>Of the present command's results.</summary>
    public AnswerRoom Room { get; } = new();

    public KvResult Apply(KvOperation operation) => operation switch
    {
        Put put => Put(put),
        DeleteRange delete => Delete(delete),
        ReadRange read => RangeReader.Read(store.Reader, read, Room),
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
        // The replaced version keeps this key, and must not keep the whole entry.
        var key = put.Key.ToArray();
        var previous = store.FindLive(key);
        var isReturned = put.WithPrevious && previous is not null && Room.TryTake(previous.Value);
        var before = previous is { } found && (isReturned || put.IgnoreValue) ? store.Reader.Load(found) : previous?.Pair;
        var revision = store.Revision.Next;
        var pair = new KeyValue(
            key,
            before?.CreateRevision ?? revision,
            revision,
            (before?.Version ?? 0) + 1,
            put.IgnoreValue ? before!.Value : put.Value,
            put.IgnoreLease ? before!.Lease : put.Lease);
        store.Add(pair, previous);
        return isReturned ? new PutResult(before) : PutResult.Plain;
    }

    private DeleteRangeResult Delete(DeleteRange delete)
    {
        List<KeyValue> previous = [];
        var (keys, deleted) = (store.Reader, 0L);
        foreach (var version in keys.Scan(delete.Keys, keys.Revision))
        {
            if (delete.WithPrevious && Room.TryTake(version))
            {
                previous.Add(keys.Load(version));
            }

            Delete(version);
            deleted++;
        }

        return new DeleteRangeResult(deleted, previous);
    }

    private void Delete(KeyVersion version) => store.Add(KeyValue.Deletion(version.Key, store.Revision.Next), version);

    private LeaseResult End(KeyLease[] leases)
    {
        foreach (var lease in leases)
        {
            foreach (var key in LeaseTable.KeysOf(store.Rows, lease.Id))
            {
                Delete(store.FindLive(key)!.Value);
            }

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
        {
            results[i] = Apply(txn.Steps[i]);
        }

        return new TxnResult(txn.Succeeded, results);
    }
}
