using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Loss;

namespace ActorCluster.Core.Events;

/// <summary>
/// Decides which chunks go to disk, and caches those that were read. It is local to a node: no answer depends on where a chunk is.
/// </summary>
internal sealed class EventArchive
{
    internal const long SmallestChunkBytes = SmallestFileBytes / 256;

    private const long SmallestFileBytes = 1 << 20;
    private const long MaxRewrittenBytes = 64 << 20;
    private const long MaxCachedBytes = 8 << 20;
    private const int BytesOfEventObject = 128;

    private readonly Func<IEnumerable<EventLog>> _logs;
    private readonly Lock _cacheGate = new();
    private readonly Dictionary<EventChunk, Event[]> _cache = [];
    private readonly Queue<EventChunk> _cached = [];
    private long _cachedBytes;

    /// <summary>A segment that was just linked may end with entries that were not applied yet, so it looks emptier than it is.</summary>
    private HashSet<IEventFile> _newSegments = [];

    internal EventArchive(Func<IEnumerable<EventLog>> logs) => _logs = logs;

    /// <summary>The bytes in files that the state still needs.</summary>
    public long UsedBytes => Usage.UsedBytes;

    internal FileUsage Usage { get; } = new();

    internal EventLosses Losses { get; } = new();

    /// <summary>Whether files may have batches as they were published.</summary>
    internal bool KeepsBatches { get; set; }

    /// <summary>Whether this state has had such a batch, in memory or in a file.</summary>
    internal bool HasHadBatches { get; set; }

    /// <summary>A smaller batch shares a chunk with others. The limit rises with the index, whose heap must not follow the disk.</summary>
    internal long SmallestBatchBytes => Math.Min(Usage.Chunks / 16, EventChunk.FullBytes);

    /// <summary>The bytes that were dropped before they reached a file. The journal has them until the next snapshot.</summary>
    internal long UnfiledDroppedBytes { get; set; }

    /// <summary>The size of all topics' events with their frames, in files or in memory. Any thread may read it.</summary>
    internal long RetainedBytes { get; set; }

    /// <summary>The bytes added to topics beyond those of commands, since this state was made or loaded: dead letters and traces.</summary>
    public long CopiedBytes { get; internal set; }

    /// <summary>The thread that is beginning a query, or 0. Writes wait for that thread, so it must not read a file.</summary>
    internal int QueryingThread { get; set; }

    /// <summary>The files that the state still needs.</summary>
    public IReadOnlyList<IEventFile> Files => [.. Usage.All];

    /// <summary>The chunks that are not on disk. Unlike <see cref="Plan(long)"/>, it may be asked while the state loads.</summary>
    public IReadOnlyList<EventChunk> InMemory() =>
        [.. _logs().SelectMany(log => ChunkMoves.Plan(log.Chunks, chunk => chunk.Place is null, KeepsBatches))];

    /// <summary>The chunks to write: those in memory, and those of files that are mostly unused or have erased events.</summary>
    /// <param name="atLeastBytes">Fewer bytes are not worth a file.</param>
    public IReadOnlyList<EventChunk> Plan(long atLeastBytes = SmallestFileBytes) => Plan(atLeastBytes, 50, MaxRewrittenBytes);

    /// <summary>Also rewrites files of which a tenth is unused, but only about so many bytes.</summary>
    internal IReadOnlyList<EventChunk> PlanToFree(long rewriteBytes) => Plan(SmallestFileBytes, 90, Math.Min(rewriteBytes, 1L << 30));

    /// <summary>The files that have erased events, or are retired.</summary>
    internal HashSet<IEventFile> FilesToRewrite() => _logs().SelectMany(log => log.Chunks)
        .Where(chunk => chunk.Erased.Count > 0).Select(chunk => chunk.Place?.File).OfType<IEventFile>().Concat(Usage.Retired).ToHashSet();

    private List<EventChunk> Plan(long atLeastBytes, int minUsedPercent, long rewriteBytes)
    {
        HashSet<IEventFile> sparse = [];
        var worthwhile = Usage.All.Except(_newSegments).Where(file => Usage.IsSparse(file, minUsedPercent));
        foreach (var file in FilesToRewrite().Union(worthwhile).TakeWhile(_ => rewriteBytes > 0))
        {
            sparse.Add(file);
            rewriteBytes -= Usage.BytesOf(file);
        }

        UncacheUnfiled();
        _newSegments = [];
        UnfiledDroppedBytes = 0;
        foreach (var log in _logs())
        {
            log.JoinGaps();
            log.DetachTail();
        }

        if (sparse.Count == 0 && _logs().Sum(log => log.BytesInMemory) < atLeastBytes)
        {
            return [];
        }

        List<EventChunk> chunks = [];
        foreach (var log in _logs())
        {
            // A quiet topic would otherwise add a tiny chunk to the index each time.
            log.Seal(atLeastBytes / 256);
            chunks.AddRange(
                ChunkMoves.Plan(log.Chunks, chunk => chunk.Place is not { } place || sparse.Contains(place.File), KeepsBatches));
        }

        return chunks;
    }

    /// <summary>These chunks are on disk now. Those that were removed meanwhile are passed over.</summary>
    public void Moved(IReadOnlyDictionary<EventChunk, ChunkPlace> places)
    {
        var moves = new ChunkMoves(places);
        var before = Usage.Segments.ToList();
        foreach (var log in _logs())
        {
            log.Move(moves);
        }

        _newSegments = [.. Usage.Segments.Except(before)];
    }

    internal long CacheBytes => _cachedBytes;

    internal void DropCache()
    {
        lock (_cacheGate)
        {
            _cache.Clear();
            _cached.Clear();
            _cachedBytes = 0;
        }
    }

    /// <summary>The result of <see cref="EventChunk.Decode"/>. Any thread may ask. No lock is held while a file is read.</summary>
    internal Event[] EventsOf(EventChunk chunk)
    {
        if (chunk.Kept.Count == 0)
        {
            return [];
        }

        chunk = chunk.Original;

        // Also if the chunk is cached, so that the mistake shows in every test.
        if (chunk.Place is not null && QueryingThread == Environment.CurrentManagedThreadId)
        {
            throw new InvalidOperationException("a query must read event files through EventLog.Read or a frozen log");
        }

        lock (_cacheGate)
        {
            if (_cache.TryGetValue(chunk, out var cached))
            {
                return cached;
            }
        }

        var events = chunk.Decode();
        lock (_cacheGate)
        {
            while (_cachedBytes > MaxCachedBytes)
            {
                var oldest = _cached.Dequeue();
                _cache.Remove(oldest);
                _cachedBytes -= WeightOf(oldest);
            }

            if (_cache.TryAdd(chunk, events))
            {
                _cached.Enqueue(chunk);
                _cachedBytes += WeightOf(chunk);
            }
        }

        return events;
    }

    /// <summary>The events of a chunk in memory may be slices of far larger arrays, which the cache does not count.</summary>
    private void UncacheUnfiled()
    {
        lock (_cacheGate)
        {
            for (var left = _cached.Count; left > 0; left--)
            {
                var chunk = _cached.Dequeue();
                if (chunk.Place is null)
                {
                    _cache.Remove(chunk);
                    _cachedBytes -= WeightOf(chunk);
                }
                else
                {
                    _cached.Enqueue(chunk);
                }
            }
        }
    }

    private static long WeightOf(EventChunk chunk) => chunk.Bytes + (chunk.Kept.Count * BytesOfEventObject);
}
