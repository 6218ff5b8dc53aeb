namespace ActorCluster.Core.Events;

/// <summary>
/// Decides which chunks go to disk, and caches those that were read. It is local to a node: no answer depends on where a chunk is.
/// </summary>
public sealed class EventArchive
{
    internal const long SmallestChunkBytes = SmallestFileBytes / 256;

    private const long SmallestFileBytes = 1 << 20;
    private const long MaxRewrittenBytes = 64 << 20;
    private const long MaxCachedBytes = 8 << 20;
    private const int BytesOfEventObject = 128;

    private readonly Func<IEnumerable<EventLog>> _logs;
    private readonly Dictionary<IEventFile, long> _usedBytes = [];
    private readonly Lock _cacheGate = new();
    private readonly Dictionary<EventChunk, Event[]> _cache = [];
    private readonly Queue<EventChunk> _cached = [];
    private long _cachedBytes;

    internal EventArchive(Func<IEnumerable<EventLog>> logs) => _logs = logs;

    /// <summary>The bytes in files that the state still needs.</summary>
    public long UsedBytes { get; private set; }

    /// <summary>The size of all topics' events with their frames, in files or in memory. Any thread may read it.</summary>
    internal long RetainedBytes { get; set; }

    /// <summary>The bytes added to topics beyond those of commands, since this state was made or loaded: dead letters and traces.</summary>
    public long CopiedBytes { get; internal set; }

    /// <summary>The thread that is beginning a query, or 0. Writes wait for that thread, so it must not read a file.</summary>
    internal int QueryingThread { get; set; }

    /// <summary>The files that the state still needs.</summary>
    public IReadOnlyList<IEventFile> Files => [.. _usedBytes.Keys];

    /// <summary>The chunks that are not on disk. Unlike <see cref="Plan(long)"/>, it may be asked while the state loads.</summary>
    public IReadOnlyList<EventChunk> InMemory() => [.. _logs().SelectMany(log => log.Chunks).Where(chunk => chunk.Place is null)];

    /// <summary>The chunks to write: those in memory, and those of files that are mostly unused or have erased events.</summary>
    /// <param name="atLeastBytes">Fewer bytes are not worth a file.</param>
    public IReadOnlyList<EventChunk> Plan(long atLeastBytes = SmallestFileBytes) => Plan(atLeastBytes, 50, MaxRewrittenBytes);

    /// <summary>Also rewrites files of which a tenth is unused, but only about so many bytes.</summary>
    internal IReadOnlyList<EventChunk> PlanToFree(long rewriteBytes) => Plan(SmallestFileBytes, 90, Math.Min(rewriteBytes, 1L << 30));

    internal HashSet<IEventFile> FilesWithErasedEvents() => _logs().SelectMany(log => log.Chunks)
        .Where(chunk => chunk.Erased.Count > 0).Select(chunk => chunk.Place?.File).OfType<IEventFile>().ToHashSet();

    private List<EventChunk> Plan(long atLeastBytes, int minUsedPercent, long rewriteBytes)
    {
        HashSet<IEventFile> sparse = [];
        var (rewritten, withErased) = (0L, FilesWithErasedEvents());
        foreach (var (file, used) in _usedBytes)
        {
            if ((used < file.Length * minUsedPercent / 100 || withErased.Contains(file)) && rewritten < rewriteBytes)
            {
                sparse.Add(file);
                rewritten += used;
            }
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
            chunks.AddRange(log.Chunks.Where(chunk => chunk.Place is not { } place || sparse.Contains(place.File)));
        }

        return chunks;
    }

    /// <summary>These chunks are on disk now. Those that were removed meanwhile are passed over.</summary>
    public void Moved(IReadOnlyDictionary<EventChunk, ChunkPlace> places)
    {
        var byOriginal = places.ToDictionary(written => written.Key.Original);
        foreach (var log in _logs())
        {
            log.Move(byOriginal);
        }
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

    internal void Use(EventChunk chunk) => Count(chunk, 1);

    internal void Forget(EventChunk chunk) => Count(chunk, -1);

    /// <summary>So many more bytes of a file are needed, or fewer.</summary>
    private void Count(IEventFile file, long bytes)
    {
        UsedBytes += bytes;
        _usedBytes[file] = _usedBytes.GetValueOrDefault(file) + bytes;
        if (_usedBytes[file] == 0)
        {
            _usedBytes.Remove(file);
        }
    }

    /// <summary>Any thread may ask. No lock is held while a file is read.</summary>
    internal Event[] EventsOf(EventChunk chunk)
    {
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

    private static long WeightOf(EventChunk chunk) => chunk.Bytes + ((long)chunk.Count * BytesOfEventObject);

    private void Count(EventChunk chunk, int sign)
    {
        if (chunk.Place is { } place)
        {
            Count(place.File, sign * place.Length);
        }
    }
}
