using ActorCluster.Core.Events.Chunks;

namespace ActorCluster.Core.Events.Transfer;

/// <summary>Consecutive slices that become one chunk of the member's new state. They are usually all of one held chunk.</summary>
internal sealed class HeldRun
{
    private readonly List<HeldSlice> _slices = [];
    private readonly List<OffsetRange> _dropped = [];
    private EventTally _droppedEvents;

    public IEnumerable<EventChunk> Sources => _slices.Select(slice => slice.Batch.Chunk).Distinct();

    /// <summary>Whether its bytes can stay where they are.</summary>
    public bool IsWhole => Range == _slices[0].Batch.Chunk.Range && IsOnlyOf(_slices[0].Batch);

    /// <summary>About how many bytes must be written for it.</summary>
    public long NewBytes => IsWhole ? 0 : Sources.Sum(chunk => chunk.Bytes + (chunk.Kept.Count * EventLog.FrameBytes));

    private OffsetRange Range => new(_slices[0].Range.First, _slices[^1].Range.Last);

    public bool IsOnlyOf(HeldBatch batch) => _slices.TrueForAll(slice => slice.Batch == batch);

    /// <param name="slice">The next offsets.</param>
    /// <param name="dropped">Their events that the sender has dropped since.</param>
    public void Add(HeldSlice slice, IReadOnlyList<Event> dropped)
    {
        _slices.Add(slice);
        _dropped.AddRange(dropped.Select(each => new OffsetRange(each.Offset.Value, each.Offset.Value)));
        _droppedEvents += EventTally.Of(dropped);
    }

    /// <summary>The chunk. Unless it is whole, its events are read, and the result is in memory.</summary>
    public EventChunk Build()
    {
        var last = _slices[^1].Batch.Chunk;
        if (IsWhole)
        {
            return _dropped.Count == 0 ? last : last.Edited([], _dropped, last.Kept - _droppedEvents);
        }

        var dropped = _dropped.Select(range => range.First).ToHashSet();
        var reader = new SliceReader();
        List<Event> events = [.. _slices.SelectMany(reader.Read).Where(each => !dropped.Contains(each.Offset.Value))];
        return EventChunk.Of(Range, events.LastOrDefault()?.AtUnixMs ?? last.LastAtUnixMs, events);
    }
}

/// <summary>Reads slices in the order of their offsets, and decodes each chunk once.</summary>
internal sealed class SliceReader
{
    private EventChunk? _chunk;
    private Event[] _decoded = [];

    public IEnumerable<Event> Read(HeldSlice slice)
    {
        if (slice.Batch.Chunk != _chunk)
        {
            _decoded = slice.Batch.Chunk.Decode();
            _chunk = slice.Batch.Chunk;
        }

        return _chunk.EventsFrom(_decoded, slice.Range.First, slice.Range.Last);
    }
}
