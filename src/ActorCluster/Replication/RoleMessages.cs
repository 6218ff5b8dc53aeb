using ActorCluster.Core;
using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>What the actors of one node say to its role.</summary>
internal abstract record RoleMessage : INoSerializationVerificationNeeded
{
    private RoleMessage()
    {
    }

    /// <summary>Clients' requests wait in <see cref="InFlightRequests"/>.</summary>
    public sealed record RequestsWait : RoleMessage
    {
        public static readonly RequestsWait Instance = new();
    }

    /// <summary>Everything up to and with this append is on disk.</summary>
    public sealed record Persisted(long AppendId) : RoleMessage;

    /// <summary>Send what has gathered for the other members.</summary>
    public sealed record Flush : RoleMessage
    {
        public static readonly Flush Instance = new();
    }

    /// <summary>The journal is read: the member takes part.</summary>
    /// <param name="Journal">Takes what is to be written from now on.</param>
    /// <param name="State">What is on the disk; the rules' own from now on.</param>
    /// <param name="Newest">The snapshot that the state machine has begun with; null for none, and where the journal is read again.</param>
    /// <param name="IsNew">The member has just founded its cluster.</param>
    /// <param name="Seed">Draws the election time-outs.</param>
    public sealed record Begin(IActorRef Journal, PersistedState State, SnapshotInfo? Newest, bool IsNew, ulong Seed) : RoleMessage
    {
        /// <summary>The last entry that the state machine has begun with beyond its snapshot, and the mark that named it.</summary>
        public (EntryId Last, AppliedMark Mark)? Replayed { get; init; }
    }

    /// <summary>
    /// The journal has failed: what was put out for it may or may not be on disk, and the member takes no part until it is read again.
    /// </summary>
    public sealed record StandStill : RoleMessage
    {
        public static readonly StandStill Instance = new();
    }
}

/// <summary>What a role says to the member's actor: seldom, and never on the way of a write.</summary>
/// <param name="Leader">The leader that it knows of.</param>
/// <param name="Term">Its term.</param>
/// <param name="Configuration">The last configuration in the log.</param>
/// <param name="TransferringTo">The member that this leader is about to hand its part to.</param>
/// <param name="Changes">Changes of the members that are decided.</param>
/// <param name="RemovedAt">The committed configuration that this member is not in.</param>
/// <param name="Refused">Why this member's data may not take part.</param>
internal sealed record RoleReport(
    NodeId? Leader,
    Term Term,
    Configuration Configuration,
    NodeId? TransferringTo,
    IReadOnlyList<ChangeDecision> Changes,
    LogIndex? RemovedAt,
    Refusal? Refused) : INoSerializationVerificationNeeded;
