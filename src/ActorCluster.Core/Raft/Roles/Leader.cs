using ActorCluster.Core.Raft.Log;
using ActorCluster.Core.Raft.Time;

namespace ActorCluster.Core.Raft;

/// <summary>
/// Accepts proposals, replicates them, commits the entries that a majority has persisted (§5.3, §5.4), and confirms reads. The leader
/// writes to its own disk in parallel with the followers. Its copy counts like any other member's: only after the journal confirms the
/// write.
/// </summary>
internal sealed partial class Leader : Role
{
    private readonly ReadIndexQueue _reads;
    private readonly LeaderLease _lease;
    private readonly Func<NodeId, LogIndex> _matchOf;
    private readonly Func<NodeId, bool> _isHeard;
    private readonly LogIndex _termStart;
    private readonly CatchUpPace _pace;
    private Progress[] _peers;
    private AppendRequest? _lastRequest;

    private Leader(Member member)
        : base(member)
    {
        if (member.HardState.VotedFor != member.Self)
        {
            throw member.Violation(9, "a leader did not vote for itself");
        }

        _termStart = member.Log.Last.Index.Next;
        _pace = new CatchUpPace(member.Options);
        _reads = new ReadIndexQueue(member.Self);
        _peers =
        [
            .. member.Configuration.Members.Where(other => other.Name != member.Self)
                .Select(NewProgress),
        ];
        _lease = new LeaderLease(member, node => Find(node)?.Stamps);
        _matchOf = node => node == Self ? OwnMatch : Find(node)?.EffectiveMatch ?? LogIndex.Zero;
        _isHeard = node => node == Self || Find(node)?.SilentTicks <= Member.Options.MaxElectionTimeoutTicks;
    }

    /// <summary>Always this member.</summary>
    public override NodeId? KnownLeader => Self;

    public override int TicksUntilDue
    {
        get
        {
            var due = TicksUntilTransferDue;
            foreach (var peer in _peers)
            {
                due = Math.Min(due, peer.TicksUntilDue());
            }

            return Math.Max(1, due);
        }
    }

    /// <inheritdoc/>
    public override Freshness? Freshness =>
        HasCommittedInTerm && _lease.ConfirmedAt is var at && at != Instant.Never
            ? new Freshness(Member.Commit, at, Member.Time.Clock.Steady)
            : Member.Time.Freshness;

    /// <summary>
    /// The other members, each with the last index of this log that it is known to have persisted. Safe to read from any thread.
    /// </summary>
    public IEnumerable<(NodeId Name, LogIndex Match)> Followers => _peers.Select(peer => (peer.Peer, peer.Match));

    /// <summary>
    /// Like <see cref="Followers"/>, for estimates of lag: a member that has not replied in this term is taken to have the entries of
    /// earlier terms. Safe to read from any thread.
    /// </summary>
    public IEnumerable<(NodeId Name, LogIndex Last)> EstimatedFollowers =>
        _peers.Select(peer => (peer.Peer, peer.HasBeenHeard ? peer.Match : new LogIndex(_termStart.Value - 1)));

    /// <summary>
    /// Whether an entry of this term is committed. Only then does the commit index cover every entry that earlier leaders acknowledged
    /// (thesis §6.4).
    /// </summary>
    private bool HasCommittedInTerm => Member.Commit >= _termStart;

    /// <summary>Always true, because a leader steps down when it loses its quorum.</summary>
    private protected override bool HasActiveLeader => true;

    /// <summary>How much of this log is on the leader's own disk. An entry of an earlier term may have been overwritten since.</summary>
    private LogIndex OwnMatch => Disk.Last.Term == Term ? Disk.Last.Index : LogIndex.Zero;

    /// <summary>
    /// Starts the term with a no-op entry. Entries of earlier terms can only be committed together with an entry of the current term
    /// (§5.4.2, §8).
    /// </summary>
    internal static Leader Open(Member member)
    {
        var leader = new Leader(member);
        leader.Append([new Entry(new EntryId(leader.Term, leader._termStart), EntryKind.NoOp, ReadOnlyMemory<byte>.Empty)]);
        return leader;
    }

    private protected override Role Tick()
    {
        var bytes = _pace.Tick();
        foreach (var peer in _peers)
        {
            var wasHeldBack = peer.IsThrottled;
            peer.Tick(peer == _successor ? long.MaxValue : bytes);
            if (peer.IsSilent && peer.IsReplicating)
            {
                peer.Probe();
            }

            if (peer.UnsentTicks >= Member.Options.HeartbeatTicks)
            {
                SendEmpty(peer);
            }

            SendChunk(peer);
            if (!wasHeldBack)
            {
                continue;
            }

            Replicate(peer);
            SendCommitIndex(peer);
        }

        TransferTick();

        // Without a quorum this leader may already have been replaced, so it steps down and reports no leader (thesis §6.2).
        return Member.Configuration.IsQuorum(_isHeard) ? this : Follow(null);
    }

