using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>A group after an operation, and the error of the whole or of each part.</summary>
internal sealed record GroupOutcome(KafkaGroup Group, KafkaError Error, IReadOnlyList<KafkaError>? Parts = null) : LocalResult;

/// <summary>Changes one group, after its timeouts. The result is a <see cref="GroupOutcome"/>.</summary>
internal abstract record GroupOperation(string Group) : KafkaOperation
{
    public sealed override OperationResult Apply(RuleContext context)
    {
        var table = context.Open<GroupTable>();
        var before = table.Find(Group);
        var outcome = Change(before.Advance(context.NowUnixMs), context);
        outcome = outcome with { Group = outcome.Group.Advance(context.NowUnixMs) };
        table.Save(before, outcome.Group);
        return outcome;
    }

    protected static KafkaGroup Heard(KafkaGroup group, MemberName sender, RuleContext context) =>
        group.Members.TryGetValue(sender.Id, out var member) ? group.With(member with { HeardUnixMs = context.NowUnixMs }) : group;

    protected abstract GroupOutcome Change(KafkaGroup group, RuleContext context);
}

/// <summary>See <see cref="GroupRules.Join"/>.</summary>
internal sealed record JoinMember(string Group, string ProtocolType, KafkaMember Member, bool MayBeNew) : GroupOperation(Group)
{
    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        var (joined, error) = group.Join(ProtocolType, Member, MayBeNew, context.NowUnixMs);
        return new(joined, error);
    }
}

/// <summary>A sign of life. The leader's assignments also end a rebalance.</summary>
internal sealed record HearMember(string Group, MemberName Sender, IReadOnlyList<(string Member, byte[] Assignment)>? Assignments = null)
    : GroupOperation(Group)
{
    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        if (group.Check(Sender) is not KafkaError.None and var error)
        {
            return new(group, error);
        }

        if (Assignments is not null && group.State == GroupState.CompletingRebalance && Sender.Id == group.Leader)
        {
            var assigned = Assignments.DistinctBy(each => each.Member).ToDictionary();
            group = group.WithAll(member => member with { Assignment = assigned.GetValueOrDefault(member.Id, []) });
            group = group with { State = GroupState.Stable };
        }

        return new(Heard(group, Sender, context), KafkaError.None);
    }
}

/// <summary>Removes members, each named by its ID or its instance.</summary>
internal sealed record RemoveMembers(string Group, IReadOnlyList<MemberName> Members) : GroupOperation(Group)
{
    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        var named = Members.Select(each => each with
        {
            Id = each.Id == "" ? group.WithInstance(each.Instance)?.Id ?? "" : each.Id,
            Generation = group.Generation,
        }).ToList();
        var known = named.Where(each => group.Check(each) == KafkaError.None).Select(each => each.Id);
        return new(group.Without([.. known], context.NowUnixMs), KafkaError.None, named.ConvertAll(group.Check));
    }
}

/// <summary>Deletes an empty group with its offsets.</summary>
internal sealed record DeleteKafkaGroup(string Group) : GroupOperation(Group)
{
    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        if (group.State != GroupState.Empty)
        {
            return new(group, group.State == GroupState.Dead ? KafkaError.GroupIdNotFound : KafkaError.NonEmptyGroup);
        }

        var commits = TopicCommits.Read(context.Store, new StoreKey().Text(Group));
        foreach (var topic in commits.Select(each => context.Topic(each.Topic)).Distinct().ToList())
        {
            topic.Partitions.Commits.Remove(Group);
            topic.Retain(context.NowUnixMs);
        }

        return new(new(Group), KafkaError.None);
    }
}

internal sealed record PartitionCommit(string Topic, int Partition, long Offset, string Metadata);

/// <param name="Group">The group.</param>
/// <param name="Sender">The member.</param>
/// <param name="SeenIndex">
/// The last entry that its node had applied. A commit that was delayed in the network must not undo one that has overtaken it.
/// </param>
/// <param name="Commits">The offsets.</param>
internal sealed record CommitOffsets(string Group, MemberName Sender, long SeenIndex, IReadOnlyList<PartitionCommit> Commits)
    : GroupOperation(Group)
{
    public const int MaxMetadataLength = 4096;

    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        var error = Sender.Generation < 0 && group.Members.IsEmpty ? KafkaError.None : group.Check(Sender);
        if (error != KafkaError.None || group.State == GroupState.CompletingRebalance)
        {
            return new(group, error == KafkaError.None ? KafkaError.RebalanceInProgress : error);
        }

        KafkaError[] parts = [.. Commits.Select(commit => Store(commit, context))];
        foreach (var topic in Commits.Select(commit => commit.Topic).Distinct().Select(context.Topic).Where(topic => topic.Exists))
        {
            topic.Retain(context.NowUnixMs);
        }

        var isNew = group.State == GroupState.Dead && parts.Contains(KafkaError.None);
        return new(isNew ? group with { State = GroupState.Empty } : Heard(group, Sender, context), KafkaError.None, parts);
    }

    private KafkaError Store(PartitionCommit commit, RuleContext context)
    {
        var (partitions, index) = (context.Topic(commit.Topic).Partitions, context.Entry.Index.Value);
        var error = !partitions.Has(commit.Partition) ? KafkaError.UnknownTopicOrPartition
            : commit.Metadata.Length > MaxMetadataLength ? KafkaError.OffsetMetadataTooLarge
            : partitions.Commits.Find(Group, commit.Partition) is { } known && known.Offset > commit.Offset
                && known.Index > SeenIndex && known.Index < index ? KafkaError.CoordinatorLoadInProgress
            : KafkaError.None;
        if (error == KafkaError.None)
        {
            partitions.Commits.Commit(Group, commit.Partition, commit.Offset, commit.Metadata, index);
        }

        return error;
    }
}

/// <summary>A group as it is stored, with the log's time and last entry.</summary>
internal sealed record GroupView(KafkaGroup Group, long NowUnixMs, long Index);

internal sealed record KafkaGroupQuery(string Group) : KafkaQuery<GroupView>
{
    protected override QueryResult Find(RuleContext context) =>
        Now(new(context.Open<GroupTable>().Find(Group), context.NowUnixMs, context.Entry.Index.Value));
}

internal sealed record KafkaGroupsQuery : KafkaQuery<(string Group, string ProtocolType)[]>
{
    protected override QueryResult Find(RuleContext context) => Later(context, rows => [.. GroupTable.List(rows)]);
}

internal sealed record CommitsQuery(string Group) : KafkaQuery<PartitionCommit[]>
{
    protected override QueryResult Find(RuleContext context) => Later(context, rows =>
    [
        .. TopicCommits.Read(rows, new StoreKey().Text(Group))
            .Select(row => new PartitionCommit(row.Topic, row.Partition, row.Committed.Offset, row.Metadata)),
    ]);
}
