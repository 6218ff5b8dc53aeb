using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using Akka.Actor;

namespace ActorCluster.Replication.Roles;

/// <summary>Messages to the role from the other actors of its node.</summary>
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

    /// <summary>All appends up to and including this one are on disk.</summary>
    public sealed record Persisted(long AppendId) : RoleMessage;

    /// <summary>Asks for the entries after one index and through another. The reply is <see cref="Committed"/>.</summary>
    public sealed record ReadCommitted(LogIndex After, LogIndex Through) : RoleMessage;

    /// <param name="Entries">Null unless the log holds them all and knows that they are committed.</param>
    public sealed record Committed(IReadOnlyList<Entry>? Entries) : RoleMessage;

    /// <summary>Asks for a page of committed entries, from memory or from the journal. The reply is a <see cref="PageResult"/>.</summary>
    public sealed record ReadAfter(LogIndex After) : RoleMessage;

    /// <summary>Asks for an entry that a peer has lost. The reply is a <see cref="LogOffer"/>, if this member has read its log.</summary>
    public sealed record ReadOffer(EntryId Wanted) : RoleMessage;

    /// <summary>Lets snapshots drop entries that the log would keep for lagging members.</summary>
    /// <param name="Until">If set, snapshots keep only a short tail, up to the first one that is beyond this entry.</param>
    /// <param name="DropsThrough">No tail keeps an entry up to this one, because those entries hold erased data.</param>
    public sealed record ShortenTail(LogIndex? Until, LogIndex DropsThrough) : RoleMessage;

    /// <summary>Send the messages that are queued for the other members.</summary>
    public sealed record Flush : RoleMessage
    {
        public static readonly Flush Instance = new();
    }

    /// <summary>The journal has been read, so the member can take part.</summary>
    /// <param name="Journal">The actor that receives appends from now on.</param>
    /// <param name="State">The persisted state; the rules own it from now on.</param>
    /// <param name="Newest">
    /// The snapshot that the state machine started from; null if there is none, or if the journal was read again.
    /// </param>
    /// <param name="IsNew">The member has just bootstrapped its cluster.</param>
    /// <param name="Seed">Seeds the random election timeouts.</param>
    public sealed record Begin(IActorRef Journal, PersistedState State, SnapshotInfo? Newest, bool IsNew, ulong Seed) : RoleMessage
    {
        /// <summary>The last entry that the state machine replayed after its snapshot, and the mark that named it.</summary>
        public (EntryId Last, AppliedMark Mark)? Replayed { get; init; }
    }

    /// <summary>
    /// The journal has failed: pending appends may or may not be on disk, and the member takes no part until the journal is read again.
    /// </summary>
    public sealed record Suspend : RoleMessage
    {
        public static readonly Suspend Instance = new();
    }
}

/// <summary>A role's report to the member's actor. It is sent rarely, and never on the path of a write.</summary>
/// <param name="Leader">The leader that it knows of.</param>
/// <param name="Term">Its term.</param>
/// <param name="Configuration">The last configuration in the log.</param>
/// <param name="TransferringTo">The member to which this leader is transferring leadership.</param>
/// <param name="Changes">Membership changes that have been decided.</param>
/// <param name="RemovedAt">The index of the committed configuration that no longer contains this member.</param>
/// <param name="Refused">Why this member's data may not take part.</param>
internal sealed record RoleReport(
    NodeId? Leader,
    Term Term,
    Configuration Configuration,
    NodeId? TransferringTo,
    IReadOnlyList<ChangeDecision> Changes,
    LogIndex? RemovedAt,
    Refusal? Refused) : INoSerializationVerificationNeeded;
