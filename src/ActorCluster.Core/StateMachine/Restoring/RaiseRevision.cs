using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Keys;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.StateMachine.Restoring;

/// <summary>
/// Raises the revision to the time in microseconds. It is then above every revision that was given out before, also by an earlier restore
/// of the same backup, unless a log has made more than a million revisions a second or the clock has gone back.
/// </summary>
/// <param name="IsAfterLoss">True after an accepted loss. Otherwise it applies only once, to a state that a restore has just made.</param>
internal sealed record RaiseRevision(bool IsAfterLoss) : RuleOperation
{
    public const long RevisionsPerMs = 1000;

    public static RaiseRevision Decode(ReadOnlyMemory<byte> bytes) =>
        bytes.Span is [0 or 1] ? new(bytes.Span[0] == 1) : throw new FormatException("a raise of the revision has an unknown part");

    public byte[] Encode() => [IsAfterLoss ? (byte)1 : (byte)0];

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        var keys = context.Get<KvStore>();
        if (IsAfterLoss || keys.Lost.IsProvisionalAt(keys.Revision))
        {
            // A client that has read the restored keys may watch from the next revision.
            var first = IsAfterLoss ? keys.Revision.Next : keys.Revision.Next.Next;
            var end = new Revision(Math.Max(context.NowUnixMs * RevisionsPerMs, first.Value));
            Record(context.Store, keys, new(first, end, IsProvisional: false));
            keys.SkipTo(end);
        }

        if (IsAfterLoss)
        {
            ReusedOffsets.Mark(context.Store, context.NowUnixMs - 1);
        }

        return new RevisionRaised();
    }

    private static void Record(IStore store, KvStore keys, RevisionGap gap)
    {
        foreach (var compacted in keys.Lost.Gaps.Where(each => each.End <= keys.CompactedRevision))
        {
            store.Delete(LostRevisions.Rows, compacted.Key);
        }

        store.Put(LostRevisions.Rows, gap.Key, gap.Value);
        keys.Lost = LostRevisions.Read(store);
    }
}

internal sealed record RevisionRaised : LocalResult;
