using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <summary>
/// The role that replicates the leader's log, votes, and starts an election when its election timeout expires (§5.2, §5.3).
/// </summary>
internal sealed class Follower : Role
{
    private readonly List<(long ReadId, int Deadline, Instant AskedAt)> _reads = [];
    private NodeId? _leader;
    private int _ticks;
    private int _leaderHeardAt;
    private int _electionAt;

    internal Follower(Member member, NodeId? leader, bool isNew = false)
        : base(member)
    {
        _leader = leader;
        _electionAt = isNew ? member.FirstTimeout() : member.DrawElectionTimeout();
    }

    public override NodeId? KnownLeader => _leader;

    public override int TicksUntilDue
    {
        get
        {
            if (!Member.HasGreeted)
            {
                return 1;
            }

            var due = _electionAt;
            foreach (var (_, deadline, _) in _reads)
            {
                due = Math.Min(due, deadline);
            }

            return Math.Max(1, due - _ticks);
        }
    }

    private protected override bool HasActiveLeader =>
        _leader is not null && _ticks - _leaderHeardAt < Member.Options.MinElectionTimeoutTicks;

    private protected override Role Tick()
    {
        _ticks++;
        ExpireReads();
        if (_ticks < _electionAt)
        {
            return this;
        }

        if (!Member.CanCampaign)
        {
            // A member that may not be a candidate waits for a leader indefinitely. It sends pre-vote requests only to learn whether it is
            // still a member.
            foreach (var voter in Member.Configuration.Electorate.Where(voter => voter != Self))
            {
                Outputs.Send(voter, new PreVoteRequest(Term.Next, Log.Last));
            }

            Leave();
            _leader = null;
            ResetElectionTimeout();
            return this;
        }

        if (Member.Time.Promise.TicksLeft is > 0 and var promiseTicks)
        {
            // Stagger the elections, because other members' lease promises may expire at the same moment.
            _electionAt = _ticks + (int)promiseTicks + Member.StaggeredTimeout(_leader);
            return this;
        }

        Leave();
        return Candidate.StartPreVote(Member);
    }

