using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>The transactions that have open records in a topic, ordered by their first offsets.</summary>
internal sealed record OpenTransactionsQuery(string Topic) : KafkaQuery<OpenTransaction[]>
{
    public static IEnumerable<OpenTransaction> In(RuleContext context, Topic topic) =>
        from open in topic.Transactions.Open
        orderby open.FirstOffset
        let transaction = context.Open<TransactionTable>().FindByProducer(open.Producer)!
        select new OpenTransaction(
            transaction.Id,
            open.FirstOffset,
            DateTimeOffset.FromUnixTimeMilliseconds(transaction.SinceUnixMs),
            DateTimeOffset.FromUnixTimeMilliseconds(transaction.DueUnixMs));

    protected override QueryResult Find(RuleContext context) => Now([.. In(context, context.Topic(Topic))]);
}

/// <summary>A topic whose readers cannot reach acknowledged events, and the transaction at which they stop.</summary>
internal sealed record BlockedTopic(string Topic, OpenTransaction Transaction);

/// <summary>The topics that have been blocked the longest.</summary>
internal sealed record BlockedTopicsQuery(int Limit) : KafkaQuery<BlockedTopic[]>
{
    protected override QueryResult Find(RuleContext context)
    {
        var blocked = from topic in context.Get<EventStore>().AllTopics
                      where topic.Log.Stable < topic.Log.Last && topic.Log.Stable < topic.Transactions.AwaitedOffset
                      from first in OpenTransactionsQuery.In(context, topic).Take(1)
                      orderby first.Since
                      select new BlockedTopic(topic.Name, first);
        return Now([.. blocked.Take(Limit)]);
    }
}
