using ActorCluster.Core.Events.Loss;

namespace ActorCluster.Core.Events.Chunks;

/// <content>
/// Reads chunks that may be lost. A query reads a frozen log, and fails with the lost offsets. A rule cannot fail, so it gets stand-ins
/// (<see cref="Event.IsLost"/>): retention counts them, and groups, compaction and indexing wait before them.
/// </content>
internal sealed partial class EventLog
{
    /// <summary>The log that this one is a frozen copy of; otherwise null.</summary>
    private EventLog? _live;
    private bool _isForQuery;

    public string Topic { get; init; } = "";

    /// <summary>Whether the log still needs a chunk's stored bytes. Any thread may ask.</summary>
    public bool Holds(EventChunk chunk)
    {
        var chunks = _chunks;
        var current = chunks.ElementAtOrDefault(chunks.FirstIndexWith(chunk.Last, static each => each.Last));
        return current is { Kept.Count: > 0 } && current.Original == chunk.Original;
    }

    public LostEvents OffsetsOf(EventChunk chunk) => new(Topic, Math.Max(First, chunk.First), chunk.Last);

    /// <summary>The loss that an earlier read has found at an offset, or right after the gap there.</summary>
    public LostEvents? KnownLossAt(long offset)
    {
        for (var at = IndexOf(offset); offset >= First && at < _chunks.Count; at++)
        {
            if (_chunks[at] is { Kept.Count: > 0 } chunk)
            {
                return archive.Losses.Contains(chunk) ? LossOf(chunk) : null;
            }
        }

        return null;
    }

    /// <exception cref="LostEventsException">The chunk is lost.</exception>
    public ReadOnlyMemory<byte> StoredOf(EventChunk chunk) =>
        TryRead(chunk, static (_, each) => each.Stored(), out var stored) ? stored : throw new LostEventsException(LossOf(chunk));

    /// <summary>Reads a chunk from its file, and brings the list of losses up to date. Any thread may call it.</summary>
    public void Probe(EventChunk chunk)
    {
        if (TryRead(chunk, static (_, each) => each.Stored(), out _))
        {
            archive.Losses.Remove(chunk);
        }
    }

    /// <summary>Whether a chunk is known to be lost, and a further read fails too. Any thread may ask.</summary>
    public bool IsStillLost(EventChunk chunk) =>
        chunk.IsLost || (archive.Losses.Contains(chunk) && !TryRead(chunk, static (_, each) => each.Stored(), out _));

    /// <summary>Whether a failed read means that a chunk's events are lost. If so, the loss is recorded. Any thread may call it.</summary>
    public bool NoteLoss(EventChunk chunk, Exception failure)
    {
        // A query may refer to a file that was rewritten and deleted since. That read is repeated instead.
        var live = _live ?? this;
        var isCurrent = (_isForQuery ? live : this).Holds(chunk);
        var isLost = archive.Losses.IsOnlyCopy && chunk.Place?.File is IBatchFile file && file.IsDamage(failure) && isCurrent;
        if (isLost)
        {
            archive.Losses.Add(live, chunk);
        }

        return isLost;
    }

    /// <summary>A copy for a rule, which gets stand-ins as from this log.</summary>
    public EventLog Copy()
    {
        var copy = Freeze();
        copy._isForQuery = false;
        return copy;
    }

    private LostEvents LossOf(EventChunk chunk) =>
        archive.Losses.List().Find(lost => lost.Topic == Topic && lost.First <= chunk.Last && chunk.Last <= lost.Last) ?? OffsetsOf(chunk);

    private Event[] EventsOf(EventChunk chunk)
    {
        if (TryRead(chunk, static (from, each) => from.EventsOf(each), out var events))
        {
            return events;
        }

        return _isForQuery ? throw new LostEventsException(LossOf(chunk)) : StandInsFor(chunk);
    }

    private bool TryRead<T>(EventChunk chunk, Func<EventArchive, EventChunk, T> read, out T result)
    {
        result = default!;
        if (chunk.IsLost)
        {
            return false;
        }

        try
        {
            result = read(archive, chunk);
            return true;
        }
        catch (Exception failure) when (NoteLoss(chunk, failure))
        {
            return false;
        }
    }

    /// <summary>The stand-ins have the number and the total size of the chunk's retained events, so the log's totals stay exact.</summary>
    private Event[] StandInsFor(EventChunk chunk)
    {
        var (count, bytes) = RetainedOf(chunk);
        List<Event> standIns = [];

        // The gaps of a compacted chunk are unknown. Its last offsets are used, so that a reader inside it cannot pass unnoticed.
        for (var offset = chunk.Last; offset >= Math.Max(First, chunk.First) && standIns.Count < count; offset--)
        {
            if (chunk.Edits?.IsDropped(offset) != true)
            {
                var share = (int)(bytes / (count - standIns.Count));
                bytes -= share;
                standIns.Add(new(new(offset), chunk.LastAtUnixMs, "", "", default) { IsLost = true, ErasedBytes = share });
            }
        }

        standIns.Reverse();
        return [.. standIns];
    }

    /// <summary>Counts a chunk's events from <see cref="First"/> on, without reading it.</summary>
    private EventTally RetainedOf(EventChunk chunk) =>
        chunk.First >= First ? chunk.Kept : new EventTally(Count, Bytes) - Measure(chunk.Last + 1, Last);
}
