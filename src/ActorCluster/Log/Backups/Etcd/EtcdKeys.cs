using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine.Restoring;
using ActorCluster.Core.StateMachine.Restoring;
using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorCluster.Backups.Etcd;

/// <summary>
/// Reads the history of the keys, and the leases, from etcd's buckets. Numbers outside protobuf messages are big-endian.
/// <code>
/// position := revision(8) '_' place-in-revision(8)
/// key      position ['t' for a deletion] → {1 key, 2 create-revision, 3 mod-revision, 4 version, 5 value, 6 lease}
/// lease    id(8) → {1 id, 2 ttl, 3 remaining-ttl}
/// meta     scheduledCompactRev, finishedCompactRev → position
/// </code>
/// </summary>
internal static class EtcdKeys
{
    private const int PositionBytes = 17;

    public static StateImport Read(Func<string, IEnumerable<BoltEntry>> bucket, Core.Storage.IStore store)
    {
        var compacted = bucket("meta")
            .Where(entry => entry.Key.Span.SequenceEqual("scheduledCompactRev"u8) || entry.Key.Span.SequenceEqual("finishedCompactRev"u8))
            .Select(entry => RevisionOf(entry.Value.Span)).DefaultIfEmpty().Max();
        var import = new StateImport(compacted, store);
        foreach (var (key, value) in bucket("key"))
        {
            var isDeletion = key.Length > PositionBytes && key.Span[^1] == 't';
            var revision = RevisionOf(isDeletion ? key.Span[..^1] : key.Span);

            // etcd's own --bump-revision leaves an empty record at the revision that it marks as compacted.
            if (!value.IsEmpty || revision > compacted)
            {
                import.Add(ChangeOf(new EtcdRecord(value, fields: 6), revision, isDeletion));
            }
        }

        foreach (var (key, value) in bucket("lease"))
        {
            var lease = new EtcdRecord(value, fields: 3);
            var isIntact = key.Length == sizeof(long) && ReadInt64BigEndian(key.Span) == lease.Number(1);
            import.AddLease(isIntact ? lease.Number(1) : throw new FormatException("a lease is damaged"), lease.Number(2));
        }

        return import;
    }

    private static KeyValue ChangeOf(EtcdRecord record, Revision revision, bool isDeletion)
    {
        var version = record.Number(4);
        var isIntact = isDeletion ? version == 0 : version > 0 && record.Number(3) == revision.Value;

        // The key and the value are copied, because slices would keep their whole page in memory.
        return isIntact
            ? new KeyValue(record.Bytes(1).ToArray(), new(record.Number(2)), revision, version, record.Bytes(5).ToArray(), record.Number(6))
            : throw new FormatException($"a change in revision {revision} is damaged");
    }

    private static Revision RevisionOf(ReadOnlySpan<byte> position) =>
        position.Length == PositionBytes && position[8] == '_' && ReadInt64BigEndian(position) is >= 0 and <= RestoredState.MaxRevision
            ? new Revision(ReadInt64BigEndian(position))
            : throw new FormatException("a revision is damaged");
}
