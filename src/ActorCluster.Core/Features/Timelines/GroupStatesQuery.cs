using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Timelines;

/// <summary>How far a group is with one event, the most urgent first.</summary>
internal enum DeliveryState
{
    Dead,
    Retrying,
    Running,
    Waiting,

    /// <summary>The group is past the event. It keeps no record of how it got there.</summary>
    Done,

    /// <summary>The group's present filter rejects the event.</summary>
    Filtered,
}

internal sealed record GroupState(string Group, DeliveryState State)
{
    public FailingEvent? Failing { get; init; }

    public DeadLetter? DeadLetter { get; init; }

    /// <summary>Null for a Kafka group, and for one that is deleted.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>An earlier event of the same key for which this one waits.</summary>
    public long? Behind { get; init; }

    /// <summary>Whether the event is a dead letter for which the later events of its key wait.</summary>
    public bool HoldsKey { get; init; }

    public bool IsPaused { get; init; }

    public bool LacksMembers { get; init; }
}

/// <summary>Finds each group's state for an event, the most urgent first.</summary>
internal sealed record GroupStatesQuery(string Topic, Event Event, int Limit) : RuleQuery
{
    private const int MaxChainWalked = 1000;

    /// <summary>Null for all groups.</summary>
    public string? Group { get; init; }

    private long Offset => Event.Offset.Value;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var topic = context.Get<EventStore>().TopicOf(Topic);
        var viewed = new FilteredEvent(Event);
        List<GroupState> states = Group is null ? [.. KafkaStates(topic)] : [];
        foreach (var group in topic.Groups.Values.Where(each => Group is null || each.Name == Group))
        {
            var open = group.Backlog.Find(Offset);
            states.Add(new(group.Name, StateOf(group, open, ref viewed))
            {
                Failing = open?.AsFailing(),
                DeadLetter = group.DeadLetters.GetValueOrDefault(Offset),
                DeadLetterTopic = group.DeadLetterTopic,
                Behind = FirstOfKey(open?.Previous),
                HoldsKey = open is { IsBlocking: true },
                IsPaused = group.IsPaused,
                LacksMembers = group.Backlog.Members.All.Count == 0 && group.Exclusive is null,
            });
        }

        return (new GroupStates([.. states.OrderBy(each => each.State).Take(Limit)]), null);
    }

    private static long? FirstOfKey(OpenEvent? open)
    {
        for (var walked = 0; open?.Previous is not null && walked < MaxChainWalked; walked++)
        {
            open = open.Previous;
        }

        return open?.Offset;
    }

    private DeliveryState StateOf(ConsumerGroup group, OpenEvent? open, ref FilteredEvent viewed) => open switch
    {
        _ when group.DeadLetters.ContainsKey(Offset) => DeliveryState.Dead,
        { Failures: > 0 } => DeliveryState.Retrying,
        { Holder: not null } => DeliveryState.Running,
        null when !group.Interests.AnyWants(ref viewed) => DeliveryState.Filtered,
        null when Offset <= group.Backlog.Scanned => DeliveryState.Done,
        _ => Event.Offset <= group.Exclusive?.Last ? DeliveryState.Running : DeliveryState.Waiting,
    };

    private IEnumerable<GroupState> KafkaStates(Topic topic)
    {
        var commits = topic.Partitions.Commits;
        if (commits.IsEmpty || topic.Partitions.RecordAt(Offset) is not var (partition, record))
        {
            return [];
        }

        return from name in commits.Groups
               let isDone = commits.Find(name, partition)?.Offset > record
               select new GroupState(commits.ShownName(name), isDone ? DeliveryState.Done : DeliveryState.Waiting);
    }
}

internal sealed record GroupStates(IReadOnlyList<GroupState> Groups) : QueryResult;
