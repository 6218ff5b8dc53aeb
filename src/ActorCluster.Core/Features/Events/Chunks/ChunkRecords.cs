using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Chunks;

/// <summary>Writes the records that stand for one chunk of a topic.</summary>
internal delegate void ChunkWriter(RecordWriter block, string topic, EventChunk chunk);

/// <summary>
/// A chunk in a serialized state. Only backups have the records 19 and 20, which release 0.7 cannot read.
/// <code>
/// record := 4 head content | 15 head events content                                 with its events; 15 has gaps
///         | 5 head place | 16 head events place [checksum] [form] dropped           in a file
///         | 12 count offset…                                                        erased events that the last chunk's file still has
///         | 19 head events content [form] dropped                                   with its stored bytes
///         | 20 head events length [form] dropped                                    without its bytes: see <see cref="BatchId"/>
///         | 30 head events                                                          its events are lost
/// head    := offsets last-at bytes
/// place   := file position length
/// dropped := count (distance-from-first length)… [kept-events kept-bytes]
/// </code>
/// </summary>
internal static class ChunkRecords
{
    public static bool IsChunk(EventRecord kind) => kind is EventRecord.Chunk or EventRecord.FiledChunk or EventRecord.SparseChunk
        or EventRecord.DescribedChunk or EventRecord.StoredChunk or EventRecord.DetachedChunk or EventRecord.LostChunk;

    /// <summary>Writes only the offsets and the totals.</summary>
    public static void WriteLost(RecordWriter block, EventChunk chunk) => WriteHead(block, EventRecord.LostChunk, chunk);

    /// <summary>Writes the events, in the node's own encoding.</summary>
    public static void WriteEvents(RecordWriter block, EventChunk chunk)
    {
        WriteHead(block, chunk.HasGaps ? EventRecord.SparseChunk : EventRecord.Chunk, chunk);
        block.Bytes((chunk.Batch is null ? chunk : EventChunk.Joining(chunk)).Content().Span);
    }

    /// <summary>Writes where the stored bytes are. The place's file is given by its number.</summary>
    public static void WritePlace(RecordWriter block, EventChunk chunk, int file, long position, uint? checksum = null)
    {
        var isPlain = chunk is { Batch: null, HasGaps: false };
        WriteHead(block, isPlain ? EventRecord.FiledChunk : EventRecord.DescribedChunk, chunk.Original);
        block.Numbers(file, position, chunk.StoredLength);
        if (!isPlain)
        {
            block.OptionalNumber(checksum);
            WriteDescription(block, chunk);
        }

        if (chunk.Erased.Count > 0)
        {
            block.Numbers([(byte)EventRecord.Erased, chunk.Erased.Count, .. chunk.Erased]);
        }
    }

    /// <summary>Writes a publisher's batch as it is stored. Erased events are left out, and dropped ones unless compressed.</summary>
    public static void WriteStored(RecordWriter block, EventChunk chunk)
    {
        if (chunk is not ({ Batch: not null, Edits: null } or { Batch: KafkaForm { Codec: not 0 }, Erased.Count: 0 }))
        {
            WriteEvents(block, chunk);
            return;
        }

        WriteHead(block, EventRecord.StoredChunk, chunk.Original);
        block.Bytes(chunk.Stored().Span);
        WriteDescription(block, chunk);
    }

    /// <summary>Writes a chunk without its bytes. It is read only if it still has erased events.</summary>
    public static void WriteDetached(RecordWriter block, string topic, EventChunk chunk, Action<DetachedBatch> detach)
    {
        if (chunk.Kept.Count == 0 || chunk.Erased.Count > 0)
        {
            WriteEvents(block, chunk);
            return;
        }

        WriteHead(block, EventRecord.DetachedChunk, chunk.Original);
        block.Number(chunk.StoredLength);
        WriteDescription(block, chunk);
        detach(new(BatchId.Of(topic, chunk), chunk.Stored));
    }

    /// <summary>Reads a chunk whose kind was just read, and its record of erased events.</summary>
    public static EventChunk Read(ref CompactReader reader, EventRecord kind, string topic, long first, ChunkSource source)
    {
        var chunk = ReadStored(ref reader, kind, topic, first, source);
        if (IsDescribed(kind))
        {
            var dropped = reader.List((ref from) =>
            {
                var begin = first + from.Number();
                return new OffsetRange(begin, begin + from.Number());
            });
            chunk = dropped.Length == 0 ? chunk : chunk.Edited([], dropped, new(reader.Number(), reader.Number()));
        }

        if (reader.Rest.Span is [(byte)EventRecord.Erased, ..])
        {
            reader.Octet();
            chunk = chunk.Edited(reader.NumberList(), [], chunk.Kept);
        }

        return chunk;
    }

    private static EventChunk ReadStored(ref CompactReader reader, EventRecord kind, string topic, long first, ChunkSource source)
    {
        var count = reader.Number();
        var range = new OffsetRange(first, first + count - 1);
        var lastAtUnixMs = reader.Number();
        var stored = new EventTally(Bytes: reader.Number(), Count: CountsEvents(kind) ? reader.Number() : count);
        switch (kind)
        {
            case EventRecord.FiledChunk:
                return new(range, lastAtUnixMs, stored, default, EventCursor.ReadPlace(ref reader, source.Files));
            case EventRecord.DescribedChunk:
                var place = EventCursor.ReadPlace(ref reader, source.Files) with { Checksum = (uint?)reader.OptionalNumber() };
                var unpack = (place.File as IBatchFile)?.Unpack;
                return new(range, lastAtUnixMs, stored, default, place) { Batch = ReadForm(ref reader, unpack) };
            case EventRecord.LostChunk:
                return new(range, lastAtUnixMs, stored, default) { IsLost = true };
            case EventRecord.StoredChunk:
                return new(range, lastAtUnixMs, stored, reader.Bytes()) { Batch = ReadForm(ref reader, source.Unpack) };
            case EventRecord.DetachedChunk:
                var length = (int)reader.Number();
                var form = ReadForm(ref reader, source.Unpack);
                var id = new BatchId(topic, first, range.Last, stored.Count, length, form is not null);
                return new(range, lastAtUnixMs, stored, default, source.PlaceOf(id)) { Batch = form };
            default:
                return new(range, lastAtUnixMs, stored, reader.Bytes());
        }
    }

    private static BatchForm? ReadForm(ref CompactReader reader, Unpacker? unpack) =>
        reader.Flag() ? BatchForm.Read(ref reader, unpack) : null;

    private static bool IsDescribed(EventRecord kind) =>
        kind is EventRecord.DescribedChunk or EventRecord.StoredChunk or EventRecord.DetachedChunk;

    private static bool CountsEvents(EventRecord kind) => kind is not (EventRecord.Chunk or EventRecord.FiledChunk);

    private static void WriteHead(RecordWriter block, EventRecord kind, EventChunk chunk)
    {
        block.Numbers((byte)kind, chunk.Count, chunk.LastAtUnixMs, chunk.Bytes);
        block.Numbers(CountsEvents(kind) ? [chunk.Kept.Count] : []);
    }

    private static void WriteDescription(RecordWriter block, EventChunk chunk)
    {
        var dropped = chunk.Edits?.Dropped ?? [];
        block.Optional(chunk.Batch, static (to, form) => form.Write(to));
        block.List(dropped, (to, range) => to.Numbers(range.First - chunk.First, range.Last - range.First));
        block.Numbers(dropped.Length > 0 ? [chunk.Kept.Count, chunk.Bytes] : []);
    }
}
