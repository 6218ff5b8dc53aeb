using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>Consecutive records of a <see cref="RecordLog"/>, in memory or as one chunk of an event file.</summary>
/// <param name="Last">No key in it is higher, and every key of the next segment is.</param>
/// <param name="Skip">So many bytes at its start are deleted records.</param>
internal readonly record struct Segment(long Last, byte[]? Memory, ChunkPlace Place = default, int Skip = 0)
{
    public int Length => (Memory?.Length ?? Place.Length) - Skip;

    /// <summary>Any thread may ask.</summary>
    public ReadOnlyMemory<byte> Content() => (Memory is null ? Place.File.Read(Place.Position, Place.Length) : Memory)[Skip..];
}

/// <summary>Neighbouring segments on their way into one chunk. The thread that writes the file reads and joins them.</summary>
internal sealed class SegmentMove
{
    /// <param name="keeps">Chooses records by their values, on that thread; null keeps all.</param>
    public SegmentMove(RecordLog log, Segment[] sources, Func<ReadOnlyMemory<byte>, bool>? keeps = null) =>
        (Log, Sources, Chunk) = (log, sources, new EventChunk(() => Join(sources, keeps)));

    public RecordLog Log { get; }

    public Segment[] Sources { get; }

    public EventChunk Chunk { get; }

    private static ReadOnlyMemory<byte> Join(Segment[] sources, Func<ReadOnlyMemory<byte>, bool>? keeps)
    {
        if (sources is [var only] && keeps is null)
        {
            return only.Content();
        }

        var joined = new RecordWriter();
        foreach (var (key, value) in sources.SelectMany(source => RecordLog.Decode(source.Content())))
        {
            if (keeps?.Invoke(value) != false)
            {
                joined.Number(key);
                joined.Bytes(value.Span);
            }
        }

        return joined.Take();
    }
}
