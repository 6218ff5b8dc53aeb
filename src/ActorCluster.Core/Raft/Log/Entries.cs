using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <summary>The type of an entry's payload.</summary>
internal enum EntryKind : byte
{
    /// <summary>A command for the state machine, opaque to the rules.</summary>
    Command = 0,

    /// <summary>The entry with which a leader opens its term (§8); its payload is empty.</summary>
    NoOp = 1,

    /// <summary>The membership that determines quorums from this entry on (§6); see <see cref="Configuration"/>.</summary>
    Configuration = 2,
}

/// <summary>One entry of the replicated log.</summary>
/// <param name="Id">The entry's term and index.</param>
/// <param name="Kind">The type of the payload.</param>
/// <param name="Payload">The bytes of the client's command. They are never modified, so they can be shared.</param>
internal sealed record Entry(EntryId Id, EntryKind Kind, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The fixed part of an entry's <see cref="Weight"/>, in bytes.</summary>
    public const int Overhead = 128;

    public Term Term => Id.Term;

    public LogIndex Index => Id.Index;

    /// <summary>The cost of sending, storing or applying this entry, expressed as the equivalent number of payload bytes.</summary>
    public long Weight => Overhead + Payload.Length;
}

/// <summary>The state that a member must persist besides its log (§5.1, figure 2): its current term and its vote in that term.</summary>
internal sealed record HardState(Term Term, NodeId? VotedFor)
{
    public static readonly HardState Initial = new(Term.Zero, null);
}

/// <summary>One event in a member's journal. Replaying all events in order gives the member's persisted state.</summary>
internal abstract record JournalEvent
{
    private JournalEvent()
    {
    }

    /// <summary>
    /// Records that this member was added to an existing cluster. Only the events of its starts may precede this one. An initial member's
    /// journal does not contain it.
    /// </summary>
    /// <param name="MemberId">The member's ID in the configuration.</param>
    /// <param name="Known">The members and their addresses when this member joined; used until the log has a configuration.</param>
    public sealed record Joined(ulong MemberId, Configuration Known) : JournalEvent;

    /// <summary>
    /// Records a start of this member, and is written before the member sends any message. The first start generates the data ID, which
    /// never changes. If a journal holds only these events, the member has no cluster yet, but it may have sent its data ID to other
    /// members.
    /// </summary>
    public sealed record Started(Guid DataId, Boot Boot) : JournalEvent;

    /// <summary>
    /// Records the ID of the cluster that the data belongs to, which is never 0. A member writes it with the initial configuration or when
    /// it is added.
    /// </summary>
    public sealed record BelongsTo(ulong ClusterId) : JournalEvent;

    /// <summary>
    /// Records a newly seen start of a peer. Votes and acknowledgements from that start count only once this event is on disk.
    /// </summary>
    public sealed record PeerStarted(NodeId Name, ulong MemberId, Guid DataId, Boot Boot) : JournalEvent;

    /// <summary>The term or the vote changed.</summary>
    public sealed record HardStateChanged(HardState State) : JournalEvent;

    /// <summary>
    /// Appends the entries after <paramref name="Previous"/> and replaces any entries that followed it, so one event both truncates and
    /// appends.
    /// </summary>
    public sealed record EntriesAppended(EntryId Previous, IReadOnlyList<Entry> Entries) : JournalEvent;

    /// <summary>
    /// Records that the log now begins after <paramref name="Base"/> (§7). A snapshot on this member's disk covers the removed entries.
    /// Journal events that precede both this event and the first event with an entry above the base may then be deleted, because this event
    /// repeats the state that recovery needs from them.
    /// </summary>
    /// <param name="Base">The last removed entry.</param>
    /// <param name="At">The configuration in effect after that entry.</param>
    /// <param name="State">The term and the vote when the event was created.</param>
    /// <param name="MemberId">The member's ID, unless it is an initial member.</param>
    public sealed record Compacted(EntryId Base, Configuration At, HardState State, ulong? MemberId = null) : JournalEvent
    {
        /// <summary>
        /// Events that restore this member's identity and its known peers; empty if the version that wrote this event did not track them.
        /// </summary>
        public IReadOnlyList<JournalEvent> Met { get; init; } = [];

        /// <summary>Where the journal still has compacted entries. The journal's actor fills this in.</summary>
        internal IReadOnlyList<RowSpan> Held { get; init; } = [];
    }

    /// <summary>
    /// Records that a snapshot from the leader, now on this member's disk, replaces the log through the snapshot's last entry. Later
    /// entries are kept only if the log held that same entry (§7, InstallSnapshot 6 and 7).
    /// </summary>
    public sealed record SnapshotInstalled(SnapshotId Snapshot, Configuration At) : JournalEvent;
}
