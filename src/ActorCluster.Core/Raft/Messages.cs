namespace ActorCluster.Core.Raft;

/// <summary>
/// A message between members. Every message carries its sender's term. A reply is matched to its request by that term and by its sender.
/// </summary>
/// <param name="Term">The sender's current term; in <see cref="PreVoteRequest"/>, the term in which it would be a candidate.</param>
internal abstract record RaftMessage(Term Term);

/// <summary>
/// Asks whether the sender could win an election in <paramref name="Term"/>, without changing any member's term (Ongaro's thesis, §9.6).
/// </summary>
/// <param name="Term">The term in which the sender would be a candidate.</param>
/// <param name="Last">The sender's last entry.</param>
internal sealed record PreVoteRequest(Term Term, EntryId Last) : RaftMessage(Term);

/// <param name="Term">The requested term if the pre-vote is granted; otherwise the responder's own term.</param>
/// <param name="Granted">Whether the responder would vote for the candidate.</param>
internal sealed record PreVoteReply(Term Term, bool Granted) : RaftMessage(Term);

/// <summary>RequestVote (figure 2).</summary>
/// <param name="Term">The candidate's term.</param>
/// <param name="Last">The candidate's last entry.</param>
/// <param name="IsTransfer">
/// Whether the previous term's leader requested this election. If so, members vote even if they have heard from that leader recently
/// (thesis §4.2.3).
/// </param>
/// <param name="Transfer">When that leader requested the election, on its own clock.</param>
internal sealed record VoteRequest(Term Term, EntryId Last, bool IsTransfer = false, Stamp Transfer = default) : RaftMessage(Term);

/// <param name="Term">The responder's term.</param>
/// <param name="Granted">Whether the candidate gets the vote. The vote is persisted before this reply is sent.</param>
internal sealed record VoteReply(Term Term, bool Granted) : RaftMessage(Term);

/// <summary>AppendEntries (figure 2). A request without entries is a heartbeat.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Previous">The entry just before the new entries.</param>
/// <param name="Entries">The entries to append, in order and without gaps.</param>
/// <param name="Commit">The leader's commit index.</param>
/// <param name="Round">The number of the leader's confirmation round for reads (thesis §6.4). The reply echoes it.</param>
/// <param name="Stamps">The leader's timestamps and lease request.</param>
internal sealed record AppendRequest(
    Term Term, EntryId Previous, IReadOnlyList<Entry> Entries, LogIndex Commit, long Round, RequestStamps Stamps = default)
    : RaftMessage(Term);

/// <summary>
/// The reply to an <see cref="AppendRequest"/>, sent after the accepted entries are persisted. A heartbeat that arrives during a flush gets
/// two replies: one at once with a match index of zero, which confirms the round, and one with the real match index after the flush.
/// </summary>
/// <param name="Term">The responder's term.</param>
/// <param name="Accepted">
/// Whether the responder's log matches the leader's through <paramref name="Match"/> and is on disk that far.
/// </param>
/// <param name="Match">
/// If accepted, the last index known to match. If rejected, the request's previous index, which did not match, or zero if the request was
/// from an earlier term.
/// </param>
/// <param name="ConflictTerm">If rejected, the term of the responder's entry at the previous index; zero if its log is too short.</param>
/// <param name="ConflictIndex">If rejected, the first index of that term, or the index after the end of the log (the hint of §5.3).</param>
/// <param name="Round">The request's round; zero if the request was from an earlier term.</param>
/// <param name="Stamps">The responder's timestamps and lease promise; the default value if the request was from an earlier term.</param>
internal sealed record AppendReply(
    Term Term, bool Accepted, LogIndex Match, Term ConflictTerm, LogIndex ConflictIndex, long Round, ReplyStamps Stamps = default)
    : RaftMessage(Term);

/// <summary>
/// Transfers leadership: the receiver, which has the leader's whole log, should start an election at once (TimeoutNow, thesis §3.10).
/// </summary>
/// <param name="Term">The leader's term.</param>
/// <param name="SentAt">
/// When the leader sent this message, on its own clock. Lease promises that it requested later still forbid the election.
/// </param>
internal sealed record TimeoutNow(Term Term, Stamp SentAt = default) : RaftMessage(Term);

