using System.Text;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>The first timers that have fired, and the time of the earliest of all; null if there is none.</summary>
internal sealed record DueTransactionsQuery(long NowUnixMs) : KafkaQuery<(List<ExpireTransaction> Due, long? NextUnixMs)>
{
    private const int MaxDue = 32;

    protected override QueryResult Find(RuleContext context)
    {
        var timers = context.Open<TransactionTable>().Timers;
        var due = timers.Due(NowUnixMs, MaxDue).ConvertAll(timer => new ExpireTransaction(Encoding.UTF8.GetString(timer.Id)));
        return Now((due, timers.NextDueUnixMs));
    }
}

internal sealed record TransactionQuery(string Id) : KafkaQuery<(Transaction? Transaction, List<PartitionName> Partitions)>
{
    protected override QueryResult Find(RuleContext context)
    {
        var table = context.Open<TransactionTable>();
        var found = table.Find(Id);
        return Now((found, found is null ? [] : table.PartitionsOf(found.Producer.Id)));
    }
}

/// <summary>Finds a transaction only if its producer may be sending offsets: it has a group, or may have had one at its timeout.</summary>
internal sealed record SendingOffsetsQuery(string Id) : KafkaQuery<Transaction?>
{
    protected override QueryResult Find(RuleContext context)
    {
        var table = context.Open<TransactionTable>();
        return Now(table.Find(Id) is { } found && (found.HasTimedOut || table.HasGroups(found.Producer.Id)) ? found : null);
    }
}

internal sealed record TransactionsQuery(Func<Transaction, bool> Matches, int Limit) : KafkaQuery<Transaction[]>
{
    protected override QueryResult Find(RuleContext context) =>
        Scan(context, rows => [.. TransactionTable.List(rows).Where(Matches).Take(Limit)]);
}
