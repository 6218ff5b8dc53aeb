using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Portable;

/// <summary>Loads the records of keys and leases into a store. A checkpoint's stream has none of those that its store holds.</summary>
internal sealed class KvLoader(IStore store, Revision newest, Revision compacted)
{
    private readonly VersionWriter _versions = new(store);
    private readonly Compaction _compaction = Compaction.Open(store, compacted);
    private readonly LeaseTable _leases = new(store);
    private readonly List<KeyAlarm> _alarms = [];

    /// <summary>Versions are numbered as they come, above all places that <see cref="ChangeOrder"/> may move them to.</summary>
    private long _nextPlace = int.MaxValue;

    /// <summary>A version is written once the next record says whether it was replaced.</summary>
    private ChangeRow? _pending;

    public void ReadVersion(ref CompactReader reader)
    {
        var last = _pending?.Version;
        var isNextKey = KvCursor.ReadIsNextKey(ref reader, hasKey: last is not null);
        var key = isNextKey ? reader.Bytes() : last!.Value.Key;
        var pair = KvCursor.ReadVersion(ref reader, key);
        if (isNextKey ? key.Span.SequenceCompareTo((last?.Key ?? default).Span) <= 0 : pair.ModRevision < last!.Value.Pair.ModRevision)
        {
            throw new FormatException("the keys are not in order");
        }

        if (pair.ModRevision > newest)
        {
            throw new FormatException($"a key has revision {pair.ModRevision}, but the state ends at {newest}");
        }

        var replaces = !isNextKey && !last!.Value.Pair.IsDeletion;
        WritePending(replaces ? pair.ModRevision : null);
        _pending = new(new KeyVersion(pair, _nextPlace++, pair.Value.Length), replaces ? last!.Value.Position : null);
    }

    public void ReadLease(ref CompactReader reader) => LeaseCursor.Read(ref reader, _leases, _alarms);

    public KvStore Complete(ReadOnlyMemory<byte> changeOrder)
    {
        if (compacted > newest)
        {
            throw new FormatException($"the keys are compacted at revision {compacted}, but end at {newest}");
        }

        WritePending(replacedAt: null);
        ChangeOrder.Restore(store, changeOrder, compacted);
        return new KvStore(store, newest, _compaction, _leases, _alarms);
    }

    private void WritePending(Revision? replacedAt)
    {
        if (_pending is not var (version, previous))
        {
            return;
        }

        // Earlier releases wrote compacted versions too.
        version = version with { Until = replacedAt ?? version.Until };
        if (version.Survives(compacted))
        {
            _versions.WriteChange(version, previous);
            _versions.WriteIndex(version);
            _versions.MoveToLease(version.Key.Span, 0, replacedAt is null ? version.Pair.Lease : 0);
            _compaction.Bytes += version.Bytes;
            _compaction.DeletionBytes += version.Pair.IsDeletion && version.Until == compacted ? version.Bytes : 0;
        }
    }
}
