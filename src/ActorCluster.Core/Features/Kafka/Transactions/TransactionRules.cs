using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>
/// How transactions begin and end. Invariants:
/// <list type="number">
/// <item>A record or offset enters only the open transaction of its producer's current epoch.</item>
/// <item>One entry ends a transaction in all of its topics and groups.</item>
/// <item>An epoch ends only after its transaction.</item>
/// </list>
/// </summary>
internal static class TransactionRules
{
    /// <summary>Null if a transactional batch is to be stored (invariant 1); otherwise an error, or its first copy's offset.</summary>
    public static Outcome? Check(RuleContext context, ProducedBatch batch)
    {
        var table = context.Open<TransactionTable>();
        var producer = batch.Sequence.Producer;
        if (table.FindByProducer(producer) is not { } transaction)
        {
            return new(KafkaError.InvalidProducerIdMapping, $"producer {producer} has no transactional ID in this space");
        }

        if (transaction.Producer.Epoch != batch.Sequence.Epoch)
        {
            return new(KafkaError.InvalidProducerEpoch, $"'{transaction.Id}' has timed out, or has a newer producer");
        }

        if (!table.Has(producer, new PartitionName(batch.Topic, batch.Partition)))
        {
            return new(KafkaError.InvalidTxnState, $"the partition is not in an open transaction of '{transaction.Id}'");
        }

        if (batch.Sequence.SeenIndex < transaction.AbortIndex)
        {
            return new(KafkaError.NotEnoughReplicas, "the batch may belong to an aborted transaction: send it again")
            {
                RefusedIndex = context.Entry.Index.Value,
            };
        }

        return RefusalOf(context.Topic(batch.Topic)) ?? CheckSequence(context, batch);
    }

    /// <summary>Why a topic cannot be in a transaction. A stream's version could not wait for the end of one.</summary>
    public static Outcome? RefusalOf(Topic topic) =>
        topic.Spread.Count > 0 ? new(KafkaError.PolicyViolation, $"topic '{topic.Name}' is spread, and a transaction stays in one space")
        : topic.Options.IndexByKey ? new(KafkaError.PolicyViolation, $"topic '{topic.Name}' is indexed by key, and takes no transactions")
        : null;

    public static Transaction Begin(this Transaction transaction, RuleContext context) => transaction.IsOpen
        ? transaction
        : transaction with
        {
            State = TransactionState.Ongoing,
            SinceUnixMs = context.NowUnixMs,
            BoundaryIndex = transaction.BoundaryIndex == 0 ? 0 : context.Entry.Index.Value,
        };

    /// <summary>Commits or aborts an open transaction (invariant 2).</summary>
    public static Transaction End(this Transaction transaction, RuleContext context, bool commits)
    {
        var table = context.Open<TransactionTable>();
        var producer = transaction.Producer.Id;
        foreach (var partitions in table.TakePartitions(producer).GroupBy(each => each.Topic, each => each.Partition))
        {
            if (context.Topic(partitions.Key) is { Exists: true, Spread: [] } topic)
            {
                var released = topic.Transactions.End(producer, [.. partitions.Where(topic.Partitions.Has)], commits, context.NowUnixMs);
                context.Get<SagaStore>().Hear(topic.Name, released, context.NowUnixMs);
                context.Get<INestedCommands>().Apply([new MaintainTopic(topic.Name)]);
            }
        }

        var groups = table.TakeOffsets(producer);
        foreach (var (group, offsets) in commits ? groups : [])
        {
            Commit(context, group, offsets);
        }

        var mayHaveLateOffsets = groups.Exists(each => !commits || each.Offsets is []);
        return transaction with
        {
            State = commits ? TransactionState.CompleteCommit : TransactionState.CompleteAbort,
            SinceUnixMs = context.NowUnixMs,
            BoundaryIndex = context.Entry.Index.Value,
            OffsetsIndex = mayHaveLateOffsets ? context.Entry.Index.Value : transaction.OffsetsIndex,
            AbortIndex = commits ? transaction.AbortIndex : context.Entry.Index.Value,
        };
    }

    /// <summary>Begins the next epoch (invariant 3). The protocol's epochs have 15 bits, after which the ID gets a new producer.</summary>
    public static Transaction Fence(this Transaction transaction, RuleContext context, ProducerEpoch previous)
    {
        var (id, epoch) = transaction.Producer;
        return (transaction.IsOpen ? transaction.End(context, commits: false) : transaction) with
        {
            Producer = epoch + 1 < short.MaxValue ? new(id, epoch + 1) : new(new Producers(context).Add(), 0),
            Previous = previous,
            BoundaryIndex = 0,
            OffsetsIndex = 0,
            AbortIndex = 0,
        };
    }

    /// <summary>A timeout also fences the producer, whose later records would otherwise commit without the earlier ones.</summary>
    public static Transaction AfterTimeout(this Transaction transaction, RuleContext context) =>
        transaction.IsOpen && transaction.DueUnixMs <= context.NowUnixMs ? transaction.Fence(context, transaction.Producer) : transaction;

    /// <summary>Creates a group for its offsets, unless it exists.</summary>
    public static void KeepGroup(RuleContext context, string name)
    {
        var groups = context.Open<GroupTable>();
        if (groups.Find(name) is { State: GroupState.Dead } group)
        {
            groups.Save(group, group with { State = GroupState.Empty, SinceUnixMs = context.Stamp() });
        }
    }

    /// <summary>
    /// A client that gave up on a batch and aborted may use its sequence again, although the batch was stored or is still under way.
    /// Taking the new batch for a retry would commit the transaction without it.
    /// </summary>
    private static Outcome? CheckSequence(RuleContext context, ProducedBatch batch)
    {
        var outcome = new Producers(context).Check(batch);
        var isReused = outcome is { Error: KafkaError.None }
            && !context.Topic(batch.Topic).Transactions.Holds(batch.Sequence.Producer, batch.Partition, outcome.Number, batch.Events);
        return isReused
            ? new(KafkaError.OutOfOrderSequenceNumber, $"sequence {batch.Sequence.First} was used for another batch: restart the producer")
            : outcome;
    }

    /// <summary>As in Kafka, the offset that was sent last wins, whichever transaction ends last.</summary>
    private static void Commit(RuleContext context, string group, StagedOffset[] offsets)
    {
        foreach (var (commit, index, incarnation) in offsets.Where(each => each.Commit.Check(context) == KafkaError.None))
        {
            var partitions = context.Topic(commit.Topic).Partitions;
            if (partitions.Incarnation == incarnation && (partitions.Commits.Find(group, commit.Partition)?.Index ?? 0) < index)
            {
                KeepGroup(context, group);
                commit.Store(context, group, index);
            }
        }

        PartitionCommit.Changed(context, offsets.Select(each => each.Commit.Topic));
    }
}
