using System.Buffers.Binary;
using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Records;

namespace ActorCluster.Kafka.Records;

/// <summary>
/// Writes the fetched records of a partition as batches. A producer's stored bytes only get a new header; other events are encoded.
/// </summary>
internal sealed class BatchWriter
{
    private const string IdHeader = "actorcluster-message-id";

    private readonly RecordWriter _bytes = new();
    private readonly RecordWriter _beforeValue = new();
    private readonly RecordWriter _afterValue = new();
    private readonly List<Batch> _batches = [];

    /// <summary>One record whose key says "version 0, commit", and whose value says "version 0, coordinator's epoch 0".</summary>
    private static ReadOnlySpan<byte> CommitMarker => [32, 0, 0, 0, 8, 0, 0, 0, 1, 12, 0, 0, 0, 0, 0, 0, 0];

    /// <param name="offset">The offset that was asked for.</param>
    /// <param name="fetched">The records.</param>
    /// <param name="readsZstd">Whether the version of the request allows that compression.</param>
    /// <param name="readsMarkers">Whether the client knows control records.</param>
    public static ReadOnlyMemory<byte> Write(long offset, FetchedPartition fetched, bool readsZstd = true, bool readsMarkers = false)
    {
        if (fetched.Error != KafkaError.None || fetched.End <= offset)
        {
            return default;
        }

        var writer = new BatchWriter();
        writer._bytes.Begin((int)fetched.Bytes + BatchHeader.Bytes + CommitMarker.Length, 0);
        foreach (var run in fetched.Runs)
        {
            if (run.Form is { } form)
            {
                writer.AddStored(run, form, unpacks: form.Codec == Decompression.Zstd && !readsZstd);
            }

            for (var i = 0; i < run.Events.Count; i++)
            {
                writer.AddEvent(run.OffsetOf(run.Events[i]), run.Events[i], fetched.IsCompacted);
            }
        }

        if (readsMarkers)
        {
            writer.MarkGap(fetched.End - 1);
        }

        return writer.Finish(fetched.End - 1);
    }

    /// <summary>Writes the header and its checksum into the room before the records.</summary>
    public static Memory<byte> Seal(Memory<byte> batch, BatchHeader header)
    {
        header.WriteTo(batch.Span);
        BinaryPrimitives.WriteUInt32BigEndian(batch.Span[BatchHeader.ChecksumAt..], Crc32C.Of(batch.Span[BatchHeader.ChecksumEnd..]));
        return batch;
    }

    /// <summary>The pieces of one producer's batch are joined again.</summary>
    private void AddStored(FetchedRun run, KafkaForm form, bool unpacks)
    {
        var baseOffset = run.Run.Offset - form.FirstDelta;
        var batch = _batches is [.., { IsStored: true } open] && open.Offset == baseOffset
            ? open
            : Begin(new(_bytes.Length, baseOffset, form.BaseUnixMs, IsStored: true, unpacks ? 0 : form.Codec));
        _bytes.Raw((unpacks ? form.Unpacked(run.Stored) : run.Stored).Span);
        batch.Add((int)run.Run.Count, run.Run.End - 1, form.MaxUnixMs);
    }

    private void AddEvent(long offset, Event each, bool isCompacted)
    {
        if (each.IsErased)
        {
            return;
        }

        var unixMs = TimeMarks.TimestampOf(each);
        var batch = _batches is [.., { IsStored: false } open] && open.Reaches(offset) ? open : Begin(new(_bytes.Length, offset, unixMs));
        var isNull = (isCompacted || each.Form is not null) && Compactor.IsTombstone(each);
        var value = isNull ? default : each.Data.Span;
        WriteThroughKey(_beforeValue, each, unixMs - batch.UnixMs, offset - batch.Offset);
        Signed(_beforeValue, isNull ? -1 : value.Length);
        WriteHeaders(_afterValue, each);
        Signed(_bytes, _beforeValue.Length + value.Length + _afterValue.Length);
        _bytes.Raw(_beforeValue.Written.Span);
        _bytes.Raw(value);
        _bytes.Raw(_afterValue.Written.Span);
        batch.Add(1, offset, unixMs);
    }

    /// <summary>
    /// Ends a last gap with a control record. librdkafka moves its position only past records, and applications wait for that position to
    /// reach the partition's end. The record decides nothing: aborted records were left out before.
    /// </summary>
    private void MarkGap(long lastOffset)
    {
        if (_batches.LastOrDefault()?.LastOffset != lastOffset)
        {
            Begin(new(_bytes.Length, lastOffset, -1) { IsMarker = true }).Add(1, lastOffset, -1);
            _bytes.Raw(CommitMarker);
        }
    }

    private Batch Begin(Batch batch)
    {
        _batches.Add(batch);
        _bytes.Raw(stackalloc byte[BatchHeader.Bytes]);
        return batch;
    }

    /// <summary>The last batch also covers the gaps after its records, so that the consumer moves past them.</summary>
    private Memory<byte> Finish(long lastOffset)
    {
        var last = _batches is [.., var open] && open.Reaches(lastOffset) ? open : Begin(new(_bytes.Length, lastOffset, -1));
        last.Add(0, lastOffset, -1);
        var all = _bytes.Take();
        foreach (var (i, batch) in _batches.Index())
        {
            var bytes = all[batch.Position..(i + 1 < _batches.Count ? _batches[i + 1].Position : all.Length)];
            Seal(bytes, batch.HeaderFor(bytes.Length - BatchHeader.LengthEnd));
        }

        return all;
    }

    private static void WriteThroughKey(RecordWriter to, Event each, long deltaMs, long delta)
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

    private sealed record Batch(int Position, long Offset, long UnixMs, bool IsStored = false, int Codec = 0)
    {
        private int _count;
        private int _lastDelta;
        private long _maxUnixMs = -1;

        public bool IsMarker { get; init; }

        public long LastOffset => Offset + _lastDelta;

        public bool Reaches(long offset) => offset - Offset < int.MaxValue;

        public void Add(int count, long lastOffset, long maxUnixMs)
        {
            _count += count;
            _lastDelta = (int)(lastOffset - Offset);
            _maxUnixMs = Math.Max(_maxUnixMs, maxUnixMs);
        }

        public BatchHeader HeaderFor(int length) => IsMarker
            ? new(Offset, length, -1, 2, 0, BatchHeader.TransactionalFlag | BatchHeader.ControlFlag, 0, UnixMs, UnixMs, 0, 0, -1, 1)
            : new(Offset, length, -1, 2, 0, (short)Codec, _lastDelta, UnixMs, _maxUnixMs, -1, -1, -1, _count);
    }
}
