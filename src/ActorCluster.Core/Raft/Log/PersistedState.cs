using ActorCluster.Core.Raft.Roles;

namespace ActorCluster.Core.Raft;

/// <summary>
/// A member's persistent state: the fold over its journal. Recovery applies every event to an empty instance. If the journal's first events
/// were deleted after a compaction, the fold starts in the middle. It is complete again once it reaches the
/// <see cref="JournalEvent.Compacted"/> event that allowed the deletion.
/// </summary>
internal sealed class PersistedState
{
    /// <summary>
    /// Whether the journal holds more than the member's starts, meaning that the member has bootstrapped or joined a cluster.
    /// </summary>
    public bool IsBegun { get; private set; }

    /// <summary>The member's term and vote.</summary>
    public HardState HardState { get; private set; } = HardState.Initial;

    /// <summary>The member's ID in the configuration if it joined an existing cluster; null for an initial member.</summary>
    public ulong? MemberId { get; private set; }

    /// <summary>
    /// The configuration at the time this member joined, used to find the other members until the log names them. Empty for an initial
    /// member.
    /// </summary>
    public Configuration Known { get; private set; } = Configuration.None;

    /// <summary>This member's identity and the peer starts that it has seen.</summary>
    public KnownPeers KnownPeers { get; } = new();

    /// <summary>The member's log.</summary>
    public RaftLog Log { get; } = new();

    /// <summary>
    /// An entry that the member has applied, known from outside the journal. The member votes for no candidate whose log lacks this entry,
    /// not even for itself. As long as disks keep flushed data, such a candidate cannot win anyway (§5.4.1), so this matters only if a
    /// journal has lost its end.
    /// </summary>
    public EntryId Applied { get; set; }

    /// <summary>The member that the log's last configuration lists with this journal's data ID; null if there is none.</summary>
    public NodeId? Owner =>
        Log.Configuration.Members.FirstOrDefault(member => member.DataId != Guid.Empty && member.DataId == KnownPeers.DataId)?.Name;

    /// <summary>The member's ID in the configuration.</summary>
    public ulong IdOf(NodeId self) => MemberId ?? MemberInfo.FounderId(self);

    /// <summary>Applies the journal's next event.</summary>
    /// <exception cref="InvariantViolation">The event cannot follow the events already applied: the journal is damaged.</exception>
    public void Apply(JournalEvent journalEvent)
    {
        IsBegun |= journalEvent is not JournalEvent.Started;
        switch (journalEvent)
        {
            case JournalEvent.Joined joined when Log.Last == EntryId.Zero:
                (MemberId, Known) = (joined.MemberId, joined.Known);
                break;
            case JournalEvent.HardStateChanged changed:
                Guard.HardState(HardState, changed.State, () => ToString());
                HardState = changed.State;
                break;
            case JournalEvent.EntriesAppended appended:
                Log.Recover(appended);
                break;
            case JournalEvent.Compacted compacted:
                Guard.HardState(HardState, compacted.State, () => ToString());
                HardState = compacted.State;
                MemberId = compacted.MemberId;
                Log.Compact(compacted);
                KnownPeers.Restore(compacted.Met);
                break;
            case JournalEvent.Started or JournalEvent.BelongsTo or JournalEvent.PeerStarted:
                KnownPeers.Apply(journalEvent);
                break;
            case JournalEvent.SnapshotInstalled installed:
                Log.Install(installed);
                break;
            case JournalEvent.Joined:
                throw new InvariantViolation(8, "a journal in which something stands before the member was added", ToString());
            default:
                throw new ArgumentOutOfRangeException(nameof(journalEvent), journalEvent, "an event that no version of the journal knows");
        }
    }

    /// <summary>
    /// Picks the snapshot that the state machine starts from: the newest intact snapshot on disk whose last entry is in the log. Any later
    /// snapshot either covers entries that were lost in a crash, or was received but not installed.
    /// </summary>
    public SnapshotInfo? Newest(IEnumerable<SnapshotInfo> whole) =>
        whole.Where(snapshot => Log.Holds(snapshot.Last)).MaxBy(snapshot => snapshot.Last.Index);

    /// <summary>The fold over a whole journal.</summary>
    public static PersistedState Of(IEnumerable<JournalEvent> journal)
    {
        var state = new PersistedState();
        foreach (var journalEvent in journal)
        {
            state.Apply(journalEvent);
        }

        return state;
    }

    public override string ToString() => $"term {HardState.Term}, vote {HardState.VotedFor?.Name ?? "none"}, {Log}";
}
