namespace ActorCluster.Client.Testing;

/// <summary>A call that the code under test has made on an event from <see cref="ClusterModelFactory"/>.</summary>
/// <param name="Kind">Which method it called.</param>
/// <param name="Reason">The reason of a refusal or a dead letter.</param>
/// <param name="Delay">The delay of a refusal or the time of an extension; null for the group's.</param>
public sealed record EventSettlement(EventSettlementKind Kind, string? Reason = null, TimeSpan? Delay = null);

/// <summary>The methods that settle or extend an event.</summary>
public enum EventSettlementKind
{
    /// <summary><see cref="ReceivedEvent.AcknowledgeAsync"/> or <see cref="ConsumedEvent.AcknowledgeAsync"/>.</summary>
    Acknowledged,

    /// <summary><see cref="ReceivedEvent.RefuseAsync"/>.</summary>
    Refused,

    /// <summary><see cref="ReceivedEvent.DeadLetterAsync"/>.</summary>
    DeadLettered,

    /// <summary><see cref="ReceivedEvent.ExtendAsync"/>.</summary>
    Extended,
}
