namespace ActorCluster.Core.Events.Chunks;

/// <summary>Counts how much of each file the state still needs, and so which files are worth rewriting.</summary>
internal sealed class FileUsage
{
    /// <summary>Follows each chunk in a file that is no segment.</summary>
    private const int ChecksumBytes = sizeof(uint);

    private readonly Dictionary<IEventFile, Usage> _files = [];

    public long UsedBytes { get; private set; }

    /// <summary>How many chunks of all topics are in files.</summary>
    public long Chunks { get; private set; }

    public IEnumerable<IEventFile> All => _files.Keys;

    /// <summary>The files that the journal has written.</summary>
    public IEnumerable<IEventFile> Segments => All.Where(file => _files[file].IsSegment);

    /// <summary>The other files that have bytes of removed events.</summary>
    public IEnumerable<IEventFile> WithRemovedEvents =>
        All.Where(file => _files[file] is { IsSegment: false } usage && usage.Bytes + (usage.Chunks * ChecksumBytes) < file.Length);

    /// <summary>The files that must be rewritten however much of them is used.</summary>
    public IEnumerable<IEventFile> Retired => All.Where(file => _files[file].IsRetired);

    /// <summary>The bytes of other log entries in segments that are mostly used. They are the price of writing events once.</summary>
    public long OverheadBytes => Segments.Where(file => !IsSparse(file, 0)).Sum(file => file.Length - _files[file].MostBytes);

    public long BytesOf(IEventFile file) => _files[file].Bytes;

    public bool IsSparse(IEventFile file, int minUsedPercent) => _files[file] switch
    {
        { IsSegment: true } usage => usage.Bytes < file.Length / 2 || usage.Bytes < usage.MostBytes * minUsedPercent / 100,
        var usage => usage.Bytes < file.Length * minUsedPercent / 100,
    };

    public void Retire(IEventFile file) => _files.GetValueOrDefault(file)?.IsRetired = true;

    public void Use(EventChunk chunk) => Count(chunk, ShareOf(chunk), 1);

    public void Forget(EventChunk chunk) => Count(chunk, -ShareOf(chunk), -1);

    /// <summary>The new chunk is at the same place, or in no file.</summary>
    public void Replace(EventChunk before, EventChunk after) =>
        Count(before, ShareOf(after) - ShareOf(before), after.Place is null ? -1 : 0);

    private static long ShareOf(EventChunk chunk) =>
        chunk.Place is { } place ? place.Length * WeightOf(chunk) / WeightOf(chunk.Original) : 0;

    private static long WeightOf(EventChunk chunk) => chunk.Bytes + chunk.Kept.Count;

    private void Count(EventChunk chunk, long bytes, int chunks)
    {
        if (chunk.Place is not { } place)
        {
            return;
        }

        if (!_files.TryGetValue(place.File, out var usage))
        {
            _files[place.File] = usage = new() { IsSegment = place.Checksum is not null };
        }

        UsedBytes += bytes;
        Chunks += chunks;
        usage.Bytes += bytes;
        usage.MostBytes += Math.Max(0, bytes);
        usage.Chunks += chunks;
        if (usage.Chunks == 0)
        {
            _files.Remove(place.File);
        }
    }

    private sealed class Usage
    {
        public bool IsSegment { get; init; }

        public bool IsRetired { get; set; }

        public long Bytes { get; set; }

        /// <summary>All bytes that were used since the state was loaded.</summary>
        public long MostBytes { get; set; }

        public long Chunks { get; set; }
    }
}