/// <summary>
/// Sent in addition to the reply if a node asks for votes and is not in the responder's committed configuration. The message is valid in
/// any term. It applies to the receiver only if the receiver's own log lists it as a member before that configuration.
/// </summary>
/// <param name="Term">The responder's term.</param>
/// <param name="Configuration">The log entry that holds the configuration.</param>
/// <param name="Member">
/// The ID of the member that asked, so that another member with the same name ignores the message. Zero if unknown.
/// </param>
internal sealed record NotAMember(Term Term, EntryId Configuration, ulong Member = 0) : RaftMessage(Term);

/// <summary>
/// Lists the sender's latest starts for a member that may not have met it since its current start. A member sends this to all others once
/// after it starts, and to any member that asks. Like <see cref="WhoAreYou"/> and <see cref="IdentityRefused"/>, it never changes a term.
/// </summary>
/// <param name="Term">The sender's term.</param>
/// <param name="Nonces">The nonces of the sender's latest starts on this data, with the current start last.</param>
internal sealed record Hello(Term Term, IReadOnlyList<ulong> Nonces) : RaftMessage(Term);

/// <summary>
/// Asks the receiver to send <see cref="Hello"/>. The sender ignored a message from the receiver, because the receiver has started several
/// times since the two last met.
/// </summary>
internal sealed record WhoAreYou(Term Term) : RaftMessage(Term);

/// <summary>
/// Tells the receiver that its messages are refused. This applies only while the receiver still has exactly the refused identity.
/// </summary>
/// <param name="Term">The sender's term.</param>
/// <param name="Reason">Why the messages are refused.</param>
/// <param name="Refused">The identity that the receiver sent.</param>
/// <param name="Known">The identity that the sender expects for that member ID, including the cluster ID.</param>
internal sealed record IdentityRefused(Term Term, RefusalReason Reason, MemberIdentity Refused, MemberIdentity Known) : RaftMessage(Term);

/// <summary>Asks the leader for a read index: the follower may answer a linearizable read once it has applied that index.</summary>
/// <param name="Term">The follower's term.</param>
/// <param name="ReadId">The follower's ID for all reads that wait for this reply. Never reused, even after a restart.</param>
/// <param name="MayUseLease">Whether the leader may answer from its lease.</param>
internal sealed record ReadIndexRequest(Term Term, long ReadId, bool MayUseLease = false) : RaftMessage(Term);

/// <param name="Term">The responder's term.</param>
/// <param name="ReadId">The read ID from the request.</param>
/// <param name="Index">
/// The index to apply before answering the reads; null if the responder cannot confirm one because it is not, or is no longer, the leader.
/// </param>
/// <param name="FromLease">Whether the leader answered from its lease, without a confirmation round.</param>
internal sealed record ReadIndexReply(Term Term, long ReadId, LogIndex? Index, bool FromLease = false) : RaftMessage(Term);

/// <summary>
/// InstallSnapshot (§7): a chunk of the leader's snapshot, for a member that needs entries which the leader's log no longer holds.
/// </summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Snapshot">The snapshot that the chunk belongs to.</param>
/// <param name="Offset">
/// The chunk's position in the snapshot. An empty chunk at the end asks whether the member has the whole snapshot.
/// </param>
/// <param name="Length">
/// The number of bytes to send. The code that runs the rules reads that many from the file, and sends nothing if it cannot. It keeps the
/// file open from the first chunk until it sends the same member a chunk of another snapshot, because the file may be deleted meanwhile, as
/// often happens on a busy leader.
/// </param>
/// <param name="Data">The bytes; still empty when the rules emit the message.</param>
internal sealed record SnapshotChunk(Term Term, SnapshotInfo Snapshot, long Offset, int Length, ReadOnlyMemory<byte> Data)
    : RaftMessage(Term);

/// <param name="Term">The responder's term.</param>
/// <param name="Snapshot">The snapshot that the chunk belongs to.</param>
/// <param name="Next">The offset of the next chunk that the responder expects. It does not promise that earlier chunks are on disk.</param>
/// <param name="IsComplete">
/// Whether the responder has everything through the snapshot's last entry on disk, either in its log or in a snapshot.
/// </param>
internal sealed record SnapshotReply(Term Term, SnapshotId Snapshot, long Next, bool IsComplete) : RaftMessage(Term);

/// <summary>An outgoing message and its recipient.</summary>
internal sealed record Envelope(NodeId To, RaftMessage Message);
