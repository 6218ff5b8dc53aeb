using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Offsets;

/// <summary>Deletes a group's offsets in topics that none of its members has subscribed to.</summary>
internal sealed record DeleteOffsets(string Group, IReadOnlyList<PartitionName> Partitions) : GroupOperation(Group), IOffsetOperation
{
    public static void Remove(RuleContext context, string group, IReadOnlyList<PartitionName> partitions)
    {
        foreach (var topic in partitions.GroupBy(each => each.Topic, each => each.Partition))
        {
            context.Topic(topic.Key).Partitions.Commits.Remove(group, topic);
        }

        PartitionCommit.Changed(context, partitions.Select(each => each.Topic));
    }

    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        if (group.State == GroupState.Dead)
        {
            return new(group, KafkaError.GroupIdNotFound);
        }

        if (ConsumerSubscription.TopicsOfAll(group) is not { } subscribed)
        {
            return new(group, KafkaError.NonEmptyGroup);
        }

        Remove(context, Group, [.. Partitions.Where(each => ErrorOf(each) == KafkaError.None)]);
        return new(group, KafkaError.None, [.. Partitions.Select(ErrorOf)]);

        KafkaError ErrorOf(PartitionName name) =>
            !context.Topic(name.Topic).Partitions.Has(name.Partition) ? KafkaError.UnknownTopicOrPartition
            : subscribed.Contains(name.Topic) ? KafkaError.GroupSubscribedToTopic
            : KafkaError.None;
    }
}

/// <summary>Applies a group's timeouts, removes its expired offsets, and deletes it if it has been left without any.</summary>
/// <param name="Group">The group.</param>
/// <param name="RetentionMs">How long unused offsets are kept; 0: for ever.</param>
internal sealed record ExpireGroup(string Group, long RetentionMs) : GroupOperation(Group), IOffsetOperation
{
    /// <summary>A group without members and offsets can be described for this long.</summary>
    public const long KeepUnusedMs = 10 * 60 * 1000;

    /// <summary>Whether the operation would change the group. One of an earlier format needs a time to count from.</summary>
    public bool IsDue(IStoreReader rows, KafkaGroup group, long now) =>
        group.SinceUnixMs == 0 || group.DueUnixMs <= now || IsUnused(rows, group, now) || Expired(rows, group, now).Any();

    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        // The last member may just have expired. The group's time then begins now.
        if (group.SinceUnixMs == 0)
        {
            return new(group, KafkaError.None);
        }

        DeleteOffsets.Remove(context, Group, [.. Expired(context.Store, group, context.NowUnixMs)]);
        return new(IsUnused(context.Store, group, context.NowUnixMs) ? new(Group) : group, KafkaError.None);
    }

    private bool IsUnused(IStoreReader rows, KafkaGroup group, long now) => group.State == GroupState.Empty
        && now - group.SinceUnixMs >= (RetentionMs > 0 ? Math.Min(RetentionMs, KeepUnusedMs) : KeepUnusedMs)
        && !TopicCommits.Read(rows, new StoreKey().Text(Group)).Any();

    /// <summary>
    /// An empty group's offset counts from the commit or the last member's end, whichever is later. In a stable group, only the offsets
    /// of topics without a subscription expire, counted from their commit.
    /// </summary>
    private IEnumerable<PartitionName> Expired(IStoreReader rows, KafkaGroup group, long now)
    {
        var mayExpire = group.State == GroupState.Stable || (group.State == GroupState.Empty && now - group.SinceUnixMs >= RetentionMs);
        if (RetentionMs == 0 || !mayExpire || ConsumerSubscription.TopicsOfAll(group) is not { } subscribed)
        {
            return [];
        }

        return from row in TopicCommits.Read(rows, new StoreKey().Text(Group))
               let usedUnixMs = row.Committed.AtUnixMs > 0 ? row.Committed.AtUnixMs : @group.SinceUnixMs
               where !subscribed.Contains(row.Topic) && now - usedUnixMs >= RetentionMs
               select new PartitionName(row.Topic, row.Partition);
    }
}

/// <param name="Due">The operations that the page's groups need.</param>
/// <param name="Next">The first group of the next page; null after the last.</param>
internal sealed record ExpiryPage(IReadOnlyList<ExpireGroup> Due, string? Next);

/// <summary>Looks at one page of groups.</summary>
internal sealed record ExpiryQuery(string From, long RetentionMs, long NowUnixMs) : KafkaQuery<ExpiryPage>
{
    private const int PageSize = 32;

    protected override QueryResult Find(RuleContext context) => Scan(context, rows =>
    {
        var groups = GroupTable.List(rows, From).Take(PageSize + 1).ToList();
        var due = from each in groups.Take(PageSize)
                  let expire = new ExpireGroup(each.Name, RetentionMs)
                  where expire.IsDue(rows, each, NowUnixMs)
                  select expire;
        return new([.. due], groups.ElementAtOrDefault(PageSize)?.Name);
    });
}
