using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Groups;

/// <summary>Asks how far some groups are. The result leaves out a group that has been deleted since it was listed.</summary>
internal sealed record GroupProgressQuery(IReadOnlyList<GroupPosition> Groups) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var events = context.Get<EventStore>();
        var found = Groups.Select(each => events.Find(each.Topic)?.Groups.GetValueOrDefault(each.Group)?.Progress());
        return (new GroupProgressList([.. found.OfType<GroupProgress>()]), null);
    }
}

internal sealed record GroupProgressList(IReadOnlyList<GroupProgress> Groups) : QueryResult;

/// <summary>The part of a <see cref="GroupStatus"/> that tells whether a group keeps up.</summary>
internal sealed record GroupProgress(string Topic, string Group, long Lag)
{
    public int DeadLetters { get; init; }

    /// <inheritdoc cref="GroupStatus.Waiting"/>
    public int Waiting { get; init; }

    public string? DeadLetterTopic { get; init; }

    public FailingEvent? Failing { get; init; }

    public bool IsPaused { get; init; }

    public bool IsKafka { get; init; }
}
