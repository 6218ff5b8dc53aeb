using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>
/// The offsets after a partition's last readable record, which transactions have filled with markers and aborted records.
/// <code>
/// 0 record   1 commit   2 aborted   3 abort      From = 1, To = 4
/// </code>
/// A group that has committed offset 1 has read everything, so retention may move the partition's start to 4. The group's next fetch
/// from 1 must then continue at 4. An error would reset it to the partition's end, past any new records.
/// </summary>
/// <param name="From">One after the last record before <paramref name="To"/> that is neither open nor aborted.</param>
/// <param name="To">One after the last transactional record or marker.</param>
/// <param name="Start">The partition's first offset when this was stored.</param>
/// <param name="Resumable">The result of <see cref="FirstResumable"/> at that time.</param>
internal readonly record struct PartitionTail(long From, long To, long Start, long Resumable)
{
    /// <summary>Topic, partition → the four numbers. Only a partition that was in a transaction has a row.</summary>
    private static readonly Table Tails = new(232);

    public static PartitionTail Of(IStoreReader rows, PartitionView view) => rows.Get(Tails, KeyOf(view)) is { } row
        ? FieldCoding.Decode(row, static (ref from) => new PartitionTail(from.Number(), from.Number(), from.Number(), from.Number()))
        : default;

    /// <summary>Notes that a transaction is about to append records or a marker.</summary>
    /// <param name="store">Has the rows.</param>
    /// <param name="view">The partition before the change.</param>
    /// <param name="count">The number of new offsets.</param>
    /// <param name="committedEnd">One after the last record that the marker commits; 0 for none.</param>
    public static void Extend(IStore store, PartitionView view, long count, long committedEnd = 0)
    {
        var tail = Of(store, view);
        var from = tail.To == view.Next ? Math.Max(tail.From, committedEnd) : view.Next;
        store.PutNumbers(Tails, KeyOf(view), from, view.Next + count, view.Start, tail.FirstResumable(view));
    }

    public static void Clear(IStore store, string topic)
    {
        foreach (var row in store.RowsWithPrefix(Tails, new StoreKey().Text(topic)))
        {
            store.Delete(Tails, row.Key);
        }
    }

    /// <summary>The offset at which a group has no lag. An open transaction counts as unread.</summary>
    public long ReadableEnd(PartitionView view) => To == view.Next && view.FirstOpen == long.MaxValue ? From : view.Next;

    /// <summary>The lowest offset from which a consumer has lost no record to retention.</summary>
    public long FirstResumable(PartitionView view) =>
        From < view.Start && view.Start <= Math.Min(To, view.FirstOpen) ? From
        : view.Start == Start ? Resumable
        : view.Start;

    private static StoreKey KeyOf(PartitionView view) => new StoreKey().Text(view.Topic).Number(view.Index);
}
