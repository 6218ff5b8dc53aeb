using System.Buffers.Binary;
using System.Text;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Keys;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Storage;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.StateMachine.Restoring;

/// <summary>
/// Turns a saved state into the one with which a restored log begins. Every kind of restore goes through here. The state is rewritten
/// block by block, because it may not fit into memory, and the result depends on nothing else, because all founders need the same bytes.
/// </summary>
internal static class RestoredState
{
    /// <summary>What a restore adds to the revision, until the first leader appends its <see cref="RaiseRevision"/>.</summary>
    public const long ProvisionalRaise = 1_000_000_000;

    /// <summary>The highest revision at which a log may begin. It leaves room for every later write.</summary>
    public const long MaxRevision = long.MaxValue / 2;

    /// <summary>Only a <see cref="RaiseRevision"/> leads here.</summary>
    private const long FirstTimedRevision = 1_000_000_000_000_000;

    /// <param name="blocks">As <see cref="StateCursor.Next"/> returns them. Anything after the state passes unchanged.</param>
    /// <param name="pausesCluster">For the default space: whether the cluster begins paused, even if it was saved running.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Of(IEnumerable<ReadOnlyMemory<byte>> blocks, bool pausesCluster)
    {
        using var source = blocks.GetEnumerator();
        var saved = source.MoveNext() ? new StateBeginning(source.Current) : throw new FormatException("the state is empty");
        var gap = new RevisionGap(saved.Revision.Next, RaisedRevision(saved), IsProvisional: true);
        yield return saved.At(gap.End);

        // The state's own rows come later, and so replace these.
        var isAdded = false;
        while (source.MoveNext())
        {
            var kind = KindOf(source.Current);
            if (!isAdded && kind is Block.Rows or Block.Index or Block.End)
            {
                isAdded = true;
                yield return RowsOf(gap, saved.NowUnixMs, pausesCluster);
            }

            yield return kind == Block.End ? CountOneMore(source.Current) : source.Current;
        }
    }

    /// <summary>A revision that follows the time must not run ahead of it, or the next restore could reach the same one.</summary>
    private static Revision RaisedRevision(StateBeginning saved) => new(saved.Revision.Value < FirstTimedRevision
        ? saved.Revision.Value + ProvisionalRaise
        : Math.Max(saved.Revision.Value + RaiseRevision.RevisionsPerMs, saved.NowUnixMs * RaiseRevision.RevisionsPerMs));

    private static ReadOnlyMemory<byte> RowsOf(RevisionGap gap, long savedUnixMs, bool pausesCluster)
    {
        var rows = new RecordWriter();
        rows.Begin(64, BlockHeaderSize);
        PortableRows.Write(rows, LostRevisions.Rows, gap.Key, gap.Value);
        PortableRows.Write(rows, ReusedOffsets.Rows, [], ReusedOffsets.RowOf(savedUnixMs));
        foreach (var key in pausesCluster ? PauseTable.KeysOfPausedCluster : [])
        {
            PortableRows.Write(rows, PauseTable.Rows, Encoding.UTF8.GetBytes(key), []);
        }

        return Finish(rows, Block.Rows);
    }

    private static ReadOnlyMemory<byte> CountOneMore(ReadOnlyMemory<byte> end)
    {
        var reader = new CompactReader(end[BlockHeaderSize..]);
        var rewritten = new RecordWriter();
        rewritten.Begin(end.Length + 1, BlockHeaderSize);
        rewritten.Number(reader.Number() + 1);
        while (!reader.IsAtEnd)
        {
            rewritten.Octet(reader.Octet());
            rewritten.Bytes(reader.Bytes().Span);
        }

        return Finish(rewritten, Block.End);
    }

    private static ReadOnlyMemory<byte> Finish(RecordWriter block, Block kind)
    {
        var bytes = block.Take();
        bytes.Span[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.Span[1..], bytes.Length - BlockHeaderSize);
        return bytes;
    }
}
