using ActorCluster.Core.Events.Loss;

namespace ActorCluster.Core.Events.Chunks;

/// <content>The reads of a search, which uses a frozen log.</content>
internal sealed partial class EventLog
{
    /// <summary>The offsets of the chunks that may have events from one time until before another. It reads no chunk.</summary>
    public OffsetRange OffsetsAround(long sinceUnixMs, long untilUnixMs)
    {
        var first = FirstChunkSince(sinceUnixMs)?.First ?? TailFirst;
        if (FirstChunkSince(untilUnixMs) is not { } end)
        {
            return new(first, Last);
        }

        // All events of a batch have the same time. Any other chunk may begin earlier.
        return new(first, end.Batch is null ? end.Last : end.First - 1);
    }

    /// <summary>The offsets of the chunk, or of the tail, that has an offset.</summary>
    public OffsetRange PieceAt(long offset) => FindChunk(offset)?.Range ?? new(TailFirst, Last);

    /// <summary>
    /// The events in a part of one <see cref="PieceAt"/>. A scan must not replace the cached chunks, because consumer groups would then
    /// read their files on the applying thread.
    /// </summary>
    /// <exception cref="LostEventsException">The chunk is lost.</exception>
    public IEnumerable<Event> ReadUncached(OffsetRange part)
    {
        if (FindChunk(part.First) is not { } chunk)
        {
            return Between(part.First, part.Last);
        }

        if (!TryRead(chunk, static (_, each) => each.Decode(), out var decoded))
        {
            throw new LostEventsException(LossOf(chunk));
        }

        return chunk.EventsFrom(decoded, part.First, part.Last);
    }

    private EventChunk? FirstChunkSince(long unixMs) =>
        _chunks.ElementAtOrDefault(_chunks.FirstIndexWith(unixMs, chunk => Ceilings.Limit(chunk.Last, chunk.LastAtUnixMs)));
}
