namespace ActorCluster.Core.Events.Chunks;

/// <summary>What retention needs of an event.</summary>
internal readonly record struct EventOutline(long Offset, long AtUnixMs, long Bytes)
{
    public static EventOutline Of(Event each) => new(each.Offset.Value, each.AtUnixMs, EventChunk.SizeOf(each));
}

/// <summary>
/// Remembers a topic's oldest events. Retention asks for them at every publish, and the archive's cache cannot hold the oldest chunks of
/// hundreds of topics. Frozen copies of a log share it, so that only one of them has to read the chunk.
/// </summary>
internal sealed class LogOutline
{
    private volatile Known _known = new(0, []);

    public long HeapBytes => _known.Events.Length * 24L;

    /// <summary>Takes the next events from an offset on.</summary>
    public void Set(long from, IEnumerable<Event> events) => _known = new(from, [.. events.Select(EventOutline.Of)]);

    /// <summary>The first event at an offset or later; null if that is unknown.</summary>
    public EventOutline? Find(long offset)
    {
        var (from, events) = _known;
        var at = events.FirstIndexWith(offset, static each => each.Offset);
        return offset >= from && at < events.Length ? events[at] : null;
    }

    private sealed record Known(long From, EventOutline[] Events);
}
