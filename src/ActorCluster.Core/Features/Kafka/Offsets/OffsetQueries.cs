using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Offsets;

/// <param name="Commits">A group's committed offsets.</param>
/// <param name="Unstable">The partitions whose offsets an open transaction may yet replace.</param>
internal sealed record GroupOffsets(PartitionCommit[] Commits, HashSet<PartitionName> Unstable);

internal sealed record CommitsQuery(string Group) : KafkaQuery<GroupOffsets>
{
    protected override QueryResult Find(RuleContext context) => Later(context, rows =>
    {
        var commits = TopicCommits.Read(rows, new StoreKey().Text(Group)).Select(row =>
            new PartitionCommit(row.Topic, row.Partition, row.Committed.Offset, row.Committed.Metadata, row.Committed.LeaderEpoch));
        var staged = TransactionTable.StagedFor(rows, Group).Select(each => new PartitionName(each.Commit.Topic, each.Commit.Partition));
        return new([.. commits], [.. staged]);
    });
}

internal readonly record struct GroupLag(string Topic, string Group, long Records);

/// <summary>How many records each group has yet to read in each of its topics.</summary>
internal sealed record LagsQuery : KafkaQuery<GroupLag[]>
{
    protected override QueryResult Find(RuleContext context)
    {
        var topics = context.Get<EventStore>().AllTopics.Where(topic => topic is { Spread: [], CommitsIfAny.IsEmpty: false })
            .Select(topic => (topic.Name, topic.Partitions.Commits, topic.Partitions.Commits.Groups, Views: ViewsOf(topic))).ToList();
        return Scan(context, rows =>
        [
            .. from topic in topics
               let ends = Array.ConvertAll(topic.Views, view => (view.Start, PartitionTail.Of(rows, view).ReadableEnd(view)))
               from name in topic.Groups
               select new GroupLag(topic.Name, topic.Commits.ShownName(name), LagOf(rows, name, topic.Name, ends)),
        ]);
    }

    private static PartitionView[] ViewsOf(Topic topic) =>
        [.. Enumerable.Range(0, topic.Partitions.Count).Select(topic.Transactions.ViewOf)];

    private static long LagOf(IStoreReader rows, string group, string topic, (long Start, long Next)[] ends)
    {
        var offsets = new long[ends.Length];
        foreach (var row in TopicCommits.Read(rows, new StoreKey().Text(group).Text(topic)))
        {
            offsets[row.Partition] = row.Committed.Offset;
        }

        return ends.Zip(offsets, (each, offset) => Math.Max(0, each.Next - Math.Max(each.Start, offset))).Sum();
    }
}
