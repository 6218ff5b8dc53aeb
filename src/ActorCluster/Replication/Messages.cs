using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>What travels between the members' actors of different nodes; <see cref="Raft.RaftSerializer"/> writes it.</summary>
internal interface IRaftWire;

/// <summary>A change of the members, for the leader.</summary>
/// <param name="From">The node that waits for the answer.</param>
/// <param name="Id">Its ID at that node; never used twice.</param>
/// <param name="Change">What is to change.</param>
internal sealed record ConfigurationRequest(NodeId From, long Id, ConfigurationChange Change) : IRaftWire;

/// <summary>Its outcome, or that the receiver does not lead and has begun nothing.</summary>
internal sealed record ConfigurationReply(NodeId From, long Id, MembershipAnswer Answer) : IRaftWire;

/// <summary>A message between the members of a new cluster, or an answer to one that starts late.</summary>
/// <param name="To">The receiving member: its address may belong to another one by now.</param>
/// <param name="Message">The message.</param>
internal sealed record FounderMessage(NodeId To, BootstrapMessage Message) : IRaftWire;

/// <summary>What the actors of one node say to its member's actor.</summary>
internal abstract record MemberMessage : INoSerializationVerificationNeeded
{
    private MemberMessage()
    {
    }

    /// <summary>The journal is read.</summary>
    /// <param name="State">What it holds; belongs to the receiver.</param>
    /// <param name="IsNew">The member has just founded its cluster.</param>
    public sealed record Recovered(PersistedState State, bool IsNew = false) : MemberMessage;

    /// <summary>
    /// The journal could not be written or read again, and its actor has ended. Appends since the last <see cref="RoleMessage.Persisted"/>
    /// may or may not be on disk.
    /// </summary>
    public sealed record JournalFailed(string What, Exception Cause) : MemberMessage;

    /// <summary>Read the journal again.</summary>
    public sealed record ReadJournal : MemberMessage
    {
        public static readonly ReadJournal Instance = new();
    }

    /// <summary>Where a peer is found.</summary>
    public sealed record PeerFound(NodeId Peer, Address Address) : MemberMessage;

    /// <summary>The connection to a peer is lost, or it left.</summary>
    public sealed record PeerLost(NodeId Peer) : MemberMessage;

    /// <summary>An added member should ask those that it knew at its joining whether it is still a member.</summary>
    public sealed record CheckAdmission(Configuration Known) : MemberMessage;

    /// <summary>Their answer, or why there is none.</summary>
    public sealed record AdmissionChecked(Configuration Known, KnownCluster? Cluster, Exception? Cause = null) : MemberMessage;

    /// <summary>The system at this address has quarantined this process for good.</summary>
    public sealed record Quarantined(Address By) : MemberMessage;

    /// <summary>The cluster's answer to a quarantined member.</summary>
    /// <param name="By">The system that has quarantined it.</param>
    /// <param name="Cluster">The answer; null if there was none in time.</param>
    /// <param name="Cause">Why no member could be asked.</param>
    public sealed record QuarantineAnswered(Address By, KnownCluster? Cluster, Exception? Cause = null) : MemberMessage;

    /// <summary>Look for requests whose time is over.</summary>
    public sealed record Sweep : MemberMessage
    {
        public static readonly Sweep Instance = new();
    }
}

/// <summary>What a role says to the journal.</summary>
/// <param name="AppendId">Counts upwards; repeated in the reply once it is on disk.</param>
/// <param name="Events">To be written as one, after everything before.</param>
internal sealed record JournalAppend(long AppendId, IReadOnlyList<JournalEvent> Events) : INoSerializationVerificationNeeded;

/// <summary>The first events of a new journal.</summary>
internal sealed record JournalBegun(IReadOnlyList<JournalEvent> Events) : INoSerializationVerificationNeeded;

/// <summary>What the member's actor says to the state machine.</summary>
internal abstract record MachineMessage : INoSerializationVerificationNeeded
{
    private MachineMessage()
    {
    }

    /// <summary>Begin with this state: that of the snapshot, or an empty one where there is none.</summary>
    public sealed record Begin(SnapshotInfo? Snapshot, ReplicatedState State) : MachineMessage
    {
        /// <summary>The entries after that state that were applied before the node's restart.</summary>
        public IReadOnlyList<Entry> Committed { get; init; } = [];

        /// <summary>The log's entries after those, committed or not; null if the member lacks a part of the cluster's past.</summary>
        public IReadOnlyList<Entry>? Unapplied { get; init; }

        /// <summary>The size of all event files on the disk.</summary>
        public long EventFileBytes { get; init; }
    }

    /// <summary>A leader's snapshot, which is on the disk, takes the place of the state; what is applied next follows it.</summary>
    public sealed record Restore(SnapshotInfo Snapshot) : MachineMessage;

    /// <summary>These entries are committed; they follow the ones before without a gap.</summary>
    public sealed record Apply(IReadOnlyList<Entry> Entries) : MachineMessage;

    /// <summary>These reads may be answered once the index is applied.</summary>
    /// <param name="Index">The index.</param>
    /// <param name="Reads">The reads.</param>
    /// <param name="Proof">The leader's proof; null if no leader was asked.</param>
    /// <param name="Known">What was known about the state's age when the wait began.</param>
    public sealed record AnswerReads(LogIndex Index, IReadOnlyList<ReadRequest> Reads, ReadProof? Proof = null, Freshness? Known = null)
        : MachineMessage;
}
