using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;
using ActorCluster.Snapshots;

namespace ActorCluster.Backups;

/// <summary>Moves the events of one serialized state into event files.</summary>
internal sealed class EventUnpacker(ISnapshotFolder folder) : IDisposable
{
    private EventFilePart? _part;

    /// <summary>The files that the blocks refer to. The list is complete after the state's last block.</summary>
    public List<EventFile> Files { get; } = [];

    public IEnumerable<ReadOnlyMemory<byte>> Unpack(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        foreach (var block in BatchBlocks.Rewrite(blocks, new([]), Write))
        {
            if (StateFormat.KindOf(block) == StateFormat.Block.End)
            {
                CompleteFile();
            }

            yield return block;
        }
    }

    public void Dispose() => _part?.Dispose();

    private void Write(RecordWriter block, string topic, EventChunk chunk)
    {
        if (chunk.Kept.Count == 0)
        {
            ChunkRecords.WriteEvents(block, chunk);
            return;
        }

        _part ??= new(folder, "unpacked", new(isQuick: true));
        ChunkRecords.WritePlace(block, chunk, Files.Count, _part.Length);
        _part.AppendChunk(chunk.Stored().Span);
        if (_part.Length >= EventFiles.FullBytesAfter(Files.Count))
        {
            CompleteFile();
        }
    }

    private void CompleteFile()
    {
        using var part = _part;
        _part = null;
        if (part is not null)
        {
            Files.Add(part.Complete());
        }
    }
}
