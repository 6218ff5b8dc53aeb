using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Records;

/// <summary>A producer's batch, checked for the log.</summary>
internal sealed record ProducedRecords(ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Records)
{
    /// <summary>The length of the records without compression; 0 unless they are still compressed.</summary>
    public int UnpackedLength { get; init; }

    /// <summary>What it counts in a command. A rule may have to unpack all batches of a command at once.</summary>
    public int Length => Head.Length + Math.Max(Records.Length, UnpackedLength);

    public static KafkaException TooLarge(int maxBytes) => new(
        KafkaError.MessageTooLarge, $"a batch may have {maxBytes} bytes without compression: see actorcluster.requests.max-bytes");

    /// <summary>A large batch stays compressed.</summary>
    /// <exception cref="KafkaException">The batch cannot be stored.</exception>
    public static ProducedRecords Read(string topic, PartitionRecords produced, int maxBytes, long seenIndex = 0)
    {
        var batch = produced.Records;
        if (batch.Length > BatchHeader.FormatAt && batch.Span[BatchHeader.FormatAt] != 2)
        {
            throw new KafkaException(KafkaError.UnsupportedForMessageFormat, "only the record format of Kafka 0.11 and later is supported");
        }

        try
        {
            var header = (BatchHeader)Layout.Read(typeof(BatchHeader), new(batch), 0);
            Check(header, batch.Span);
            var packed = batch[BatchHeader.Bytes..];
            var records = Unpack(header.Compression, packed, maxBytes);
            var scanned = KafkaRecords.Scan(records, header.Count, header.UnixMs);
            var sequence = new BatchSequence(header.Producer, header.Epoch, header.Sequence)
            {
                IsTransactional = header.IsTransactional,
                SeenIndex = seenIndex,
            };
            if (packed.Length < records.Length && records.Length >= RawBatch.SmallestBytes && scanned is not null)
            {
                var head = KafkaCoding.HeadOfPackedBatch(topic, produced.Index, sequence, scanned, header.Compression, packed.Length);
                return new(head, packed) { UnpackedLength = records.Length };
            }

            return new(KafkaCoding.HeadOfBatch(topic, produced.Index, sequence, header.UnixMs, header.Count, records.Length), records);
        }
        catch (FormatException cause)
        {
            throw new KafkaException(KafkaError.InvalidRecord, $"the batch is invalid: {cause.Message}");
        }
    }

    private static ReadOnlyMemory<byte> Unpack(int codec, ReadOnlyMemory<byte> packed, int maxBytes) => codec switch
    {
        0 => packed.Length <= maxBytes ? packed : throw TooLarge(maxBytes),
        <= Decompression.Zstd => Decompression.TryUnpack(codec, packed, maxBytes) ?? throw TooLarge(maxBytes),
        _ => throw new KafkaException(KafkaError.UnsupportedCompressionType, $"there is no compression of type {codec}"),
    };

    private static void Check(BatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (header.Length != batch.Length - BatchHeader.LengthEnd)
        {
            throw new FormatException("a partition must have exactly one batch in a request");
        }

        if ((uint)header.Checksum != Crc32C.Of(batch[BatchHeader.ChecksumEnd..]))
        {
            throw new KafkaException(KafkaError.CorruptMessage, "the batch does not match its checksum");
        }

        if (header.IsControl)
        {
            throw new FormatException("only a broker writes control records");
        }
    }
}
