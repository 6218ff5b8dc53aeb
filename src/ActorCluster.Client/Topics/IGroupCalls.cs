using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>
/// The calls of one member to its consumer group: over a connection, or in a simulation. <see cref="GroupReceiver"/> and
/// <see cref="GroupMember"/> are the loops that make them. Each implementation repeats its own calls, and throws its own exceptions.
/// </summary>
internal interface IGroupCalls
{
    string Topic { get; }

    string Group { get; }

    ValueSerializer Values { get; }

    /// <summary>Null outside a test's fault mode.</summary>
    FaultInjector? Faults { get; }

    /// <summary>Whether a shared member's loop resumes in its caller's context. In a seeded run it must.</summary>
    bool KeepsContext => false;

    /// <summary>Gets the next events of a member that shares the group, or after a while none. The first call joins.</summary>
    Task<P.ReceiveResponse> ReceiveAsync(int max, bool isFirst, CancellationToken cancellation);

    /// <returns>The offsets that the member does not hold.</returns>
    Task<IReadOnlyList<long>> SettleAsync(SettleRequest settle, CancellationToken cancellation);

    Task LeaveAsync(CancellationToken cancellation);

    /// <summary>
    /// Gets the next events of an exclusive member, or after a while none. The same name gets the same events again until they are
    /// acknowledged, so that a lost response does no harm.
    /// </summary>
    Task<IReadOnlyList<P.Event>> FetchAsync(int max, CancellationToken cancellation);

    /// <summary>Moves the position of the group, for an exclusive member, and returns it.</summary>
    Task<long> AcknowledgeAsync(long offset, CancellationToken cancellation);

    /// <summary>Frees the events of an exclusive member: it fetches them again for a moment only.</summary>
    Task ReleaseAsync(CancellationToken cancellation);

    Task<bool> ExistsAsync(CancellationToken cancellation);

    /// <summary>Which of the <see cref="ErrorCodes"/> an exception of these calls stands for; null for any other exception.</summary>
    string? CodeOf(Exception failure);

    /// <summary>The conflict that reports an event that the member has lost.</summary>
    Exception NotHeld(long offset);
}

internal enum SettleVerb
{
    Complete,
    Refuse,
    DeadLetter,
    Extend,
    Release,
}

/// <summary>What a member says of events that it holds. A refusal names the deliveries, so that repeating it counts no attempt.</summary>
internal sealed record SettleRequest(
    SettleVerb Verb, long Generation, IReadOnlyList<long> Offsets, string? Reason = null, long? DelayMs = null, int[]? Deliveries = null);
