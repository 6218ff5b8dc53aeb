using System.Collections.Immutable;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>
/// The events of one topic: chunks, then a tail that is not yet a chunk. The first chunk, or the tail, may begin with removed events.
/// Events that are dropped from the middle leave gaps. This part reads and appends.
/// </summary>
internal sealed partial class EventLog(EventArchive archive)
{
    /// <summary>About what an event's time and lengths add to a chunk, and what its trace does.</summary>
    public const int FrameBytes = 16;
    private const int TraceBytes = 56;
    private const int LargestFrameBytes = 1024;

    /// <summary>Live readers are behind by at most a batch, and a change of thread would delay each of their events.</summary>
    private const int RecentChunks = 16;

    private LogOutline _outline = new();
    private ImmutableList<EventChunk> _chunks = [];
    private List<Event> _tail = [];
    private long _tailBytes;

    /// <summary>The index of the chunk that was read last. It may be out of date.</summary>
    private int _hint;

    public long First { get; private set => field = Counted(field, value, -FrameBytes); } = 1;

    public long Last { get; private set => field = Counted(field, value, FrameBytes); }

    /// <summary>The size of the events from <see cref="First"/> on.</summary>
    public long Bytes { get; private set => field = Counted(field, value, 1); }

    /// <summary>How many offsets from <see cref="First"/> on have no event.</summary>
    public long Gaps { get; set => field = Counted(field, value, -FrameBytes); }

    /// <summary>The last offset that a partition's retention has dropped. Gaps up to here may be losses; later ones are not.</summary>
    public long LostThrough { get; set; }

    /// <summary>How many events it has.</summary>
    public long Count => Last - First + 1 - Gaps;

    public ImmutableList<EventChunk> Chunks => _chunks;

    public IReadOnlyList<Event> Tail => _tail;

    /// <summary>About what a snapshot would have to copy, or leave in the heap.</summary>
    public long BytesInMemory => _tailBytes + _chunks.Where(chunk => chunk.Place is null).Sum(UnfiledBytesOf);

    /// <summary>What stays in the heap after a snapshot: the index of the chunks, and a tail that is too short to become one.</summary>
    public long HeapBytes => (_chunks.Count * 192L) + _outline.HeapBytes
        + (_tailBytes < EventArchive.SmallestChunkBytes ? (2 * _tailBytes) + (_tail.Count * 160L) : 0);

    /// <summary>When the first event was published; there must be one.</summary>
    public long OldestUnixMs => TimeOf(OutlineFrom(First)!.Value);

    /// <summary>As <see cref="OldestUnixMs"/>; null if a chunk would have to be read.</summary>
    public long? KnownOldestUnixMs => KnownOutlineFrom(First) is { } oldest ? TimeOf(oldest) : null;

    public List<TimeCeiling> Ceilings { get; private set; } = [];

    private long TailFirst => Last - _tail.Count + 1;

    public Event this[long offset]
    {
        get
        {
            if (offset >= TailFirst)
            {
                return _tail[(int)(offset - TailFirst)];
            }

            var chunk = ChunkOf(offset);
            var events = EventsOf(chunk);
            return events is [{ IsLost: true } standIn, ..] ? standIn with { Offset = new(offset) } : chunk.EventAt(events, offset);
        }
    }

    public Event? Find(long offset) => offset >= First && offset <= Last ? this[offset] : null;

    /// <summary>The events from one offset through another, without gaps. The log must not change meanwhile.</summary>
    public IEnumerable<Event> Between(long from, long through)
    {
        while (from <= through && from < TailFirst)
        {
            var chunk = ChunkOf(from);
            foreach (var each in chunk.EventsFrom(EventsOf(chunk), from, through))
            {
                yield return each;
            }

            from = chunk.Last + 1;
        }

        for (; from <= Math.Min(through, Last); from++)
        {
            if (this[from] is { IsGap: false } each)
            {
                yield return each;
            }
        }
    }

    /// <summary>The first offset from a given one on that is no gap; one after the last if there is none.</summary>
    public long NextKept(long from) => Between(from, Last).FirstOrDefault() switch
    {
        null => Last + 1,
        { IsLost: true } standIn => Math.Max(from, ChunkOf(standIn.Offset.Value).First),
        var kept => kept.Offset.Value,
    };

    /// <summary>Null if the offset is in the tail.</summary>
    public EventChunk? FindChunk(long offset) => offset < TailFirst ? ChunkOf(offset) : null;

