namespace ActorCluster.Core.Events.Chunks;

/// <summary>Consecutive offsets, with both ends.</summary>
internal readonly record struct OffsetRange(long First, long Last)
{
    /// <summary>0 if it ends before it begins.</summary>
    public long Length => Math.Max(0, Last - First + 1);

    public OffsetRange Within(OffsetRange other) => new(Math.Max(First, other.First), Math.Min(Last, other.Last));
}

/// <summary>A number of events, and the sum of their <see cref="EventChunk.SizeOf"/>.</summary>
internal readonly record struct EventTally(long Count, long Bytes)
{
    public static EventTally operator +(EventTally a, EventTally b) => new(a.Count + b.Count, a.Bytes + b.Bytes);

    public static EventTally operator -(EventTally a, EventTally b) => new(a.Count - b.Count, a.Bytes - b.Bytes);

    public static EventTally Of(IEnumerable<Event> events) =>
        events.Aggregate(default(EventTally), (sum, each) => sum + new EventTally(1, EventChunk.SizeOf(each)));
}

/// <summary>The changes that a chunk's stored bytes do not have yet. Readers see them at once.</summary>
/// <param name="Original">The chunk as it is stored.</param>
/// <param name="Erased">In order.</param>
/// <param name="Dropped">In order, and apart from each other.</param>
internal sealed record ChunkEdits(EventChunk Original, long[] Erased, OffsetRange[] Dropped)
{
    private static readonly Comparer<OffsetRange> Overlap =
        Comparer<OffsetRange>.Create((a, b) => a.Last < b.First ? -1 : a.First > b.Last ? 1 : 0);

    public ChunkEdits With(IEnumerable<long> erased, IEnumerable<OffsetRange> dropped)
    {
        List<OffsetRange> joined = [];
        foreach (var range in Dropped.Concat(dropped).OrderBy(range => range.First))
        {
            if (joined is [.., var last] && range.First <= last.Last + 1)
            {
                joined[^1] = new(last.First, Math.Max(last.Last, range.Last));
            }
            else
            {
                joined.Add(range);
            }
        }

        return new(Original, [.. Erased.Union(erased).Order()], [.. joined]);
    }

    public bool IsDropped(long offset) => Array.BinarySearch(Dropped, new(offset, offset), Overlap) >= 0;

    public bool IsErased(long offset) => Array.BinarySearch(Erased, offset) >= 0;
}