    private protected override Role Handle(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case AppendRequest append:
                HandleAppend(from, append);
                return this;
            case SnapshotChunk chunk:
                HandleChunk(from, chunk);
                return this;
            case VoteRequest vote:
                if (AnswerVote(from, vote))
                {
                    ResetElectionTimeout();
                }

                return this;
            case PreVoteRequest preVote:
                AnswerPreVote(from, preVote);
                return this;
            case ReadIndexRequest read:
                // This member is not the leader. The sender should ask the leader that it now knows.
                Outputs.Send(from, new ReadIndexReply(Term, read.ReadId, null));
                return this;
            case ReadIndexReply reply:
                HandleReadIndexReply(from, reply);
                return this;
            case TimeoutNow asked when Member.CanCampaign && !Member.Time.Promise.BindsAtTransfer(Term, asked.SentAt):
                Leave();
                return Candidate.StartElection(Member, asked.SentAt);
            case TimeoutNow:
                // Ignored: either this member may not be a candidate, or a lease promise binds it. A leader that has abandoned the transfer
                // may rely on promises made since.
                return this;
            case NotAMember removal:
                Member.HearOfRemoval(removal);
                return this;
            case PreVoteReply or VoteReply:
                // Ignored: this member was a candidate earlier in this term and no longer is.
                return this;
            case AppendReply or SnapshotReply:
                // Ignored: this member led this term, lost its quorum and stepped down.
                return this;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no follower knows");
        }
    }

    /// <summary>Ignored: only a leader takes proposals. The caller sees that nothing was appended and tells the client.</summary>
    private protected override Role Propose(Input.Proposed proposed) => this;

    /// <summary>Ignored: messages that must wait for the disk are already held in <see cref="Output.SendAfterPersist"/>.</summary>
    private protected override Role Persisted(EntryId last) => this;

    private protected override Role Read(Input.ReadRequested read)
    {
        if (_leader is not { } known)
        {
            Outputs.Decide(read.ReadId, null);
            return this;
        }

        _reads.Add((read.ReadId, _ticks + Member.Options.MinElectionTimeoutTicks, Member.Time.Clock.Now));
        Outputs.Send(known, new ReadIndexRequest(Term, read.ReadId, read.MayUseLease));
        return this;
    }

    private protected override Role PeerLost(NodeId peer)
    {
        if (peer != _leader)
        {
            return this;
        }

        // A lost connection is only a hint. This member stops supporting its leader and starts an election sooner, but that election still
        // begins with a pre-vote.
        Leave();
        _leader = null;
        _electionAt = _ticks + Member.StaggeredTimeout(peer);
        return this;
    }

    private protected override Role SnapshotReceived(SnapshotInfo snapshot, SnapshotInfo? stored)
    {
        base.SnapshotReceived(snapshot, stored);
        if (_leader is { } known)
        {
            ReplyToSnapshot(known, snapshot);
        }

        return this;
    }

    private protected override void Leave()
    {
        foreach (var (readId, _, _) in _reads)
        {
            Outputs.Decide(readId, null);
        }

        _reads.Clear();
    }

    private void HandleReadIndexReply(NodeId from, ReadIndexReply reply)
    {
        var at = _reads.FindIndex(read => read.ReadId == reply.ReadId);
        if (at < 0)
        {
            return;
        }

        if (reply.Index is { } index)
        {
            // Every write acknowledged before the request was sent is at or below the index in the leader's reply.
            if (Member.Time.Clock.IsSteady && _reads[at].AskedAt >= Member.Time.Clock.SteadySince)
            {
                Member.Time.Learn(index, _reads[at].AskedAt);
            }

            Outputs.Decide(reply.ReadId, index, new ReadProof(from, reply.Term, reply.FromLease));
        }
        else
        {
            Outputs.Decide(reply.ReadId, null);
        }

        _reads.RemoveAt(at);
    }

    private void ExpireReads()
    {
        if (_reads.Count == 0)
        {
            return;
        }

        foreach (var (readId, deadline, _) in _reads)
        {
            if (_ticks >= deadline)
            {
                Outputs.Decide(readId, null);
            }
        }

        _reads.RemoveAll(read => _ticks >= read.Deadline);
    }

    private void ResetElectionTimeout() => _electionAt = _ticks + Member.DrawElectionTimeout();

    private void RecordLeaderContact(NodeId from)
    {
        if (_leader is { } known && known != from)
        {
            throw Member.Violation(2, $"{known} and {from} both lead term {Term}");
        }

        _leader = from;
        _leaderHeardAt = _ticks;
        ResetElectionTimeout();
    }

    private void HandleAppend(NodeId from, AppendRequest append)
    {
        RecordLeaderContact(from);
        var stamps = Member.Time.Hear(from, append);
        append = TrimToBase(append);
        if (!Log.Holds(append.Previous))
        {
            Reject(from, append, stamps);
            return;
        }

        var match = append.Previous.Index + append.Entries.Count;
        AppendNewEntries(append);
        var committed = append.Commit < match ? append.Commit : match;
        if (committed > Member.Commit)
        {
            Member.CommitThrough(committed);
        }

        Accept(from, append, match, stamps);
    }

    /// <summary>
    /// Returns the part of a request that is above the log's base. Entries at or below the base are committed, so they match the leader's
    /// log without a comparison (§7).
    /// For example, the log begins after 3@2. A request with 2@1 3@2 4@2 after 1@1 becomes 4@2 after 3@2. A request with only 2@1 becomes
    /// an empty request after 3@2, so the reply confirms the log through 3@2.
    /// </summary>
    private AppendRequest TrimToBase(AppendRequest append)
    {
        var below = Log.Base.Index - append.Previous.Index;
        if (below < 0 || append.Previous == Log.Base)
        {
            return append;
        }

        if (below == 0)
        {
            throw Member.Violation(4, $"{append.Previous} should stand where {Log.Base} is committed");
        }

        if (below > append.Entries.Count)
        {
            return append with { Previous = Log.Base, Entries = [] };
        }

        if (append.Entries[(int)below - 1].Id != Log.Base)
        {
            throw Member.Violation(4, $"{append.Entries[(int)below - 1].Id} would replace what is committed");
        }

        return append with { Previous = Log.Base, Entries = [.. append.Entries.Skip((int)below)] };
    }

    /// <summary>
    /// Handles a chunk of the leader's snapshot (§7): stores the chunk if it is the next one, and replies with the offset to send next. A
    /// chunk from a new leader may belong to a different snapshot, which then replaces the incoming one. A delayed chunk may also belong to
    /// a different snapshot; it is ignored, because the same leader has since offered a newer one.
    /// </summary>
    private void HandleChunk(NodeId from, SnapshotChunk chunk)
    {
        RecordLeaderContact(from);
        if (Log.Holds(chunk.Snapshot.Last) && chunk.Snapshot.Last.Index > Member.Commit)
        {
            Member.CommitThrough(chunk.Snapshot.Last.Index);
        }

        if (chunk.Snapshot.Last.Index > Member.Commit)
        {
            var incoming = Member.Incoming;
            if (incoming is null || !incoming.Snapshot.IsSameFile(chunk.Snapshot))
            {
                if (incoming?.OfferedIn == Term && incoming.Snapshot.Last.Index >= chunk.Snapshot.Last.Index)
                {
                    return;
                }

                Member.Incoming = incoming = new IncomingSnapshot(chunk.Snapshot);
            }

            incoming.OfferedIn = Term;
            if (incoming.Take(chunk) is { } store)
            {
                Outputs.Store(store);
            }
        }

        ReplyToSnapshot(from, chunk.Snapshot);
    }

    /// <summary>
    /// Tells the leader how much of a snapshot this member has. A reply that it has everything through the snapshot's last entry is an
    /// acknowledgement, so that reply waits for the disk.
    /// </summary>
    private void ReplyToSnapshot(NodeId to, SnapshotInfo snapshot)
    {
        if (snapshot.Last.Index <= Member.Commit)
        {
            Outputs.SendAfterPersist(to, new SnapshotReply(Term, snapshot.Id, snapshot.EndOffset, IsComplete: true));
        }
        else
        {
            var next = Member.Incoming is { } incoming && incoming.Snapshot.IsSameFile(snapshot) ? incoming.NextOffset : 0;
            Outputs.Send(to, new SnapshotReply(Term, snapshot.Id, next, IsComplete: false));
        }
    }

    /// <summary>
    /// Appends only the entries that the log lacks (figure 2, AppendEntries 3 and 4), so that a delayed request cannot truncate entries
    /// from a newer one.
    /// For example, the log holds 1@1 2@1 3@2, and a request brings 2@1 3@2 4@2 after 1@1. Only 4@2 is new, and nothing is replaced.
    /// </summary>
    private void AppendNewEntries(AppendRequest append)
    {
        var known = 0;
        while (known < append.Entries.Count && Log.Holds(append.Entries[known].Id))
        {
            known++;
        }

        if (known == append.Entries.Count)
        {
            return;
        }

        var previous = known == 0 ? append.Previous : append.Entries[known - 1].Id;
        Member.Append(new JournalEvent.EntriesAppended(previous, known == 0 ? append.Entries : [.. append.Entries.Skip(known)]));
    }

    private void Accept(NodeId from, AppendRequest append, LogIndex match, ReplyStamps stamps)
    {
        if (append.Entries.Count == 0 && !Member.Disk.IsFlushed)
        {
            // A heartbeat also gets an immediate reply, so that a slow flush does not cost the leader its quorum or delay its reads. That
            // reply acknowledges no entries, because a crash could still lose those that are not on disk.
            var atOnce = stamps with { Promises = stamps.Promises && Member.KeepsPromises };
            Outputs.Send(from, new AppendReply(Term, true, LogIndex.Zero, Term.Zero, LogIndex.Zero, append.Round, atOnce));
        }

        Outputs.SendAfterPersist(from, new AppendReply(Term, true, match, Term.Zero, LogIndex.Zero, append.Round, stamps));
    }

    /// <summary>
    /// Rejects a request and reports where the logs diverge (§5.3). The leader can then skip the whole conflicting term instead of one
    /// index per round trip.
    /// </summary>
    private void Reject(NodeId from, AppendRequest append, ReplyStamps stamps)
    {
        var previous = append.Previous.Index;
        var reply = previous > Log.Last.Index
            ? new AppendReply(Term, false, previous, Term.Zero, Log.Last.Index.Next, append.Round, stamps)
            : new AppendReply(Term, false, previous, Log.TermAt(previous), Log.FirstOfTermAt(previous), append.Round, stamps);
        Outputs.SendAfterPersist(from, reply);
    }
}
