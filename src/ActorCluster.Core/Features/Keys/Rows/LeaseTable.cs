using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Rows;

/// <summary>The leases and their keys. It knows no time: each node counts that for itself, in <see cref="LeaseDeadlines"/>.</summary>
internal sealed class LeaseTable(IStore store)
{
    /// <summary>etcd with its default settings raises shorter times to this one.</summary>
    private const long MinTtlSeconds = 2;

    private readonly StoreKey _key = new();

    /// <summary>The newest stamp; 0 until the first lease is granted.</summary>
    public long LastStamp { get; set; }

    public static KeyLease? Find(IStoreReader rows, long id) =>
        rows.Get(KeyTables.Leases, new StoreKey().Number(id)) is { } row ? Read(id, new(row)) : null;

    /// <summary>All leases, in the order of their IDs.</summary>
    public static IEnumerable<KeyLease> All(IStoreReader rows) =>
        rows.Rows(KeyTables.Leases, [], []).Select(row => Read(new StoreKeyReader(row.Key).Number(), new(row.Value)));

    public static IEnumerable<ReadOnlyMemory<byte>> KeysOf(IStoreReader rows, long id) =>
        rows.RowsWithPrefix(KeyTables.LeaseKeys, new StoreKey().Number(id)).Select(row => (ReadOnlyMemory<byte>)row.Key[sizeof(long)..]);

    public KeyLease? Find(long id) => Find(store, id);

    public KeyLease Put(KeyLease lease)
    {
        Span<byte> row = stackalloc byte[20];
        var writer = CompactWriter.Into(row);
        writer.Number(lease.TtlSeconds);
        writer.Number(lease.Stamp);
        store.Put(KeyTables.Leases, _key.Clear().Number(lease.Id), row[..writer.Length]);
        return lease;
    }

    public KeyLease Grant(long id, long ttlSeconds) => Put(new KeyLease(id, Math.Max(ttlSeconds, MinTtlSeconds), ++LastStamp));

    public KeyLease[] Renew(IEnumerable<long> ids) =>
        [.. ids.Select(id => Find(id)).OfType<KeyLease>().Select(lease => Grant(lease.Id, lease.TtlSeconds))];

    public void Remove(long id)
    {
        store.Delete(KeyTables.Leases, _key.Clear().Number(id));
        store.Delete(LeaseClock.Table, _key);
    }

    private static KeyLease Read(long id, CompactReader row) => new(id, row.Number(), row.Number());
}
