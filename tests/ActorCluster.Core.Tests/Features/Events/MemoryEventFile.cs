using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;

namespace ActorCluster.Core.Tests.Events;

internal sealed class MemoryEventFile : IBatchFile
{
    private readonly List<byte> _bytes = [];

    public long Length => _bytes.Count;

    public bool IsDamaged { get; set; }

    public int Reads { get; private set; }

    public Unpacker Unpack => null!;

    public ChunkPlace Append(EventChunk chunk)
    {
        var position = _bytes.Count;
        _bytes.AddRange(chunk.Content().Span);
        return new ChunkPlace(this, position, _bytes.Count - position);
    }

    public ReadOnlyMemory<byte> Read(long position, int length)
    {
        Reads++;
        return IsDamaged ? throw new InvalidDataException() : _bytes.GetRange((int)position, length).ToArray();
    }

    public ReadOnlyMemory<byte> Read(long position, int length, uint checksum) => Read(position, length);

    public bool IsDamage(Exception cause) => cause is InvalidDataException;

    public IDisposable Hold() => Stream.Null;
}
