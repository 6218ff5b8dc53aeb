using ActorCluster.Client.Topics;

namespace ActorCluster.Client;

/// <summary>An event that a consumer group was handed.</summary>
public sealed class ConsumedEvent : Event
{
    private readonly GroupMember _member;

    internal ConsumedEvent(Wire.Topics.Event wire, GroupMember member)
        : base(wire)
    {
        _member = member;
        Values = member.Values;
    }

    /// <summary>
    /// Says that this event and all before it are done: the group is not handed them again. Repeating it does no harm.
    /// </summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">
    /// With the code <see cref="ErrorCodes.Conflict"/>: it took too long, and another member of the group was handed the event.
    /// </exception>
    public Task AcknowledgeAsync(CancellationToken cancellationToken = default) => _member.AcknowledgeAsync(Offset, cancellationToken);
}

/// <summary>How a program takes part in a consumer group.</summary>
public sealed record ConsumerOptions
{
    /// <summary>This member's name. Two that consume at the same time need two. Null: a new one.</summary>
    public string? Member { get; init; }

    /// <summary>How many events are fetched at once, and kept from other members until they are done.</summary>
    public int MaxEvents { get; init; } = 100;

    /// <summary>After how long an event that was not acknowledged is handed to another member, up to a day.</summary>
    public TimeSpan RedeliverAfter { get; init; } = TimeSpan.FromSeconds(30);
}
