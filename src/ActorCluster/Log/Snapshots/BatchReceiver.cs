using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Transfer;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Snapshots;

/// <summary>Carries out a <see cref="TransferPlan"/>: stores the missing batches, and points the snapshot at this member's files.</summary>
internal sealed class BatchReceiver(ISnapshotFolder folder, string purpose, BatchIndex offer, HeldFiles held) : IDisposable
{
    private readonly List<(ListedBatch Batch, long Position)> _unfiled = [];
    private EventFilePart? _part;
    private Dictionary<BatchId, EventChunk[]>? _chunks;

    public TransferPlan Plan { get; } = new(offer, held.Batches());

    /// <summary>This member's files that the transfer needs.</summary>
    public List<EventFile> Files => field ??= [.. Plan.Files.Cast<EventFile>()];

    public void Store(ListedBatch batch, ReadOnlySpan<byte> content)
    {
        _part ??= new(folder, $"{purpose}-batches", new(isQuick: true));
        _unfiled.Add((batch, _part.Length));
        _part.AppendChunk(content);
        if (_part.Length >= EventFiles.FullBytesAfter(Files.Count))
        {
            Flush();
        }
    }

    /// <summary>Makes the stored batches survive this transfer.</summary>
    public void Flush()
    {
        using var part = _part;
        _part = null;
        if (part?.Complete() is not { } file)
        {
            return;
        }

        Files.Add(file);
        held.AddIntact(file);
        List<HeldBatch> filed = [];
        foreach (var (batch, position) in _unfiled)
        {
            var place = new ChunkPlace(file, position, batch.Chunk.StoredLength);
            Plan.Received(batch.Id, place);
            filed.Add(new(batch.Topic, batch.Chunk.At(place), offer.Index));
        }

        _unfiled.Clear();
        ReceivedBatches.Write(folder, file, filed);
    }

    /// <summary>This member's form of the sender's blocks, and the event files that they refer to, once all batches are flushed.</summary>
    public (IEnumerable<ReadOnlyMemory<byte>> Blocks, EventFile[] Files) Rewrite(IEnumerable<ReadOnlyMemory<byte>> blocks, EventFile[] sent)
    {
        var chunks = _chunks ??= OwnChunks();
        var files = chunks.Values.SelectMany(own => own).Select(chunk => chunk.Place?.File).OfType<EventFile>().Distinct().ToArray();
        var numbers = files.Index().ToDictionary(file => (IEventFile)file.Item, file => file.Index);
        Files.AddRange([.. files.Except(Files)]);
        return (BatchBlocks.Rewrite(blocks, new(sent), Write), files);

        void Write(RecordWriter block, string topic, EventChunk offered)
        {
            foreach (var chunk in offered.Place is null ? [offered] : chunks[BatchId.Of(topic, offered)])
            {
                if (chunk.Place is { } place)
                {
                    ChunkRecords.WritePlace(block, chunk, numbers[place.File], place.Position, place.Checksum);
                }
                else
                {
                    ChunkRecords.WriteEvents(block, chunk);
                }
            }
        }
    }

    public void Dispose() => _part?.Dispose();

    /// <summary>The chunks for each of the sender's. Those that are cut go to files, a few megabytes at a time.</summary>
    private Dictionary<BatchId, EventChunk[]> OwnChunks()
    {
        Dictionary<BatchId, EventChunk[]> chunks = [];
        List<EventChunk[]> unfiled = [];
        var unfiledBytes = 0L;
        foreach (var batch in offer.Batches.Where(batch => batch.Chunk.Place is not null))
        {
            var own = chunks[batch.Id] = [.. Plan.Replace(batch)];
            unfiled.Add(own);
            unfiledBytes += own.Where(IsCut).Sum(chunk => chunk.StoredLength);
            if (unfiledBytes >= EventFiles.FullBytesAfter(0))
            {
                FileCutChunks(unfiled);
                unfiled.Clear();
                unfiledBytes = 0;
            }
        }

        FileCutChunks(unfiled);
        return chunks;
    }

    private void FileCutChunks(List<EventChunk[]> groups)
    {
        Dictionary<EventChunk, ChunkPlace> places = [];
        new EventFiles(folder).Write([.. groups.SelectMany(chunks => chunks).Where(IsCut)], places);
        foreach (var chunks in groups)
        {
            for (var i = 0; i < chunks.Length; i++)
            {
                chunks[i] = IsCut(chunks[i]) ? chunks[i].At(places[chunks[i]]) : chunks[i];
            }
        }
    }

    private static bool IsCut(EventChunk chunk) => chunk is { Place: null, Kept.Count: > 0 };
}