    /// <summary>Whether the events from an offset on are few and in memory, so that a query may read them on the applying thread.</summary>
    public bool IsRecent(long from)
    {
        for (var at = _chunks.Count - 1; from < TailFirst && at >= 0 && _chunks[at].Last >= from; at--)
        {
            if (_chunks[at].Place is not null || _chunks[at].IsLost || _chunks.Count - at > RecentChunks)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Answers a query about the events from an offset on: at once if they are recent, and otherwise from a frozen copy.</summary>
    public QueryResult Read(long from, Func<EventLog, QueryResult> read)
    {
        if (IsRecent(from))
        {
            return read(this);
        }

        var frozen = Freeze();
        return new DeferredResult(() => read(frozen));
    }

    /// <summary>
    /// A copy that one other thread may read while this log changes. It does not keep its files from being deleted: a read that misses
    /// one is repeated on the current state.
    /// </summary>
    public EventLog Freeze()
    {
        var frozen = (EventLog)MemberwiseClone();
        frozen._live = _live ?? this;
        frozen._isForQuery = true;
        frozen._tail = [.. _tail];
        frozen.Ceilings = [.. Ceilings];
        return frozen;
    }

    /// <summary>Whether some events have more than so many bytes. It reads no file, and counts chunks and the tail whole.</summary>
    public bool IsLargerThan(long bytes, long from, int count)
    {
        if (Bytes <= bytes)
        {
            return false;
        }

        bytes -= TailFirst < from + count ? _tailBytes : 0;
        var at = IndexOf(from);
        for (; bytes >= 0 && at < _chunks.Count && _chunks[at].First < from + count; at++)
        {
            bytes -= _chunks[at].Bytes;
        }

        return bytes < 0;
    }

    public void Append(Event next)
    {
        // Before the event is added: live readers find the newest one without decoding a chunk.
        Seal(EventChunk.FullBytes);
        Restore(next);
    }

    /// <summary>Appends a batch as the bytes that it came in.</summary>
    public void Append(RawBatch batch, TraceContext? trace, long nowUnixMs)
    {
        if (batch.Bytes < archive.SmallestBatchBytes)
        {
            archive.CopiedBytes += batch.UnpackedBytes;
            foreach (var each in batch)
            {
                Append(each.StoredAt(Last + 1, nowUnixMs, trace));
            }

            return;
        }

        Seal(1);
        var published = PublishedForm.Of(trace);
        foreach (var (content, count, bytes, form) in batch.Pieces)
        {
            var range = new OffsetRange(Last + 1, Last + count);
            Restore(new EventChunk(range, nowUnixMs, new(count, bytes), content) { Batch = form is PublishedForm ? published : form });
        }
    }

    /// <summary>
    /// The first event comes whatever its size. Without <paramref name="countsTexts"/>, keys, types and message IDs count nothing: logged
    /// fetches must hand out what they always did. Gaps are left out, but for one at the stable end, which tells a reader its position.
    /// </summary>
    public List<Event> Slice(long from, int maxEvents, long maxBytes, bool countsTexts = false)
    {
        List<Event> slice = [];
        try
        {
            foreach (var next in Committed(from).Take(maxEvents))
            {
                maxBytes -= countsTexts ? EventChunk.SizeOf(next) : next.Data.Length + EventChunk.SizeOfHeaders(next.Headers);
                if (next.IsLost || (maxBytes < 0 && slice.Count > 0))
                {
                    return slice;
                }

                slice.Add(next);
            }
        }
        catch (LostEventsException) when (slice.Count > 0)
        {
            // The next read begins at the loss, and fails.
            return slice;
        }

        if (slice.Count < maxEvents && from <= Stable && slice.LastOrDefault()?.Offset.Value != Stable)
        {
            slice.Add(Event.Gap(Stable));
        }

        return slice;
    }

    public long OffsetOf(StartAt start) => start.Kind switch
    {
        StartKind.First => First,
        StartKind.Last => Math.Max(First, LastCommitted()),
        StartKind.Now => Stable + 1,
        StartKind.Offset => start.Value,
        _ => Math.Min(FirstSince(start.Value), Stable + 1),
    };

    /// <summary>Makes chunks of the tail, if it has so many bytes.</summary>
    public void Seal(long atLeastBytes)
    {
        if (_tailBytes < atLeastBytes)
        {
            return;
        }

        var end = (int)Math.Max(0, First - TailFirst);
        if (Gaps > 0 && _tail.Exists(each => each.IsGap))
        {
            List<Event> kept = [.. Between(TailFirst + end, Last)];
            var lastAtUnixMs = kept.LastOrDefault()?.AtUnixMs ?? _chunks.LastOrDefault()?.LastAtUnixMs ?? 0;
            _chunks = _chunks.Add(EventChunk.Of(new(TailFirst + end, Last), lastAtUnixMs, kept));
            end = _tail.Count;
        }

        for (var writer = new RecordWriter(); end < _tail.Count;)
        {
            var (begin, bytes) = (end, 0L);
            writer.Begin((int)Math.Min(_tailBytes + FrameBytes, EventChunk.FullBytes * 5 / 4), 0);
            for (; end < _tail.Count && writer.Length < EventChunk.FullBytes; end++)
            {
                var size = EventChunk.SizeOf(_tail[end]);
                if (size > EventChunk.FullBytes / 4)
                {
                    writer.Expect((int)size + LargestFrameBytes);
                }

                EventChunk.Write(writer, _tail[end]);
                bytes += size;
            }

            var range = new OffsetRange(TailFirst + begin, TailFirst + end - 1);
            _chunks = _chunks.Add(new EventChunk(range, _tail[end - 1].AtUnixMs, new(end - begin, bytes), writer.Take()));
        }

        (_tail, _tailBytes) = ([], 0);
    }

    /// <summary>Begins a log from a snapshot.</summary>
    /// <param name="first">Its first event.</param>
    /// <param name="stored">The first event that the snapshot has.</param>
    /// <param name="removedBytes">The size of the events between the two.</param>
    public void Restore(long first, long stored, long removedBytes) => (First, Last, Bytes) = (first, stored - 1, -removedBytes);

    public void Restore(EventChunk chunk)
    {
        _chunks = _chunks.Add(chunk);
        archive.Usage.Use(chunk);
        if (chunk.IsLost)
        {
            archive.Losses.Add(this, chunk);
        }

        archive.HasHadBatches |= chunk.Batch is not null;
        (Last, Bytes) = (chunk.Last, Bytes + chunk.Bytes);
    }

    public void Restore(Event next)
    {
        var size = EventChunk.SizeOf(next);
        _tail.Add(next);
        _tailBytes += size + FrameBytes + (next.Trace is null ? 0 : TraceBytes);
        (Last, Bytes) = (Last + 1, Bytes + size);
    }

    /// <returns>Whether the tail has that event.</returns>
    public bool RestoreTrace(long offset, TraceContext? trace)
    {
        if (offset < TailFirst || offset > Last)
        {
            return false;
        }

        _tail[(int)(offset - TailFirst)] = this[offset] with { Trace = trace };
        return true;
    }

    /// <summary>The first offset that was published at a time or later; one after the last if there is none.</summary>
    public long FirstSince(long unixMs)
    {
        var index = _chunks.FirstIndexWith(unixMs, chunk => Ceilings.Limit(chunk.Last, chunk.LastAtUnixMs));
        var offset = Math.Max(First, index < _chunks.Count ? _chunks[index].First : TailFirst);
        for (; OutlineFrom(offset) is { } next; offset = next.Offset + 1)
        {
            if (TimeOf(next) >= unixMs)
            {
                return next.Offset;
            }
        }

        return Last + 1;
    }

    private long TimeOf(EventOutline each) => Ceilings.Limit(each.Offset, each.AtUnixMs);

    /// <summary>The first event at an offset or later; null if there is none.</summary>
    private EventOutline? OutlineFrom(long offset)
    {
        if (KnownOutlineFrom(offset) is { } known)
        {
            return known;
        }

        var next = Between(offset, Last).FirstOrDefault();
        if (offset == First && next?.Offset.Value is { } found)
        {
            _outline.Set(offset, Between(found, FindChunk(found)?.Last ?? found));
        }

        return next is null ? null : EventOutline.Of(next);
    }

    private EventOutline? KnownOutlineFrom(long offset) =>
        offset >= TailFirst && Find(offset) is { IsGap: false } recent ? EventOutline.Of(recent) : _outline.Find(offset);

    private EventChunk ChunkOf(long offset)
    {
        if (_hint < _chunks.Count && _chunks[_hint] is var hinted && hinted.First <= offset && offset <= hinted.Last)
        {
            return hinted;
        }

        _hint = IndexOf(offset);
        return _chunks[_hint];
    }

    /// <summary>The number of chunks for an offset in the tail.</summary>
    private int IndexOf(long offset) => _chunks.FirstIndexWith(offset, static chunk => chunk.Last);

    /// <summary>Adds a number's change to the size of all topics, and returns its new value.</summary>
    private long Counted(long before, long after, int bytesEach)
    {
        archive.RetainedBytes += (after - before) * bytesEach;
        return after;
    }
}
