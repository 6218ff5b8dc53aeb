using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Kafka.Offsets;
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
        var after = outcome.Group.Advance(context.NowUnixMs);
        if (after.State != before.State || after.SinceUnixMs == 0)
        {
            after = after with { SinceUnixMs = context.Stamp() };
        }

        table.Save(before, after);
        return outcome with { Group = after };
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

        context.Notify(new KafkaOffsetsChanged());
        return new(new(Group), KafkaError.None);
    }
}

/// <summary>A group as it is stored, with the log's time and last entry.</summary>
internal sealed record GroupView(KafkaGroup Group, long NowUnixMs, long Index);

internal sealed record KafkaGroupQuery(string Group) : KafkaQuery<GroupView>
{
    protected override QueryResult Find(RuleContext context) =>
        Now(new(context.Open<GroupTable>().Find(Group), context.NowUnixMs, context.Entry.Index.Value));
}

internal sealed record GroupSummary(string Group, string ProtocolType, GroupState State);

/// <summary>All groups, as they are after their timeouts up to a time.</summary>
internal sealed record KafkaGroupsQuery(long NowUnixMs = 0) : KafkaQuery<GroupSummary[]>
{
    protected override QueryResult Find(RuleContext context)
    {
        var now = Math.Max(NowUnixMs, context.NowUnixMs);
        return Scan(context, rows =>
            [.. GroupTable.List(rows).Select(group => new GroupSummary(group.Name, group.ProtocolType, group.Advance(now).State))]);
    }
}
