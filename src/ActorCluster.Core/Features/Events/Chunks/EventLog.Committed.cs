using System.Collections.Immutable;

namespace ActorCluster.Core.Events.Chunks;

/// <content>The log as the topic's own readers see it: without the open and aborted records of Kafka's transactions.</content>
internal sealed partial class EventLog
{
    /// <summary>Bounds the search for the last event.</summary>
    private const int MaxHiddenAtEnd = 4096;

    /// <summary>The first offset of an open transaction; <see cref="long.MaxValue"/> if there is none.</summary>
    public long FirstOpen { get; set; } = long.MaxValue;

    /// <summary>The aborted records that the log may still have, in order.</summary>
    public ImmutableList<OffsetRange> Aborted { get; set; } = [];

    /// <summary>The last offset before any open transaction. It never goes back.</summary>
    public long Stable => Math.Min(Last, Math.Max(FirstOpen, First) - 1);

    /// <summary>The first aborted range that ends at an offset or later.</summary>
    public OffsetRange? AbortedFrom(long offset) =>
        Aborted.FirstIndexWith(offset, static range => range.Last) is var index && index < Aborted.Count ? Aborted[index] : null;

    /// <summary>Whether an event is an aborted record, or only marks the end of a transaction.</summary>
    public bool IsHidden(Event each) => each.IsMarker || AbortedFrom(each.Offset.Value)?.First <= each.Offset.Value;

    /// <summary>The events from an offset through <see cref="Stable"/>, but for hidden ones.</summary>
    public IEnumerable<Event> Committed(long from)
    {
        while (from <= Stable)
        {
            var aborted = AbortedFrom(from) ?? new(Last + 1, Last);
            foreach (var each in Between(from, Math.Min(Stable, aborted.First - 1)))
            {
                if (!each.IsMarker)
                {
                    yield return each;
                }
            }

            from = aborted.Last + 1;
        }
    }

    private long LastCommitted()
    {
        var offset = Stable;
        for (var left = MaxHiddenAtEnd; left > 0 && Find(offset) is { } each && (each.IsGap || IsHidden(each)); left--)
        {
            offset = Math.Min(offset, AbortedFrom(offset)?.First ?? offset) - 1;
        }

        return offset;
    }
}
