using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Records;

/// <summary>A producer's batch, checked and unpacked for the log.</summary>
internal sealed record ProducedRecords(ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Records)
{
    public int Length => Head.Length + Records.Length;

    public static KafkaException TooLarge(int maxBytes) => new(
        KafkaError.MessageTooLarge, $"a batch may have {maxBytes} bytes without compression: see actorcluster.requests.max-bytes");

    public static KafkaException NoTransactions() =>
        new(KafkaError.TransactionalIdAuthorizationFailed, "ActorCluster does not support Kafka's transactions: remove transactional.id");

    /// <exception cref="KafkaException">The batch cannot be stored.</exception>
    public static ProducedRecords Read(string topic, PartitionRecords produced, int maxBytes)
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
            var records = batch[BatchHeader.Bytes..];
            records = header.Compression == 0 ? records : Decompression.Unpack(header.Compression, records, maxBytes);
            KafkaRecords.Check(records.Length <= maxBytes ? records : throw TooLarge(maxBytes), header.Count);
            var sequence = new BatchSequence(header.Producer, header.Epoch, header.Sequence);
            return new(KafkaCoding.HeadOfBatch(topic, produced.Index, sequence, header.UnixMs, header.Count, records.Length), records);
        }
        catch (FormatException cause)
        {
            throw new KafkaException(KafkaError.InvalidRecord, $"the batch is invalid: {cause.Message}");
        }
    }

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

        if (header.IsOfTransaction)
        {
            throw NoTransactions();
        }
    }
}
