using System.Buffers.Binary;
using System.Collections.Immutable;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys;

/// <summary>Revisions that were skipped after a restore or a loss, because clients may have seen them with other contents.</summary>
/// <param name="First">The first one.</param>
/// <param name="End">The revision after the last one.</param>
/// <param name="IsProvisional">Whether the gap comes from a restore, and no leader has raised the revision since.</param>
internal readonly record struct RevisionGap(Revision First, Revision End, bool IsProvisional)
{
    public byte[] Key => Encode(First);

    public byte[] Value => [.. Encode(End), IsProvisional ? (byte)1 : (byte)0];

    public static RevisionGap Decode(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        new(new(BinaryPrimitives.ReadInt64BigEndian(key)), new(BinaryPrimitives.ReadInt64BigEndian(value)), value[sizeof(long)] == 1);

    private static byte[] Encode(Revision revision)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, revision.Value);
        return bytes;
    }
}

/// <summary>
/// The gaps in the revisions of a log, oldest first. Reads and watches treat a gap as compacted. Commands do not, because a stored entry
/// must keep the result that it had in its release.
/// </summary>
internal sealed record LostRevisions(ImmutableArray<RevisionGap> Gaps)
{
    public static readonly LostRevisions None = new([]);

    /// <summary>One row for each <see cref="RevisionGap"/>.</summary>
    public static readonly Table Rows = new(206);

    public static LostRevisions Read(IStoreReader store) =>
        new([.. store.Rows(Rows, [], []).Select(row => RevisionGap.Decode(row.Key, row.Value))]);

    /// <summary>The end of the gap that holds a revision; null if the revision is not lost.</summary>
    public Revision? EndOf(Revision revision)
    {
        foreach (var gap in Gaps)
        {
            if (gap.First <= revision && revision < gap.End)
            {
                return gap.End;
            }
        }

        return null;
    }

    /// <summary>Whether the keys are still as a restore has left them.</summary>
    public bool IsProvisionalAt(Revision newest) => Gaps is [.., { IsProvisional: true } last] && last.End == newest;

    /// <summary>Counts back from a revision, and leaves out the gaps. The result is below 1 if there are not that many.</summary>
    public long CountBack(Revision newest, long count)
    {
        var revision = newest.Value - count;
        foreach (var gap in Gaps.Reverse().Where(gap => gap.End <= newest))
        {
            revision -= revision < gap.End.Value ? gap.End.Value - gap.First.Value : 0;
        }

        return revision;
    }
}
