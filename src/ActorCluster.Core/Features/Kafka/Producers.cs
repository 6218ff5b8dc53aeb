using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>
/// The sequences of idempotent producers. They outlive a deleted topic, because its producers go on counting. A producer that has been
/// idle for a week is forgotten, and must begin again at sequence 0: clients take a stored batch as proof that
/// all earlier ones are stored.
/// </summary>
internal readonly struct Producers(RuleContext context)
{
    /// <summary>Clients have at most so many batches of a partition under way.</summary>
    public const int KeptBatches = 5;

    private const long DayMs = 24 * 60 * 60 * 1000;
    private const int KeptDays = 7;
    private const int MaxForgottenAtOnce = 8;

    /// <summary>Producer → day of its last use, whether it was forgotten before. The empty key has the last ID.</summary>
    private static readonly Table Known = new(181);

    /// <summary>Day, producer → nothing.</summary>
    private static readonly Table ByDay = new(182);

    /// <summary>Producer, topic, partition → epoch, (first sequence, count, offset)….</summary>
    private static readonly Table Sequences = new(183);

    private IStore Store => context.Store;

    private long Today => context.NowUnixMs / DayMs;

    /// <summary>IDs follow the clock, so that a cluster that is restored from a backup gives none twice.</summary>
    public long Add()
    {
        foreach (var row in Store.Rows(ByDay, [], KeyOf(Today - KeptDays).Span.ToArray()).Take(MaxForgottenAtOnce))
        {
            Store.Delete(ByDay, row.Key);
            Store.Delete(Known, row.Key.AsSpan(sizeof(long)));
            Store.DeletePrefix(Sequences, row.Key.AsSpan(sizeof(long)));
        }

        var id = Math.Max(context.NowUnixMs, NumbersAt(Known, new()) is [var last] ? last + 1 : 0);
        Store.PutNumbers(Known, new StoreKey(), id);
        Use(id, wasForgotten: 0);
        return id;
    }

    /// <summary>Null if the batch is to be stored; otherwise an error, or the offset of its first copy.</summary>
    public Outcome? Check(ProducedBatch batch)
    {
        var (producer, epoch, first) = batch.Sequence;
        if (producer < 0)
        {
            return null;
        }

        var known = NumbersAt(Sequences, KeyOf(batch));
        if (known is [var newest, ..] && epoch < newest)
        {
            return new(KafkaError.InvalidProducerEpoch, $"producer {producer} has reached epoch {newest}");
        }

        var batches = known is [var same, .. var rest] && same == epoch ? rest.Chunk(3).ToList() : [];
        if (batches.Find(each => (each[0], each[1]) == (first, batch.Events.Count)) is [_, _, var offset])
        {
            return new() { Number = offset };
        }

        var expected = batches is [.., [var begin, var count, _]] ? (begin + count) & int.MaxValue : 0;
        var isUnknown = known is [] && NumbersAt(Known, KeyOf(producer)) is not [_, 0];
        if (first == expected || (isUnknown && context.Earlier.TrustsUnknownProducers))
        {
            return null;
        }

        var error = isUnknown ? KafkaError.UnknownProducerId : KafkaError.OutOfOrderSequenceNumber;
        return new(error, $"the next sequence of producer {producer} is {expected}, not {first}");
    }

    public void Stored(ProducedBatch batch, long offset)
    {
        var (producer, epoch, first) = batch.Sequence;
        if (producer >= 0)
        {
            var earlier = NumbersAt(Sequences, KeyOf(batch)) is [var same, .. var rest] && same == epoch ? rest : [];
            var kept = earlier.TakeLast(3 * (KeptBatches - 1));
            Store.PutNumbers(Sequences, KeyOf(batch), [epoch, .. kept, first, batch.Events.Count, offset]);
            Use(producer, wasForgotten: 1);
        }
    }

    private static StoreKey KeyOf(long number) => new StoreKey().Number(number);

    private static StoreKey KeyOf(ProducedBatch batch) => KeyOf(batch.Sequence.Producer).Text(batch.Topic).Number(batch.Partition);

    private void Use(long producer, long wasForgotten)
    {
        if (NumbersAt(Known, KeyOf(producer)) is [var day, var was])
        {
            if (day == Today)
            {
                return;
            }

            wasForgotten = was;
            Store.Delete(ByDay, KeyOf(day).Number(producer));
        }

        Store.PutNumbers(Known, KeyOf(producer), Today, wasForgotten);
        Store.Put(ByDay, KeyOf(Today).Number(producer), []);
    }

    private long[] NumbersAt(Table table, StoreKey key)
    {
        List<long> numbers = [];
        for (var reader = new CompactReader(Store.Get(table, key)); !reader.IsAtEnd;)
        {
            numbers.Add(reader.Number());
        }

        return [.. numbers];
    }
}
