using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <summary>An event that a role handles in one step.</summary>
internal abstract record Input
{
    private Input()
    {
    }

    /// <summary>One unit of time has passed.</summary>
    public sealed record Tick : Input
    {
        public static readonly Tick Instance = new();
    }

    /// <summary>
    /// A reading of the member's clock. Each tick advances that clock by one. This input reports that more time has passed than the ticks
    /// account for (the process was paused), or that the clock cannot be trusted. It comes after the ticks and before any other input, and
    /// it advances no timeout.
    /// </summary>
    /// <param name="Now">Whole ticks since the rules were started, by a monotonic clock.</param>
    /// <param name="IsSteady">
    /// Whether the clock can be trusted (<see cref="ClockWatch"/>). While it cannot, there are no leases and the age of the state is
    /// unknown.
    /// </param>
    public sealed record Clock(Instant Now, bool IsSteady) : Input;

    /// <summary>A message has arrived.</summary>
    /// <param name="From">The sender.</param>
    /// <param name="Message">The message.</param>
    /// <param name="Identity">
    /// The sender's identity. A member's messages to itself carry the default, which skips the identity check.
    /// </param>
    public sealed record Received(NodeId From, RaftMessage Message, MemberIdentity Identity = default) : Input;

    /// <summary>
    /// A batch of commands that clients propose. Only a leader accepts them, and only as many as its limit allows
    /// (<see cref="Output.Taken"/>).
    /// </summary>
    public sealed record Proposed(IReadOnlyList<ReadOnlyMemory<byte>> Commands) : Input;

    /// <summary>
    /// The log through <paramref name="Last"/> is on disk, and so is every hard state that was output before it. The entry ID includes the
    /// term, so that a stale acknowledgement never covers a rewritten entry.
    /// </summary>
    public sealed record Persisted(EntryId Last) : Input;

    /// <summary>
    /// Requests the read index for the linearizable reads that <paramref name="ReadId"/> identifies. This member may answer them once it
    /// has applied that index.
    /// </summary>
    /// <param name="MayUseLease">
    /// Whether the leader's lease is sufficient. A leader without a lease handles the read like any other and requests a lease.
    /// </param>
    public sealed record ReadRequested(long ReadId, bool MayUseLease = false) : Input;

    /// <summary>
    /// Asks the leader to transfer leadership (thesis §3.10). Other roles ignore the request. The leader ignores it if a transfer is in
    /// progress, the target is not a voter, or no follower is suitable. <see cref="Output.TransferringTo"/> reports the transfer's status.
    /// </summary>
    /// <param name="To">The target; null selects the follower whose log is most up to date.</param>
    public sealed record TransferRequested(NodeId? To) : Input;

    /// <summary>Proposes a membership change (§6). Only a leader accepts it; other roles answer that they are not the leader.</summary>
    /// <param name="RequestId">Identifies the request in <see cref="Output.Changes"/>.</param>
    /// <param name="Change">The requested change.</param>
    public sealed record ConfigurationProposed(long RequestId, ConfigurationChange Change) : Input;

    /// <summary>The journal's response to one of <see cref="Output.PageRequests"/>.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Page">The first wanted entries that the journal holds; null if it cannot supply any.</param>
    internal sealed record PageRead(PageRequest Request, EntryPage? Page) : Input;

    /// <summary>The connection to a member was lost. This hint may start an election sooner but never decides one.</summary>
    public sealed record PeerLost(NodeId Peer) : Input;

    /// <summary>
    /// The state machine has written a snapshot to this member's disk and flushed the file and its directory. The rules may discard the
    /// entries that it covers. An older snapshot file may be deleted only once the journal has persisted the log through a newer snapshot's
    /// last entry, because a restart cannot use a snapshot of entries that were lost in a crash.
    /// </summary>
    public sealed record SnapshotTaken(SnapshotInfo Snapshot) : Input
    {
        /// <summary>Keeps only a few entries for lagging members, to free disk space.</summary>
        internal bool DropsTail { get; init; }

        /// <summary>Keeps no entry up to this one for lagging members, because those entries hold erased data.</summary>
        internal LogIndex DropsThrough { get; init; }
    }

    /// <summary>The last chunk of a snapshot was stored.</summary>
    /// <param name="Snapshot">The received snapshot.</param>
    /// <param name="IsWhole">
    /// Whether its length and checksum are correct and it is on disk, with file and directory flushed, under the name that a restart looks
    /// for.
    /// </param>
    public sealed record SnapshotReceived(SnapshotInfo Snapshot, bool IsWhole) : Input
    {
        /// <summary>The file as this member has stored it, if that differs from the leader's.</summary>
        internal SnapshotInfo? Stored { get; init; }
    }

    /// <summary>The caller already has the next bytes of the incoming snapshot, so the leader need not send them.</summary>
    /// <param name="Snapshot">The incoming snapshot.</param>
    /// <param name="Next">The caller has all bytes before this offset.</param>
    public sealed record SnapshotSkipped(SnapshotInfo Snapshot, long Next) : Input;
}
