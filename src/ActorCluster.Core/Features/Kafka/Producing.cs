using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>Names a batch of an idempotent producer. Other producers have a negative ID.</summary>
internal readonly record struct BatchSequence(long Producer, int Epoch, int First)
{
    /// <summary>The log adds this to the 16-bit epoch of a transactional batch.</summary>
    private const int TransactionalMark = 1 << 16;

    public bool IsTransactional { get; init; }

    /// <summary>A transactional batch was sent after this entry: see <see cref="Transaction"/>.</summary>
    public long SeenIndex { get; init; }

    public static BatchSequence Read(ref CompactReader reader)
    {
        var read = new BatchSequence(reader.Number(), (int)reader.Number(), (int)reader.Number());
        return read.Epoch > short.MaxValue
            ? read with { Epoch = read.Epoch - TransactionalMark, IsTransactional = true, SeenIndex = reader.Number() }
            : read;
    }

    public void Write(RecordWriter writer) =>
        writer.Numbers(IsTransactional ? [Producer, Epoch + TransactionalMark, First, SeenIndex] : [Producer, Epoch, First]);
}

internal sealed record ProducedBatch(string Topic, int Partition, BatchSequence Sequence, IReadOnlyList<NewEvent> Events);

/// <summary>Appends batches in order, each whole or not at all. The result is <see cref="Outcomes"/>.</summary>
internal sealed record ProduceBatches(IReadOnlyList<ProducedBatch> Batches) : KafkaOperation
{
    public override OperationResult Apply(RuleContext context) => new Outcomes([.. Batches.Select(batch => Append(context, batch))]);

    private static Outcome Append(RuleContext context, ProducedBatch batch)
    {
        var (partitions, producers) = (context.Topic(batch.Topic).Partitions, new Producers(context));
        if (context.Topic(batch.Topic).ErrorOf(batch.Partition) is not KafkaError.None and var error)
        {
            return partitions.Has(batch.Partition) ? new(error) : Outcome.Missing(batch.Topic, batch.Partition);
        }

        var outcome = batch.Sequence.IsTransactional ? TransactionRules.Check(context, batch) : producers.Check(batch);
        if (outcome is null)
        {
            var offset = partitions.NextOf(batch.Partition);
            var publish = new Publish(batch.Topic, batch.Events)
            {
                Partition = batch.Partition,
                Transaction = batch.Sequence.IsTransactional ? batch.Sequence.Producer : null,
            };
            if (Nested(context, publish) is { } rejection)
            {
                // Only a missing key and the size of headers are left to be refused.
                var lacksKey = context.Topic(batch.Topic).Compactor.Check(batch.Events) is not null;
                return new(lacksKey ? KafkaError.InvalidRecord : KafkaError.MessageTooLarge, rejection.Message);
            }

            producers.Stored(batch, offset);
            outcome = new() { Number = offset };
        }

        return outcome with { Start = partitions.StartOf(batch.Partition) };
    }
}

/// <summary>Gives an idempotent producer its ID, as the number of an <see cref="Outcome"/>.</summary>
internal sealed record NewProducer : KafkaOperation
{
    public override OperationResult Apply(RuleContext context) => new Outcome { Number = new Producers(context).Add() };
}
