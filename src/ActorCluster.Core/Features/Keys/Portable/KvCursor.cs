using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Portable;

/// <summary>
/// Writes out the keys of a store snapshot. The blocks are the same at every node, however far its compaction has come.
/// <code>
/// record  := 1 key version    the first version of the next key, in the order of their bytes
///          | 0 version        the next version of the same key, oldest first
/// version := mod-revision create-revision version lease value    version 0: deleted here
/// </code>
/// </summary>
internal sealed class KvCursor(IStoreSnapshot rows, Revision compacted) : IRecordSource
{
    private const byte SameKey = 0;
    private const byte NextKey = 1;

    private const int OrderNumbersPerBlock = 1024;

    private readonly IEnumerator<KeyVersion> _versions = rows.ScanVersions().Where(each => each.Survives(compacted)).GetEnumerator();
    private readonly IEnumerator<long> _order = ChangeOrder.Numbers(rows, compacted).GetEnumerator();
    private ReadOnlyMemory<byte> _lastKey;

    /// <summary>The records of <see cref="ChangeOrder"/>, which are complete after the last block.</summary>
    public RecordWriter Order { get; } = new();

    /// <inheritdoc/>
    public bool Write(RecordWriter block, int size)
    {
        while (_versions.MoveNext())
        {
            var version = _versions.Current;
            Write(block, rows.LoadValue(version), isFirst: !version.Key.Span.SequenceEqual(_lastKey.Span));
            _lastKey = version.Key;
            if (block.Length >= size)
            {
                return true;
            }
        }

        // Empty blocks spread this work, so that no call takes long.
        var numbers = 0;
        for (; numbers < OrderNumbersPerBlock && _order.MoveNext(); numbers++)
        {
            Order.Number(_order.Current);
        }

        return numbers == OrderNumbersPerBlock;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _versions.Dispose();
        _order.Dispose();
        rows.Dispose();
    }

    /// <summary>Reads the first byte of a record, which says whether a key comes before the version.</summary>
    internal static bool ReadIsNextKey(ref CompactReader reader, bool hasKey) => reader.Octet() switch
    {
        NextKey => true,
        SameKey when hasKey => false,
        var other => throw new FormatException($"a record of keys begins with {other}"),
    };

    internal static KeyValue ReadVersion(ref CompactReader reader, ReadOnlyMemory<byte> key)
    {
        var (mod, create) = (new Revision(reader.Number()), new Revision(reader.Number()));
        var (version, lease) = (reader.Number(), reader.Number());
        return new KeyValue(key, create, mod, version, reader.Bytes(), lease);
    }

    internal static void Write(RecordWriter block, KeyValue version, bool isFirst)
    {
        block.Octet(isFirst ? NextKey : SameKey);
        if (isFirst)
        {
            block.Bytes(version.Key.Span);
        }

        block.Numbers(version.ModRevision.Value, version.CreateRevision.Value, version.Version, version.Lease);
        block.Bytes(version.Value.Span);
    }
}
