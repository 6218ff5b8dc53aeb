using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Records;

/// <summary>Writes events as one batch that begins at the fetched offset. Erased events leave gaps, as compaction does in Kafka.</summary>
internal static class BatchWriter
{
    private const string IdHeader = "actorcluster-message-id";

    public static ReadOnlyMemory<byte> Write(long offset, FetchedPartition fetched)
    {
        if (fetched.Events.Count == 0)
        {
            return default;
        }

        var (batch, before, after) = (new RecordWriter(), new RecordWriter(), new RecordWriter());
        var (baseUnixMs, maxUnixMs, count) = (TimeMarks.TimestampOf(fetched.Events[0]), -1L, 0);
        batch.Begin((int)fetched.Bytes + BatchHeader.Bytes, BatchHeader.Bytes);
        for (var i = 0; i < fetched.Events.Count; i++)
        {
            if (fetched.Events[i] is { IsErased: false } each)
            {
                WriteBeforeValue(before, each, TimeMarks.TimestampOf(each) - baseUnixMs, i);
                WriteHeaders(after, each);
                Signed(batch, before.Length + each.Data.Length + after.Length);
                batch.Raw(before.Written.Span);
                batch.Raw(each.Data.Span);
                batch.Raw(after.Written.Span);
                (maxUnixMs, count) = (Math.Max(maxUnixMs, TimeMarks.TimestampOf(each)), count + 1);
            }
        }

        var (length, lastDelta) = (batch.Length - BatchHeader.LengthEnd, fetched.Events.Count - 1);
        return Seal(batch.Take(), new(offset, length, -1, 2, 0, 0, lastDelta, baseUnixMs, maxUnixMs, -1, -1, -1, count));
    }

    /// <summary>Writes the header and its checksum into the room before the records.</summary>
    public static Memory<byte> Seal(Memory<byte> batch, BatchHeader header)
    {
        var (fields, framed) = (new FrameWriter(), new ArrayBufferWriter<byte>());
        Layout.Write(header, fields, 0);
        fields.CopyTo(framed);
        framed.WrittenMemory[sizeof(int)..].CopyTo(batch);
        BinaryPrimitives.WriteUInt32BigEndian(batch.Span[BatchHeader.ChecksumAt..], Crc32C.Of(batch.Span[BatchHeader.ChecksumEnd..]));
        return batch;
    }

    private static void WriteBeforeValue(RecordWriter to, Event each, long deltaMs, int delta)
    {
        to.Clear();
        to.Octet(0);
        Signed(to, deltaMs);
        Signed(to, delta);
        if (each.Form?.Key is { } exact)
        {
            Sized(to, exact.Span);
        }
        else if (each.Key.Length > 0)
        {
            Sized(to, Encoding.UTF8.GetBytes(each.Key));
        }
        else
        {
            Signed(to, -1);
        }

        Signed(to, each.Form is { HasNullValue: true } ? -1 : each.Data.Length);
    }

    private static void WriteHeaders(RecordWriter to, Event each)
    {
        to.Clear();
        if (each.Form is { Headers: { IsEmpty: false } exact })
        {
            to.Raw(exact.Span);
            return;
        }

        IReadOnlyCollection<KeyValuePair<string, string>> headers =
            each is { Form: not null } or { Type: "", MessageId: "", Trace: null } ? each.Headers : WithOwnFields(each);
        Signed(to, headers.Count);
        foreach (var (name, value) in headers)
        {
            Sized(to, Encoding.UTF8.GetBytes(name));
            Sized(to, Encoding.UTF8.GetBytes(value));
        }
    }

    private static List<KeyValuePair<string, string>> WithOwnFields(Event each)
    {
        KeyValuePair<string, string>[] own =
        [
            new(KafkaRecords.TypeHeader, each.Type), new(IdHeader, each.MessageId),
            new("traceparent", each.Trace?.Parent ?? ""), new("tracestate", each.Trace?.State ?? ""),
        ];
        return [.. each.Headers, .. own.Where(header => header.Value.Length > 0 && !each.Headers.ContainsKey(header.Key))];
    }

    private static void Sized(RecordWriter to, ReadOnlySpan<byte> bytes)
    {
        Signed(to, bytes.Length);
        to.Raw(bytes);
    }

    private static void Signed(RecordWriter to, long value) => to.Number((value << 1) ^ (value >> 63));
}
