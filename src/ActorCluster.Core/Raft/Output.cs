using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <summary>
/// The effects of one step. The shell runs them in this order: persist, send, complete. Messages that depend on the disk are sent after the
/// write finishes.
/// </summary>
/// <param name="Next">The role that takes the next input; the same object if the role did not change.</param>
/// <param name="Persist">Journal events to write in this order, as one atomic write; empty if there is nothing to write.</param>
/// <param name="PersistedThrough">
/// The log's last entry after <paramref name="Persist"/>. <see cref="Input.Persisted"/> must report this entry once the write is on disk.
/// </param>
/// <param name="Send">Messages to send at once.</param>
/// <param name="SendAfterPersist">
/// Messages (votes, acknowledgements) to send once all journal writes up to and including this step's are on disk.
/// </param>
/// <param name="Committed">The commit index after the step.</param>
/// <param name="Reads">This member's reads that the step decided.</param>
/// <param name="Leader">The leader this member knows of in its term, if any.</param>
/// <param name="TransferringTo">
/// The target of this leader's leadership transfer; the leader takes no proposals during the transfer. If this becomes null again while the
/// member still leads, the leader has abandoned the transfer.
/// </param>
internal sealed record Output(
    Role Next,
    IReadOnlyList<JournalEvent> Persist,
    EntryId PersistedThrough,
    IReadOnlyList<Envelope> Send,
    IReadOnlyList<Envelope> SendAfterPersist,
    LogIndex Committed,
    IReadOnlyList<ReadDecision> Reads,
    NodeId? Leader,
    NodeId? TransferringTo)
{
    /// <summary>
    /// A chunk of the leader's snapshot to write. The shell writes chunks in step order, before it sends any message. Only the last chunk
    /// must be flushed.
    /// </summary>
    public StoreChunk? StoreChunk { get; init; }

    /// <summary>
    /// A snapshot on disk that must replace the state machine's state before it applies any entry that this step's <see cref="Committed"/>
    /// covers. Applying resumes after the snapshot's last entry.
    /// </summary>
    public SnapshotInfo? Restore { get; init; }

    /// <summary>The last configuration in the log, committed or not.</summary>
    public Configuration Configuration { get; init; } = Configuration.None;

    /// <summary>
    /// The index of a committed configuration that no longer contains this member, which must then stop serving permanently. Null if no
    /// removal is known.
    /// </summary>
    public LogIndex? RemovedAt { get; init; }

    /// <summary>
    /// How many of the proposed commands the step appended, counted from the first. They are the log's last entries. The remaining commands
    /// were not appended, and this proposal will never append them.
    /// </summary>
    public int Taken { get; init; }

    /// <summary>Why this member's data were refused. The member must stop and takes no more input. Null if no refusal is known.</summary>
    public Refusal? Refused { get; init; }

    /// <summary>The membership changes that the step decided.</summary>
    public IReadOnlyList<ChangeDecision> Changes { get; init; } = [];

    /// <summary>Compacted entries to read from the journal. Each request needs a response.</summary>
    internal IReadOnlyList<PageRequest> PageRequests { get; init; } = [];
}

/// <summary>The index from which a batch of reads may be answered.</summary>
/// <param name="ReadId">The ID of the batch of reads.</param>
/// <param name="Index">
/// The reads may be answered once this index is applied. Null if they cannot be confirmed now; request them again.
/// </param>
/// <param name="Proof">How the index was confirmed; null if there is no index.</param>
internal sealed record ReadDecision(long ReadId, LogIndex? Index, ReadProof? Proof = null);

/// <summary>The evidence that a read is linearizable.</summary>
/// <param name="Leader">The leader that gave the read index.</param>
/// <param name="Term">The leader's term at that time.</param>
/// <param name="FromLease">True if the leader relied on its lease; false if a quorum confirmed its leadership.</param>
internal readonly record struct ReadProof(NodeId Leader, Term Term, bool FromLease);
