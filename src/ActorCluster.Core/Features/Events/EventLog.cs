using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events;

/// <summary>
/// The events of one topic: chunks, then a tail that is not yet a chunk. The first chunk, or the tail, may begin with removed events.
/// </summary>
internal sealed class EventLog(EventArchive archive)
{
    /// <summary>About what an event's time and lengths add to a chunk, and what its trace does.</summary>
    private const int FrameBytes = 16;
    private const int TraceBytes = 56;
    private const int LargestFrameBytes = 1024;

    /// <summary>Live readers are behind by at most a batch, and a change of thread would delay each of their events.</summary>
    private const int RecentChunks = 16;

    /// <summary>Frozen copies share it, so that only one of them has to read the first chunk.</summary>
    private readonly StrongBox<Outline?> _outline = new();
    private ImmutableList<EventChunk> _chunks = [];
    private List<Event> _tail = [];
    private long _tailBytes;

    /// <summary>The index of the chunk that was read last. It may be out of date.</summary>
    private int _hint;

    public long First { get; private set => field = Counted(field, value, -FrameBytes); } = 1;

    public long Last { get; private set => field = Counted(field, value, FrameBytes); }

    /// <summary>The size of the events from <see cref="First"/> on.</summary>
    public long Bytes { get; private set => field = Counted(field, value, 1); }

    public IReadOnlyList<EventChunk> Chunks => _chunks;

    public IReadOnlyList<Event> Tail => _tail;

    public long BytesInMemory => _tailBytes + _chunks.Where(chunk => chunk.Place is null).Sum(chunk => (long)chunk.Stored().Length);

    /// <summary>What stays in the heap after a snapshot: the index of the chunks, and a tail that is too short to become one.</summary>
    public long HeapBytes => (_chunks.Count * 128L) + ((_outline.Value?.Events.Length ?? 0) * 16L)
        + (_tailBytes < EventArchive.SmallestChunkBytes ? (2 * _tailBytes) + (_tail.Count * 160L) : 0);

    /// <summary>When the first event was published; there must be one.</summary>
    public long OldestUnixMs => Ceilings.Limit(First, OutlineOf(First).AtUnixMs);

