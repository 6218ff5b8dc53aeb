using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>
/// A chunk in a snapshot.
/// <code>
/// record := 4 head content | 15 head events content                                 with its events; 15 has gaps
///         | 5 head place | 16 head events place [checksum] [form] dropped           in a file
///         | 12 count offset…                                                        erased events that the last chunk's file still has
/// head    := offsets last-at bytes
/// place   := file position length
/// dropped := count (distance-from-first length)… [kept-events kept-bytes]
/// </code>
/// </summary>
internal static class ChunkRecords
{
    /// <param name="block">Takes the records.</param>
    /// <param name="chunk">The chunk.</param>
    /// <param name="fileNumbers">Null if the snapshot copies the events of files.</param>
    public static void Write(RecordWriter block, EventChunk chunk, Dictionary<IEventFile, int>? fileNumbers)
    {
        if (fileNumbers is null || chunk.Place is not { } place)
        {
            WriteHead(block, chunk.HasGaps ? EventRecord.SparseChunk : EventRecord.Chunk, chunk);
            block.Bytes((chunk.Batch is null ? chunk : EventChunk.Joining(chunk)).Content().Span);
            return;
        }

        var isPlain = chunk is { Batch: null, HasGaps: false };
        WriteHead(block, isPlain ? EventRecord.FiledChunk : EventRecord.DescribedChunk, chunk.Original);
        block.Numbers(fileNumbers[place.File], place.Position, place.Length);
        if (!isPlain)
        {
            var dropped = chunk.Edits?.Dropped ?? [];
            block.OptionalNumber(place.Checksum);
            block.Optional(chunk.Batch, static (to, form) => form.Write(to));
            block.List(dropped, (to, range) => to.Numbers(range.First - chunk.First, range.Last - range.First));
            block.Numbers(dropped.Length > 0 ? [chunk.Kept.Count, chunk.Bytes] : []);
        }

        if (chunk.Erased.Count > 0)
        {
            block.Numbers([(byte)EventRecord.Erased, chunk.Erased.Count, .. chunk.Erased]);
        }
    }

    public static EventChunk Read(ref CompactReader reader, EventRecord kind, long first, IReadOnlyList<IEventFile> files)
    {
        var count = reader.Number();
        var range = new OffsetRange(first, first + count - 1);
        var lastAtUnixMs = reader.Number();
        var stored = new EventTally(Bytes: reader.Number(), Count: CountsEvents(kind) ? reader.Number() : count);
        if (kind is EventRecord.Chunk or EventRecord.SparseChunk)
        {
            return new(range, lastAtUnixMs, stored, reader.Bytes());
        }

        var place = EventCursor.ReadPlace(ref reader, files);
        if (kind == EventRecord.FiledChunk)
        {
            return new(range, lastAtUnixMs, stored, default, place);
        }

        var chunk = new EventChunk(range, lastAtUnixMs, stored, default, place with { Checksum = (uint?)reader.OptionalNumber() })
        {
            Batch = reader.Flag() ? BatchForm.Read(ref reader, (place.File as IBatchFile)?.Unpack) : null,
        };
        var dropped = reader.List((ref from) =>
        {
            var begin = first + from.Number();
            return new OffsetRange(begin, begin + from.Number());
        });
        return dropped.Length == 0 ? chunk : chunk.Edited([], dropped, new(reader.Number(), reader.Number()));
    }

    private static bool CountsEvents(EventRecord kind) => kind is EventRecord.SparseChunk or EventRecord.DescribedChunk;

    private static void WriteHead(RecordWriter block, EventRecord kind, EventChunk chunk)
    {
        block.Numbers((byte)kind, chunk.Count, chunk.LastAtUnixMs, chunk.Bytes);
        block.Numbers(CountsEvents(kind) ? [chunk.Kept.Count] : []);
    }
}
