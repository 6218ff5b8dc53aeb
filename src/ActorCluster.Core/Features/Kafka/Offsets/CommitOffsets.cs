using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Offsets;

/// <summary>Has each node measure the groups' lag again.</summary>
internal sealed record KafkaOffsetsChanged;

internal readonly record struct PartitionName(string Topic, int Partition);

internal sealed record PartitionCommit(string Topic, int Partition, long Offset, string Metadata, int LeaderEpoch = -1)
{
    private const int MaxMetadataLength = 4096;

    public KafkaError Check(RuleContext context) => !context.Topic(Topic).Partitions.Has(Partition) ? KafkaError.UnknownTopicOrPartition
        : Metadata.Length > MaxMetadataLength ? KafkaError.OffsetMetadataTooLarge
        : KafkaError.None;

    public void Store(RuleContext context, string group, long index) => context.Topic(Topic).Partitions.Commits.Commit(
        group, Partition, new(Offset, LogOffset: 0, index, Metadata, LeaderEpoch, context.Stamp()));

    /// <summary>Lets retention and the metrics follow changed offsets.</summary>
    public static void Changed(RuleContext context, IEnumerable<string> topics)
    {
        foreach (var topic in topics.Distinct().Select(context.Topic).Where(topic => topic.Exists))
        {
            topic.Retain(context.NowUnixMs);
        }

        context.Notify(new KafkaOffsetsChanged());
    }
}

/// <summary>Commits offsets. Its form in the log has no room for their leader epochs.</summary>
/// <param name="Group">The group.</param>
/// <param name="Sender">The member.</param>
/// <param name="SeenIndex">
/// The last entry that its node had applied. A commit that was delayed in the network must not undo one that has overtaken it.
/// </param>
/// <param name="Commits">The offsets.</param>
internal record CommitOffsets(string Group, MemberName Sender, long SeenIndex, IReadOnlyList<PartitionCommit> Commits)
    : GroupOperation(Group)
{
    protected override GroupOutcome Change(KafkaGroup group, RuleContext context)
    {
        var error = Sender.Generation < 0 && group.Members.IsEmpty ? KafkaError.None : group.Check(Sender);
        if (error != KafkaError.None || group.State == GroupState.CompletingRebalance)
        {
            return new(group, error == KafkaError.None ? KafkaError.RebalanceInProgress : error);
        }

        KafkaError[] parts = [.. Commits.Select(commit => Store(commit, context))];
        PartitionCommit.Changed(context, Commits.Select(commit => commit.Topic));
        var isNew = group.State == GroupState.Dead && parts.Contains(KafkaError.None);
        return new(isNew ? group with { State = GroupState.Empty } : Heard(group, Sender, context), KafkaError.None, parts);
    }

    private KafkaError Store(PartitionCommit commit, RuleContext context)
    {
        if (commit.Check(context) is not KafkaError.None and var error)
        {
            return error;
        }

        var known = context.Topic(commit.Topic).Partitions.Commits.Find(Group, commit.Partition);
        if (known?.Offset > commit.Offset && known.Index > SeenIndex && known.Index < context.Entry.Index.Value)
        {
            return KafkaError.CoordinatorLoadInProgress;
        }

        commit.Store(context, Group, context.Entry.Index.Value);
        return KafkaError.None;
    }
}

/// <summary>Commits offsets with their leader epochs.</summary>
internal sealed record CommitWithEpochs(string Group, MemberName Sender, long SeenIndex, IReadOnlyList<PartitionCommit> Commits)
    : CommitOffsets(Group, Sender, SeenIndex, Commits), IOffsetOperation;
