using ActorCluster.Core.Events.Batches;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>The things outside a serialized state that its chunks need.</summary>
/// <param name="Files">The files that a snapshot refers to.</param>
/// <param name="Unpack">Decompresses the batches of a backup.</param>
/// <param name="ReadBatch">Supplies the bytes of a <see cref="DetachedBatch"/>.</param>
internal sealed record ChunkSource(
    IReadOnlyList<IEventFile> Files, Unpacker? Unpack = null, Func<BatchId, ReadOnlyMemory<byte>>? ReadBatch = null)
{
    /// <summary>A place that fetches a detached batch when it is read.</summary>
    public ChunkPlace PlaceOf(BatchId id)
    {
        var read = ReadBatch ?? throw new FormatException($"the state does not hold {id}");
        return new(new DetachedFile(id, read), 0, id.Length);
    }

    private sealed class DetachedFile(BatchId id, Func<BatchId, ReadOnlyMemory<byte>> read) : IEventFile
    {
        public long Length => id.Length;

        public ReadOnlyMemory<byte> Read(long position, int length)
        {
            var bytes = read(id);
            return bytes.Length == length ? bytes : throw new FormatException($"{id} have {bytes.Length} bytes instead of {length}");
        }

        public IDisposable Hold() => new FileHolds([]);
    }
}