    /// <summary>As <see cref="OldestUnixMs"/>; null if a chunk would have to be read.</summary>
    public long? KnownOldestUnixMs => KnownOutlineOf(First) is { } oldest ? Ceilings.Limit(First, oldest.AtUnixMs) : null;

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
            return archive.EventsOf(chunk)[offset - chunk.First];
        }
    }

    public Event? Find(long offset) => offset >= First && offset <= Last ? this[offset] : null;

    /// <summary>Whether the events from an offset on are few and in memory, so that a query may read them on the applying thread.</summary>
    public bool IsRecent(long from)
    {
        for (var at = _chunks.Count - 1; from < TailFirst && at >= 0 && _chunks[at].Last >= from; at--)
        {
            if (_chunks[at].Place is not null || _chunks.Count - at > RecentChunks)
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
        var at = FirstChunkWith(from, static chunk => chunk.Last);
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

    /// <summary>
    /// The first event comes whatever its size. Without <paramref name="countsTexts"/>, keys, types and message IDs count nothing: logged
    /// fetches must hand out what they always did.
    /// </summary>
    public List<Event> Slice(long from, int maxEvents, long maxBytes, bool countsTexts = false)
    {
        List<Event> slice = [];
        for (var offset = from; offset <= Last && slice.Count < maxEvents; offset++)
        {
            var next = this[offset];
            maxBytes -= countsTexts ? EventChunk.SizeOf(next) : next.Data.Length + EventChunk.SizeOfHeaders(next.Headers);
            if (maxBytes < 0 && slice.Count > 0)
            {
                break;
            }

            slice.Add(next);
        }

        return slice;
    }

    public long OffsetOf(StartAt start) => start.Kind switch
    {
        StartKind.First => First,
        StartKind.Last => Math.Max(First, Last),
        StartKind.Now => Last + 1,
        StartKind.Offset => start.Value,
        _ => FirstSince(start.Value),
    };

    /// <summary>Removes events up to and with an offset, and then more while the rest is too large and more than one.</summary>
    public void Trim(long through, long maxBytes = long.MaxValue)
    {
        var passed = 0;
        while (First <= through || (Bytes > maxBytes && First < Last))
        {
            var chunk = passed < _chunks.Count ? _chunks[passed] : null;
            var isWhole = chunk?.First == First && (chunk.Last <= through || Bytes - chunk.Bytes > maxBytes);
            Bytes -= isWhole ? chunk!.Bytes : OutlineOf(First).Bytes;
            First += isWhole ? chunk!.Count : 1;
            if (First > chunk?.Last)
            {
                archive.Forget(_chunks[passed++]);
            }
        }

        _chunks = _chunks.RemoveRange(0, passed);
        if (First > Last)
        {
            (_tail, _tailBytes) = ([], 0);
            _outline.Value = null;
        }
    }

    /// <summary>Makes chunks of the tail, if it has so many bytes.</summary>
    public void Seal(long atLeastBytes)
    {
        if (_tailBytes < atLeastBytes)
        {
            return;
        }

        var writer = new RecordWriter();
        for (var end = (int)Math.Max(0, First - TailFirst); end < _tail.Count;)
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

            _chunks = _chunks.Add(new EventChunk(TailFirst + begin, end - begin, _tail[end - 1].AtUnixMs, bytes, writer.Take()));
        }

        (_tail, _tailBytes) = ([], 0);
    }

    /// <summary>Hides events at once. Their bytes go when their chunks are next written.</summary>
    public void Erase(IEnumerable<long> offsets)
    {
        var stored = _chunks.Count > 0 ? _chunks[0].First : TailFirst;
        foreach (var same in offsets.Where(offset => offset >= stored).GroupBy(offset => FirstChunkWith(offset, static each => each.Last)))
        {
            if (same.Key < _chunks.Count)
            {
                _chunks = _chunks.SetItem(same.Key, _chunks[same.Key].Erasing(same));
                continue;
            }

            foreach (var offset in same)
            {
                _tail[(int)(offset - TailFirst)] = this[offset].Erased();
            }
        }
    }

    /// <param name="places">By <see cref="EventChunk.Original"/>: the chunks that were written, and where.</param>
    public void Move(IReadOnlyDictionary<EventChunk, KeyValuePair<EventChunk, ChunkPlace>> places)
    {
        foreach (var (i, chunk) in _chunks.Index())
        {
            if (places.TryGetValue(chunk.Original, out var written))
            {
                archive.Forget(chunk);
                _chunks = _chunks.SetItem(i, chunk.MovedTo(written.Value, written.Key));
                archive.Use(_chunks[i]);
            }
        }
    }

    /// <summary>Begins a log from a snapshot.</summary>
    /// <param name="first">Its first event.</param>
    /// <param name="stored">The first event that the snapshot has.</param>
    /// <param name="removedBytes">The size of the events between the two.</param>
    public void Restore(long first, long stored, long removedBytes) => (First, Last, Bytes) = (first, stored - 1, -removedBytes);

    public void Restore(EventChunk chunk)
    {
        _chunks = _chunks.Add(chunk);
        archive.Use(chunk);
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
        var index = FirstChunkWith(unixMs, chunk => Ceilings.Limit(chunk.Last, chunk.LastAtUnixMs));
        var offset = Math.Max(First, index < _chunks.Count ? _chunks[index].First : TailFirst);
        while (offset <= Last && Ceilings.Limit(offset, OutlineOf(offset).AtUnixMs) < unixMs)
        {
            offset++;
        }

        return offset;
    }

    /// <summary>
    /// The time and size of an event. Retention asks at every publish, and the archive's cache cannot hold the oldest chunks of hundreds
    /// of topics, so those of the first chunk are remembered here.
    /// </summary>
    private (long AtUnixMs, long Bytes) OutlineOf(long offset)
    {
        if (KnownOutlineOf(offset) is { } known)
        {
            return known;
        }

        if (offset == First)
        {
            var chunk = ChunkOf(offset);
            _outline.Value = new(chunk.First, Array.ConvertAll(archive.EventsOf(chunk), Outline.Of));
        }

        return Outline.Of(this[offset]);
    }

    private (long AtUnixMs, long Bytes)? KnownOutlineOf(long offset) =>
        offset >= TailFirst ? Outline.Of(this[offset]) : _outline.Value?.Find(offset);

    private EventChunk ChunkOf(long offset)
    {
        if (_hint < _chunks.Count && _chunks[_hint] is var hinted && hinted.First <= offset && offset <= hinted.Last)
        {
            return hinted;
        }

        _hint = FirstChunkWith(offset, static chunk => chunk.Last);
        return _chunks[_hint];
    }

    private int FirstChunkWith(long atLeast, Func<EventChunk, long> valueOf)
    {
        var (low, high) = (0, _chunks.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = valueOf(_chunks[middle]) < atLeast ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Adds a number's change to the size of all topics, and returns its new value.</summary>
    private long Counted(long before, long after, int bytesEach)
    {
        archive.RetainedBytes += (after - before) * bytesEach;
        return after;
    }

    private sealed record Outline(long First, (long AtUnixMs, long Bytes)[] Events)
    {
        public static (long AtUnixMs, long Bytes) Of(Event each) => (each.AtUnixMs, EventChunk.SizeOf(each));

        public (long AtUnixMs, long Bytes)? Find(long offset) =>
            offset >= First && offset < First + Events.Length ? Events[offset - First] : null;
    }
}
