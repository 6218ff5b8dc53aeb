using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal.Segments;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>A message between members on different nodes; <see cref="Raft.RaftSerializer"/> serializes it.</summary>
internal interface IRaftWire;

/// <summary>Asks the leader for a membership change.</summary>
/// <param name="From">The node that waits for the answer.</param>
/// <param name="Id">The request's ID at that node; never used twice.</param>
/// <param name="Change">The requested change.</param>
internal sealed record ConfigurationRequest(NodeId From, long Id, ConfigurationChange Change) : IRaftWire;

/// <summary>The outcome of a membership change, or a notice that the node asked is not the leader and has not started it.</summary>
internal sealed record ConfigurationReply(NodeId From, long Id, MembershipAnswer Answer) : IRaftWire;

/// <summary>A bootstrap message between initial members, or an answer to an initial member that starts late.</summary>
/// <param name="To">The receiving member: its address may belong to another one by now.</param>
/// <param name="Message">The message.</param>
internal sealed record FounderMessage(NodeId To, BootstrapMessage Message) : IRaftWire;

/// <summary>Messages to a member's actor from the other actors of its node.</summary>
internal abstract record MemberMessage : INoSerializationVerificationNeeded
{
    private MemberMessage()
    {
    }

    /// <summary>The journal has been read.</summary>
    /// <param name="State">The journal's content; the receiver owns it from now on.</param>
    /// <param name="IsNew">The member has just bootstrapped its cluster.</param>
    public sealed record Recovered(PersistedState State, bool IsNew = false) : MemberMessage;

    /// <summary>
    /// The journal could not be written or read again, and its actor has ended. Appends since the last <see cref="RoleMessage.Persisted"/>
    /// may or may not be on disk.
    /// </summary>
    public sealed record JournalFailed(string What, Exception Cause) : MemberMessage;

    /// <summary>The journal has lost events, and waits for <see cref="JournalRebuilt"/>.</summary>
    /// <param name="Repair">Has the intact entries; the receiver owns it from now on.</param>
    /// <param name="Damage">What is lost.</param>
    public sealed record JournalDamaged(LogRepair Repair, JournalDamage Damage) : MemberMessage;

    /// <summary>Read the journal again.</summary>
    public sealed record ReadJournal : MemberMessage
    {
        public static readonly ReadJournal Instance = new();
    }

    /// <summary>A peer was found at this address.</summary>
    public sealed record PeerFound(NodeId Peer, Address Address) : MemberMessage;

    /// <summary>The connection to a peer is lost, or it left.</summary>
    public sealed record PeerLost(NodeId Peer) : MemberMessage;

    /// <summary>Tells an added member to ask the members that it knew when it joined whether it is still a member.</summary>
    public sealed record CheckStillMember(Configuration Known) : MemberMessage;

    /// <summary>The answer to <see cref="CheckStillMember"/>, or why there is none.</summary>
    public sealed record StillMemberChecked(Configuration Known, KnownCluster? Cluster, Exception? Cause = null) : MemberMessage;

    /// <summary>The system at this address has quarantined this process for good.</summary>
    public sealed record Quarantined(Address By) : MemberMessage;

    /// <summary>The cluster's answer to a quarantined member.</summary>
    /// <param name="By">The system that has quarantined it.</param>
    /// <param name="Cluster">The answer; null if there was none in time.</param>
    /// <param name="Cause">Why no member could be asked.</param>
    public sealed record QuarantineAnswered(Address By, KnownCluster? Cluster, Exception? Cause = null) : MemberMessage;

    /// <summary>Check for requests that have timed out.</summary>
    public sealed record Sweep : MemberMessage
    {
        public static readonly Sweep Instance = new();
    }
}

/// <summary>Asks the journal to write a role's events.</summary>
/// <param name="AppendId">Increases with each append; the reply repeats it once the events are on disk.</param>
/// <param name="Events">Written atomically, after all earlier appends.</param>
internal sealed record JournalAppend(long AppendId, IReadOnlyList<JournalEvent> Events) : INoSerializationVerificationNeeded;

/// <summary>The first events of a new journal.</summary>
internal sealed record JournalBegun(IReadOnlyList<JournalEvent> Events) : INoSerializationVerificationNeeded;

/// <summary>The events that replace those of a damaged journal.</summary>
internal sealed record JournalRebuilt(IReadOnlyList<JournalEvent> Events) : INoSerializationVerificationNeeded;

/// <summary>Messages to the state machine.</summary>
internal abstract record MachineMessage : INoSerializationVerificationNeeded
{
    private MachineMessage()
    {
    }

    /// <summary>Start from this state: the snapshot's, or an empty one if there is no snapshot.</summary>
    public sealed record Begin(SnapshotInfo? Snapshot, ReplicatedState State) : MachineMessage
    {
        /// <summary>The entries after that state that were applied before the node's restart.</summary>
        public IReadOnlyList<Entry> Committed { get; init; } = [];

        /// <summary>The log's entries after those, committed or not; null if the member lacks a part of the cluster's past.</summary>
        public IReadOnlyList<Entry>? Unapplied { get; init; }

        /// <inheritdoc cref="NodeView.IsAlone"/>
        public bool IsAlone { get; init; }
    }

    /// <summary>Replace the state with a leader's snapshot, which is on disk. The next entries to apply follow that snapshot.</summary>
    public sealed record Restore(SnapshotInfo Snapshot) : MachineMessage;

    /// <summary>Instead of <see cref="Begin"/>: no intact snapshot reaches the start of the log.</summary>
    public sealed record Lost(LogIndex Through, string Problem) : MachineMessage;

    /// <summary>These entries are committed; they follow the ones before without a gap.</summary>
    public sealed record Apply(IReadOnlyList<Entry> Entries) : MachineMessage;

    /// <summary>These reads may be answered once the index is applied.</summary>
    /// <param name="Index">The index.</param>
    /// <param name="Reads">The reads.</param>
    /// <param name="Proof">The leader's proof; null if no leader was asked.</param>
    /// <param name="Known">The proof of the state's age that was known when the wait began.</param>
    public sealed record AnswerReads(LogIndex Index, IReadOnlyList<ReadRequest> Reads, ReadProof? Proof = null, Freshness? Known = null)
        : MachineMessage;
}
