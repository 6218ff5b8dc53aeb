using System.Buffers.Binary;
using ActorCluster.Core.Keys.Portable;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.Machine.Restoring;

/// <summary>
/// Raises the revision of a serialized state and compacts its keys there. Live keys keep their revisions and versions. The state is
/// rewritten block by block, because its events may not fit into memory.
/// </summary>
internal static class RevisionBump
{
    /// <summary>The highest revision at which a cluster may begin. It leaves room for every later write.</summary>
    public const long MaxRevision = long.MaxValue / 2;

    /// <summary>Rewrites a state. The number of blocks, which the last block records, stays the same.</summary>
    /// <param name="blocks">The blocks, as <see cref="StateCursor.Next"/> returns them.</param>
    /// <param name="revision">The new revision, which must be later than the state's.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Apply(IEnumerable<ReadOnlyMemory<byte>> blocks, Revision revision)
    {
        using var source = blocks.GetEnumerator();
        yield return source.MoveNext()
            ? new StateBeginning(source.Current).CompactedAt(revision)
            : throw new FormatException("the state is empty");

        KeyValue? latest = null;
        for (var hasBlock = source.MoveNext(); hasBlock;)
        {
            var block = source.Current;
            hasBlock = source.MoveNext();
            yield return HoldsKeys(block) ? KeepLive(block, ref latest, isLast: !hasBlock || !HoldsKeys(source.Current)) : block;
        }
    }

    private static bool HoldsKeys(ReadOnlyMemory<byte> block) => block.Span[0] == (byte)Block.Keys;

    /// <summary>The versions of a key can continue in the next block, so a key is written only when the next key begins.</summary>
    private static ReadOnlyMemory<byte> KeepLive(ReadOnlyMemory<byte> block, ref KeyValue? latest, bool isLast)
    {
        var kept = new RecordWriter();
        kept.Begin(block.Length, BlockHeaderSize);
        for (var reader = new CompactReader(block[BlockHeaderSize..]); !reader.IsAtEnd;)
        {
            var isNextKey = KvCursor.ReadIsNextKey(ref reader, hasKey: latest is not null);
            if (isNextKey)
            {
                WriteIfLive(kept, latest);
            }

            var key = isNextKey ? reader.Bytes() : latest!.Key;
            latest = KvCursor.ReadVersion(ref reader, key);
        }

        if (isLast)
        {
            WriteIfLive(kept, latest);
        }

        var bytes = kept.Take();
        bytes.Span[0] = (byte)Block.Keys;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.Span[1..], bytes.Length - BlockHeaderSize);
        return bytes;
    }

    private static void WriteIfLive(RecordWriter block, KeyValue? version)
    {
        if (version is { IsDeletion: false })
        {
            KvCursor.Write(block, version, isFirst: true);
        }
    }
}
