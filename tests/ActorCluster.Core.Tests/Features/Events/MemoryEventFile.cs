using ActorCluster.Core.Events;

namespace ActorCluster.Core.Tests.Events;

internal sealed class MemoryEventFile : IEventFile
{
    private readonly List<byte> _bytes = [];

    public long Length => _bytes.Count;

    public ChunkPlace Append(EventChunk chunk)
    {
        var position = _bytes.Count;
        _bytes.AddRange(chunk.Content().Span);
        return new ChunkPlace(this, position, _bytes.Count - position);
    }

    public ReadOnlyMemory<byte> Read(long position, int length) => _bytes.GetRange((int)position, length).ToArray();

    public IDisposable Hold() => Stream.Null;
}
