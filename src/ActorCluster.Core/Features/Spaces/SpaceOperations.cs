using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>A change of the plan in the default log.</summary>
internal abstract record SpaceOperation(string Name) : RuleOperation
{
    public override string Subject => $"space '{Name}'";

    protected Rejection? CheckExists(RuleContext context) =>
        SpaceTable.Find(context.Store, Name) is null ? new(RejectionReason.NotFound, $"there is no {Subject}") : null;

    protected static Rejection? CheckQuota(long bytes) => bytes < 0 ? new(RejectionReason.Invalid, "a quota cannot be negative") : null;
}

/// <summary>Creates a space without replicas. Repeating it with the same settings changes nothing.</summary>
internal sealed record CreateSpace(string Name, int ReplicaCount, long QuotaBytes, int MaxSpaces) : SpaceOperation(Name)
{
    public override Rejection? Check(RuleContext context) =>
        Space.CheckName(Name) ?? CheckQuota(QuotaBytes) ?? SpaceTable.Find(context.Store, Name) switch
        {
            _ when Name == Space.Default => new(RejectionReason.Conflict, $"{Subject} always exists"),
            _ when ReplicaCount is not (3 or 5) => new(RejectionReason.Invalid, $"a space has 3 or 5 replicas, not {ReplicaCount}"),
            { } found when (found.ReplicaCount, found.QuotaBytes) != (ReplicaCount, QuotaBytes) =>
                new(RejectionReason.Conflict, $"{Subject} exists with other settings"),
            null when SpaceTable.Count(context.Store) >= MaxSpaces =>
                new(RejectionReason.Conflict, $"no room for more spaces: actorcluster.spaces.max-count is {MaxSpaces}"),
            _ => null,
        };

    public override OperationResult Apply(RuleContext context)
    {
        var space = SpaceTable.Find(context.Store, Name) ?? new(context.Entry.Index.Value, Name, ReplicaCount, QuotaBytes, Layout.None)
        {
            TenantSinceUnixMs = context.Earlier.OmitsTenants ? 0 : SpaceTable.NextTenantOf(context, Name, savedAtUnixMs: null),
        };
        return SpaceTable.Put(context, space);
    }
}

internal sealed record SetSpaceQuota(string Name, long QuotaBytes) : SpaceOperation(Name)
{
    public override Rejection? Check(RuleContext context) => CheckQuota(QuotaBytes) ?? CheckExists(context);

    public override OperationResult Apply(RuleContext context) =>
        SpaceTable.Put(context, SpaceTable.Find(context.Store, Name)! with { QuotaBytes = QuotaBytes });
}

/// <summary>Removes a space from the plan. Each node then deletes its replica.</summary>
internal sealed record DeleteSpace(string Name) : SpaceOperation(Name)
{
    public override Rejection? Check(RuleContext context) =>
        context.Get<EventStore>().AllTopics.Where(topic => topic.Spread.Contains(Name)).Select(topic => topic.Name)
            .Order(StringComparer.Ordinal).FirstOrDefault() is { } spread
            ? new(RejectionReason.Conflict, $"{Subject} has partitions of topic '{spread}': delete that topic in the default space first")
            : CheckExists(context);

    public override OperationResult Apply(RuleContext context) => SpaceTable.Delete(context, Name);
}

/// <summary>Replaces a space's layout with the next version. It is rejected if another change came first.</summary>
internal sealed record PlaceSpace(string Name, long Id, Layout Layout) : SpaceOperation(Name)
{
    public override Rejection? Check(RuleContext context) =>
        SpaceTable.Find(context.Store, Name) is { } found && found.Id == Id && found.Layout.Version + 1 == Layout.Version
            ? null
            : new(RejectionReason.Conflict, $"{Subject} has changed meanwhile");

    public override OperationResult Apply(RuleContext context)
    {
        var space = SpaceTable.Find(context.Store, Name)!;
        return SpaceTable.Put(context, space with { Layout = Layout, Seed = Layout.Stage == SpaceStage.Restoring ? space.Seed : null });
    }
}

/// <summary>Says whether a node is to give up its replicas.</summary>
internal sealed record SetDraining(string Name, bool IsDraining) : SpaceOperation(Name)
{
    public override string Subject => $"member '{Name}'";

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context) => SpaceTable.SetDraining(context, Name, IsDraining);
}

/// <summary>Creates a topic in the default space whose partitions are in other spaces. Repeating it changes nothing.</summary>
internal sealed record SpreadTopic(string Name, int Partitions, IReadOnlyList<string> Spaces) : SpaceOperation(Name)
{
    public override string Subject => $"topic '{Name}'";

    /// <summary>How many partitions the topic has in one of the spaces.</summary>
    public int PartitionsAt(int space) => (Partitions + Spaces.Count - 1 - space) / Spaces.Count;

    public override Rejection? Check(RuleContext context) => Names.Check("topic", Name) ?? context.Get<EventStore>().TopicOf(Name) switch
    {
        _ when Spaces.Count == 0 || Spaces.Distinct().Count() < Spaces.Count => new(RejectionReason.Invalid, "name each space once"),
        _ when Partitions < Spaces.Count || Partitions > TopicPartitions.MaxCount =>
            new(RejectionReason.Invalid, $"{Spaces.Count} spaces take {Spaces.Count} to {TopicPartitions.MaxCount} partitions"),
        _ when Spaces.FirstOrDefault(space => SpaceTable.Find(context.Store, space) is null) is { } missing =>
            new(RejectionReason.Invalid, $"there is no space '{missing}' that could take partitions"),
        { Exists: true } topic when topic.Partitions.Count != Partitions || !topic.Spread.SequenceEqual(Spaces) =>
            new(RejectionReason.Conflict, $"{Subject} exists: only a new topic can be spread"),
        _ => null,
    };

    public override OperationResult Apply(RuleContext context)
    {
        var events = context.Get<EventStore>();
        if (!events.TopicOf(Name).Exists)
        {
            new Kafka.ShapeTopic(Name, IsNew: true, Partitions).Apply(context);
            events.TopicOf(Name).Partitions.SpreadOver(Spaces);
        }

        return PlanChanged.Instance;
    }
}

/// <summary>Asks whether an operation would be rejected.</summary>
internal sealed record SpaceOperationCheck(SpaceOperation Operation) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) => (null, Operation.Check(context));
}

internal sealed record PlanChanged : LocalResult
{
    /// <summary>Also published after each batch that has changed the plan.</summary>
    public static PlanChanged Instance { get; } = new();
}

/// <summary>Asks for the <see cref="SpacePlan"/>. The limit on spaces bounds its size.</summary>
internal sealed record SpacePlanQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) => (SpaceTable.Plan(context.Store), null);
}
