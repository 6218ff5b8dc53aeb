using System.Text;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>Wakes the leader's task for timeouts.</summary>
internal sealed record TransactionTimerSet;

/// <summary>An offset that waits for the end of its transaction, the entry that staged it, and its topic's incarnation.</summary>
internal sealed record StagedOffset(PartitionCommit Commit, long Index, long Incarnation);

/// <summary>Kafka's transactions in the store. Their records are in the topics.</summary>
internal sealed class TransactionTable(RuleContext context) : IStatePart<TransactionTable>
{
    /// <summary>Producer, topic, partition → nothing. The topic keeps the first offset of each in the heap.</summary>
    public static readonly HeapTable Partitions = new(new(226), HeapKind.KafkaGroups, RowBytes: 128, Factor: 0);

    /// <summary>ID → <see cref="Transaction"/>.</summary>
    private static readonly Table Transactions = new(224);

    /// <summary>Producer → ID.</summary>
    private static readonly Table Ids = new(225);

    /// <summary>Producer, group → nothing.</summary>
    private static readonly Table Groups = new(227);

    /// <summary>Group, producer, topic, partition → <see cref="StagedOffset"/>.</summary>
    private static readonly Table Offsets = new(228);

    /// <summary>Has one timer for each ID.</summary>
    public TimerQueue Timers { get; } = new(context.Store, new(229));

    private IStore Store => context.Store;

    public static TransactionTable Open(RuleContext context) => new(context);

    public static IEnumerable<Transaction> List(IStoreReader rows) =>
        rows.Rows(Transactions, [], []).Select(row => Transaction.Decode(Encoding.UTF8.GetString(row.Key), new(row.Value)));

    /// <summary>The offsets of a group in all open transactions.</summary>
    public static IEnumerable<StagedOffset> StagedFor(IStoreReader rows, string group) => StagedUnder(rows, new StoreKey().Text(group));

    public Transaction? Find(string id) =>
        Store.Get(Transactions, Encoding.UTF8.GetBytes(id)) is { } row ? Transaction.Decode(id, new(row)) : null;

    public Transaction? FindByProducer(long producer) =>
        Store.Get(Ids, KeyOf(producer)) is { } id ? Find(Encoding.UTF8.GetString(id)) : null;

    /// <summary>Replaces a row. Null stands for none.</summary>
    public void Save(Transaction? before, Transaction? after)
    {
        if (before == after)
        {
            return;
        }

        var id = Encoding.UTF8.GetBytes((before ?? after)!.Id);
        var timerUnixMs = after is null ? long.MaxValue : Math.Min(after.TimerUnixMs, after.DueUnixMs);
        var movesIndexes = before?.TimerUnixMs != timerUnixMs || before.Producer.Id != after?.Producer.Id;
        if (movesIndexes && before is not null)
        {
            Timers.Remove(before.TimerUnixMs, id);
            Store.Delete(Ids, KeyOf(before.Producer.Id));
        }

        if (after is null)
        {
            Store.Delete(Transactions, id);
            return;
        }

        Store.PutNumbers(Transactions, id, (after with { TimerUnixMs = timerUnixMs }).Encode());
        if (movesIndexes)
        {
            Timers.Add(timerUnixMs, id);
            Store.Put(Ids, KeyOf(after.Producer.Id), id);
            context.Notify(new TransactionTimerSet());
        }
    }

    /// <summary>Keeps a transaction from waiting for a time that wrong clocks had reached.</summary>
    public void Shift(TimeShift shift)
    {
        foreach (var each in List(Store))
        {
            Save(each, each with { SinceUnixMs = shift.OfStamp(each.SinceUnixMs) });
        }
    }

    public void Add(long producer, PartitionName partition) => Partitions.Put(context, KeyOf(producer, partition), []);

    public void Add(long producer, string group) => Store.Put(Groups, KeyOf(producer).Text(group), []);

    public bool Has(long producer, PartitionName partition) => Store.Get(Partitions.Table, KeyOf(producer, partition)) is not null;

    public bool Has(long producer, string group) => Store.Get(Groups, KeyOf(producer).Text(group)) is not null;

    public bool HasGroups(long producer) => Store.RowsWithPrefix(Groups, KeyOf(producer)).Any();

    public void Stage(long producer, string group, PartitionCommit commit)
    {
        var row = new RecordWriter();
        OffsetCoding.WriteCommit(row, commit);
        row.Numbers(context.Entry.Index.Value, context.Topic(commit.Topic).Partitions.Incarnation);
        Store.Put(Offsets, new StoreKey().Text(group).Number(producer).Text(commit.Topic).Number(commit.Partition), row.Written.Span);
    }

    public List<PartitionName> PartitionsOf(long producer) => [.. Store.RowsWithPrefix(Partitions.Table, KeyOf(producer)).Select(row =>
    {
        var key = new StoreKeyReader(row.Key.AsSpan(sizeof(long)));
        return new PartitionName(key.Text(), (int)key.Number());
    })];

    public List<PartitionName> TakePartitions(long producer)
    {
        var taken = PartitionsOf(producer);
        taken.ForEach(partition => Partitions.Delete(context, KeyOf(producer, partition)));
        return taken;
    }

    public List<(string Group, StagedOffset[] Offsets)> TakeOffsets(long producer)
    {
        List<(string, StagedOffset[])> taken = [];
        foreach (var row in Store.RowsWithPrefix(Groups, KeyOf(producer)))
        {
            var group = new StoreKeyReader(row.Key.AsSpan(sizeof(long))).Text();
            var prefix = new StoreKey().Text(group).Number(producer);
            taken.Add((group, [.. StagedUnder(Store, prefix)]));
            Store.DeletePrefix(Offsets, prefix);
            Store.Delete(Groups, row.Key);
        }

        return taken;
    }

    private static IEnumerable<StagedOffset> StagedUnder(IStoreReader rows, StoreKey prefix) => rows.RowsWithPrefix(Offsets, prefix)
        .Select(row => FieldCoding.Decode(
            row.Value, (ref from) => new StagedOffset(OffsetCoding.ReadCommit(ref from), from.Number(), from.Number())));

    private static StoreKey KeyOf(long producer) => new StoreKey().Number(producer);

    private static StoreKey KeyOf(long producer, PartitionName name) => KeyOf(producer).Text(name.Topic).Number(name.Partition);
}