    private protected override Role Handle(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case AppendReply reply:
                HandleReply(from, reply);
                return StepDownIfRemoved();
            case SnapshotReply reply:
                HandleReply(from, reply);
                return StepDownIfRemoved();
            case ReadIndexRequest read:
                Read(new ReadIndexQueue.PendingRead(from, read.ReadId), read.MayUseLease);
                return this;
            case AppendRequest or SnapshotChunk:
                throw Member.Violation(2, $"{Self} and {from} both lead term {Term}");
            case VoteRequest vote:
                // The leader has voted for itself in this term. A request of a higher term gets no reply while this member leads.
                AnswerVote(from, vote);
                return this;
            case PreVoteRequest preVote:
                AnswerPreVote(from, preVote);
                return this;
            case TimeoutNow:
                throw Member.Violation(2, $"{Self} and {from} both lead term {Term}");
            case PreVoteReply or VoteReply or NotAMember:
                // Ignored: the election is won.
                return this;
            case ReadIndexReply:
                // Ignored: this member sent the request as a follower, and abandoned those reads when it became a candidate.
                return this;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no leader knows");
        }
    }

    private protected override Role Persisted(EntryId last)
    {
        // Ignored: an entry of an earlier term may have been overwritten since, and could not advance the commit index anyway (§5.4.2).
        if (last.Term != Term)
        {
            return this;
        }

        if (last.Index >= Log.Base.Index && !Log.Holds(last))
        {
            throw Member.Violation(11, $"{last} is said to be persisted and is not here");
        }

        _flushTicks = 0;
        AdvanceCommit();
        return StepDownIfRemoved();
    }

    private protected override Role PeerLost(NodeId lost)
    {
        if (Find(lost) is { IsReplicating: true } peer)
        {
            peer.Probe();
        }

        return this;
    }

    private protected override Role SnapshotTaken(Input.SnapshotTaken taken)
    {
        LogIndex? needed = null;
        foreach (var peer in _peers)
        {
            if (peer.NeedsAfter is { } after && after >= Log.Base.Index && !(after > needed))
            {
                needed = after;
            }
        }

        Member.Compact(taken.Snapshot, needed, taken.DropsTail, taken.DropsThrough);
        return this;
    }

    private protected override Role SnapshotReceived(SnapshotInfo snapshot, SnapshotInfo? stored)
    {
        if (stored is not null && snapshot.Last.Index > Member.Commit && !Log.Holds(snapshot.Last))
        {
            throw Member.Violation(3, $"a leader lacks {snapshot}, which is committed");
        }

        return base.SnapshotReceived(snapshot, stored);
    }

    private protected override void Leave()
    {
        if (Freshness is { } freshness)
        {
            Member.Time.Learn(freshness.Index, freshness.At);
        }

        foreach (var read in _reads.TakeAll())
        {
            Answer(read, null);
        }

        if (_changeRequestId is { } requestId)
        {
            Outputs.Decide(new ChangeDecision(requestId, ChangeOutcome.Unknown, null, ""));
        }

        _changeRequestId = null;
    }

    private void Append(Entry[] batch)
    {
        var previous = Log.Last;
        if (batch[0].Index != previous.Index.Next)
        {
            throw Member.Violation(3, $"a leader would put {batch[0].Id} after {previous}");
        }

        Member.Append(new JournalEvent.EntriesAppended(previous, batch));
        var bytes = batch.Sum(entry => (long)entry.Payload.Length);
        _uncommittedBytes += bytes;
        if (bytes <= Member.Options.MaxAppendBytes)
        {
            _lastRequest = new AppendRequest(Term, previous, batch, Member.Commit, _reads.Round);
        }

        foreach (var peer in _peers)
        {
            Replicate(peer);
        }
    }

    private void HandleReply(NodeId from, AppendReply reply)
    {
        // Ignored: the sender is not a member, is an earlier member with the same name, or has lost acknowledged entries.
        if (Find(from) is not { } peer || reply.Round < peer.SinceRound || HasLost(peer, reply))
        {
            return;
        }

        if (reply.Match > Log.Last.Index)
        {
            throw Member.Violation(7, $"{from} speaks of index {reply.Match}");
        }

        peer.Heard();
        _lease.Take(peer.Stamps, reply.Stamps);
        _reads.Confirm(from, reply.Round);
        if (reply.Accepted)
        {
            peer.Accepted(reply.Match, Log.Base.Index, Member.Commit);
            AdvanceCommit();
            Replicate(peer);
            if (peer == _successor)
            {
                SendTimeoutNowIfCaughtUp();
            }

            PromoteIfDue(from);
        }
        else if (peer.Rejected(reply, Log))
        {
            SendEmpty(peer);
        }

        AdvanceReads();
        SendCommitIndex(peer);
        SendChunk(peer);
    }

    /// <summary>
    /// Commits the entries that a majority has persisted. Never commits an entry of an earlier term by counting its replicas (figure 8).
    /// </summary>
    private void AdvanceCommit()
    {
        var majority = Member.Configuration.CommittedIndex(_matchOf);
        if (majority <= Member.Commit || majority < _termStart)
        {
            return;
        }

        if (Log.TermAt(majority) != Term)
        {
            throw Member.Violation(6, $"{Log.IdAt(majority)} would be committed by counting");
        }

        ReleaseCommitted(majority);
        Member.CommitThrough(majority);
        AdvanceReads();
        AdvanceChange();
        foreach (var peer in _peers)
        {
            SendCommitIndex(peer);
        }
    }

    /// <summary>Sends the new commit index to a peer that is idle. A busy peer learns the index from a later request.</summary>
    private void SendCommitIndex(Progress peer)
    {
        if (peer.IsIdle && !peer.IsSilent && peer.SentCommit < Member.Commit)
        {
            SendEmpty(peer);
        }
    }

    private Progress NewProgress(MemberInfo member) => new(member.Name, _termStart, _reads.Round, Member.Options);

    private Progress? Find(NodeId node) => Array.Find(_peers, peer => peer.Peer == node);
}
