using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>Copies a topic of another space into a topic of this one. The rule and its position are in the log that receives.</summary>
/// <param name="Topic">The topic that receives.</param>
/// <param name="SourceSpace">The other space.</param>
/// <param name="SourceTopic">The topic there.</param>
/// <param name="SourceId">The ID of the other space, whose name a later one may have; 0 for the default space.</param>
internal sealed record ForwardRule(string Topic, string SourceSpace, string SourceTopic, long SourceId)
{
    /// <summary>The source's offset of the last event that was copied.</summary>
    public long Position { get; init; }

    /// <summary>That event's time, which reveals a source that was restored to an earlier state; 0 before the first.</summary>
    public long PositionUnixMs { get; init; }

    public (string, string, string) Key => (Topic, SourceSpace, SourceTopic);

    public override string ToString() => $"forwarding of topic '{SourceTopic}' from space '{SourceSpace}' to topic '{Topic}'";
}

internal abstract record ForwardOperation(ForwardRule Rule) : RuleOperation
{
    public override string Subject => $"{Rule}";
}

/// <summary>Adds a rule. One that exists keeps its position.</summary>
internal sealed record PutForward(ForwardRule Rule) : ForwardOperation(Rule)
{
    public override Rejection? Check(RuleContext context) => Names.Check("topic", Rule.Topic) ?? Names.Check("topic", Rule.SourceTopic);

    public override OperationResult Apply(RuleContext context)
    {
        ForwardTable.Put(context, ForwardTable.Find(context.Store, Rule) ?? Rule);
        return ForwardsChanged.Notify(context);
    }
}

internal sealed record DeleteForward(ForwardRule Rule) : ForwardOperation(Rule)
{
    public override Rejection? Check(RuleContext context) =>
        ForwardTable.Find(context.Store, Rule) is null ? new(RejectionReason.NotFound, $"there is no {Rule}") : null;

    public override OperationResult Apply(RuleContext context)
    {
        ForwardTable.Delete(context, Rule);
        return ForwardsChanged.Notify(context);
    }
}

/// <summary>
/// Moves a rule's position, in the command that publishes the events up to there. A repeated or late copy of that command finds another
/// position and is rejected as a whole, so each event arrives once.
/// </summary>
/// <param name="Rule">The rule with its new position.</param>
/// <param name="From">The position that it must have.</param>
internal sealed record AdvanceForward(ForwardRule Rule, long From) : ForwardOperation(Rule)
{
    public override Rejection? Check(RuleContext context) =>
        ForwardTable.Find(context.Store, Rule) is { } found && (found.SourceId, found.Position) == (Rule.SourceId, From)
            ? null
            : new(RejectionReason.Conflict, $"the {Rule} is not at offset {From}");

    public override OperationResult Apply(RuleContext context)
    {
        ForwardTable.Put(context, Rule);
        return new ForwardsChanged();
    }
}

internal sealed record ForwardsChanged : LocalResult
{
    public static ForwardsChanged Notify(RuleContext context)
    {
        context.Notify(new ForwardsChanged());
        return new();
    }
}

internal sealed record ForwardsQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new FoundForwards([.. ForwardTable.All(context.Store)]), null);
}

internal sealed record FoundForwards(IReadOnlyList<ForwardRule> Rules) : QueryResult;
