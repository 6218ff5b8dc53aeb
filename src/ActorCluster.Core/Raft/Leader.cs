namespace ActorCluster.Core.Raft;

/// <summary>
/// Takes proposals, replicates them, commits what a majority has persisted (§5.3, §5.4), confirms reads. Its own disk counts like any other member's: only once
/// the journal says so, and in parallel with the others'.
/// </summary>
public sealed partial class Leader : Role
{
    private readonly ReadIndexQueue _reads;
    private readonly LeaderLease _lease;
    private readonly Func<NodeId, LogIndex> _matchOf;
    private readonly Func<NodeId, bool> _isHeard;
    private readonly LogIndex _termStart;
    private readonly CatchUpPace _pace;
    private Progress[] _peers;
    private LogIndex _persisted;
    private AppendRequest? _lastRequest;

    private Leader(Member member)
        : base(member)
    {
        if (member.HardState.VotedFor != member.Self)
        {
            throw member.Broken(9, "a leader did not vote for itself");
        }

        _termStart = member.Log.Last.Index.Next;
        _pace = new CatchUpPace(member.Options);
        _reads = new ReadIndexQueue(member.Self);
        _peers =
        [
            .. member.Configuration.Members.Where(other => other.Name != member.Self)
                .Select(ProgressOf),
        ];
        _lease = new LeaderLease(member, node => Find(node)?.Stamps);
        _matchOf = node => node == Self ? _persisted : Find(node)?.Counted ?? LogIndex.Zero;
        _isHeard = node => node == Self || Find(node)?.SilentTicks <= Member.Options.MaxElectionTimeoutTicks;
    }

    /// <summary>Itself.</summary>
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
        VouchesForEarlierTerms && _lease.ConfirmedAt is var at && at != Instant.Never ? new Freshness(Member.Commit, at, Member.Time.Clock.Steady) : Member.Time.Freshness;

    /// <summary>The other members, each with the last entry of this log that it is known to have on its disk. Any thread may ask.</summary>
    public IEnumerable<(NodeId Name, LogIndex Match)> Followers => _peers.Select(peer => (peer.Peer, peer.Match));

    /// <summary>Only once something of this term is committed does the commit index cover all that earlier leaders acknowledged (thesis §6.4).</summary>
    private bool VouchesForEarlierTerms => Member.Commit >= _termStart;

    /// <summary>A leader that had lost its quorum would have stepped down.</summary>
    private protected override bool StandsByItsLeader => true;

    /// <summary>Opens the term with an entry of its own: only with it can what earlier terms left be committed (§5.4.2, §8).</summary>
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
            var wasHeldBack = peer.IsHeldBack;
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
            TellCommit(peer);
        }

        TransferTick();

        // Without a quorum it may have been replaced already: better to say that there is no leader (thesis §6.2).
        return Member.Configuration.IsQuorum(_isHeard) ? this : Follow(null);
    }

    private protected override Role Hear(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case AppendReply reply:
                TakeReply(from, reply);
                return RetireIfRemoved();
            case SnapshotReply reply:
                TakeReply(from, reply);
                return RetireIfRemoved();
            case ReadIndexRequest read:
                Read(new ReadIndexQueue.Waiting(from, read.ReadId), read.MayUseLease);
                return this;
            case AppendRequest or SnapshotChunk:
                throw Member.Broken(2, $"{Self} and {from} both lead term {Term}");
            case VoteRequest vote:
                // In this term the vote is its own; in a higher one it stands by itself and does not answer.
                AnswerVote(from, vote);
                return this;
            case PreVoteRequest preVote:
                AnswerPreVote(from, preVote);
                return this;
            case TimeoutNow:
                throw Member.Broken(2, $"{Self} and {from} both lead term {Term}");
            case PreVoteReply or VoteReply or NotAMember:
                // Ignored: the election is won.
                return this;
            case ReadIndexReply:
                // Ignored: the follower that asked gave its reads up when it stood.
                return this;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no leader knows");
        }
    }

    private protected override Role Persisted(EntryId last)
    {
        // Of an earlier term: it may name an entry that was rewritten since, and it could commit nothing anyway (§5.4.2).
        if (last.Term != Term)
        {
            return this;
        }

        if (last.Index >= Log.Base.Index && !Log.Holds(last))
        {
            throw Member.Broken(11, $"{last} is said to be persisted and is not here");
        }

        if (last.Index > _persisted)
        {
            (_persisted, _flushTicks) = (last.Index, 0);
        }

        AdvanceCommit();
        return RetireIfRemoved();
    }

    private protected override Role Read(Input.ReadRequested read)
    {
        Read(new ReadIndexQueue.Waiting(Self, read.ReadId), read.MayUseLease);
        return this;
    }

    private protected override Role PeerLost(NodeId lost)
    {
        if (Find(lost) is { IsReplicating: true } peer)
        {
            peer.Probe();
        }

        return this;
    }

    private protected override Role SnapshotTaken(SnapshotInfo snapshot)
    {
        LogIndex? needed = null;
        foreach (var peer in _peers)
        {
            if (peer.NeedsAfter is { } after && after >= Log.Base.Index && !(after > needed))
            {
                needed = after;
            }
        }

        Member.Take(snapshot, needed);
        return this;
    }

    private protected override Role SnapshotReceived(SnapshotInfo snapshot, bool isWhole)
    {
        if (isWhole && snapshot.Last.Index > Member.Commit && !Log.Holds(snapshot.Last))
        {
            throw Member.Broken(3, $"a leader lacks {snapshot}, which is committed");
        }

        return base.SnapshotReceived(snapshot, isWhole);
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

        if (_changing is { } requestId)
        {
            Outputs.Decide(new ChangeDecision(requestId, ChangeOutcome.Unknown, null, ""));
        }

        _changing = null;
    }

    /// <summary>By the lease where it holds. Where it does not, by a round: its requests ask for the lease, too.</summary>
    private void Read(ReadIndexQueue.Waiting read, bool mayUseLease)
    {
        if (mayUseLease)
        {
            _lease.Want();
        }

        if (mayUseLease && VouchesForEarlierTerms && _successor is null && _lease.Holds())
        {
            Answer(read, Member.Commit, fromLease: true);
            if (_lease.IsToBeRenewed())
            {
                SendEmptyToAll();
            }

            return;
        }

        // The asker knew no later term after its read began, and this member knows none now. If the two are a quorum, as among three,
        // no later leader was elected before the read began: that is all a round would prove.
        if (read.From != Self && !mayUseLease && VouchesForEarlierTerms && SpeakerCounts(read.From)
            && Find(read.From) is { HasLost: false, IsReplicating: true }
            && Member.Configuration.IsQuorum(node => node == Self || node == read.From))
        {
            Answer(read, Member.Commit);
            return;
        }

        _reads.Queue(read.From, read.ReadId);
        AdvanceReads();
    }

    private void Append(Entry[] batch)
    {
        var previous = Log.Last;
        if (batch[0].Index != previous.Index.Next)
        {
            throw Member.Broken(3, $"a leader would put {batch[0].Id} after {previous}");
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

    private void TakeReply(NodeId from, AppendReply reply)
    {
        // No member here, or an earlier one of that name; what it says counts for nothing.
        if (Find(from) is not { } peer || reply.Round < peer.SinceRound || HasLost(peer, reply))
        {
            return;
        }

        if (reply.Match > Log.Last.Index)
        {
            throw Member.Broken(7, $"{from} speaks of index {reply.Match}");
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
                AskSuccessor();
            }

            PromoteIfDue(from);
        }
        else if (peer.Rejected(reply, Log))
        {
            SendEmpty(peer);
        }

        AdvanceReads();
        TellCommit(peer);
        SendChunk(peer);
    }

    /// <summary>Commits what a majority has persisted, and never by counting entries of an earlier term (figure 8).</summary>
    private void AdvanceCommit()
    {
        var majority = Member.Configuration.CommittedIndex(_matchOf);
        if (majority <= Member.Commit || majority < _termStart)
        {
            return;
        }

        if (Log.TermAt(majority) != Term)
        {
            throw Member.Broken(6, $"{Log.IdAt(majority)} would be committed by counting");
        }

        Free(majority);
        Member.CommitThrough(majority);
        AdvanceReads();
        AdvanceChange();
        foreach (var peer in _peers)
        {
            TellCommit(peer);
        }
    }

    /// <summary>Where nothing that is on its way to the member tells it.</summary>
    private void TellCommit(Progress peer)
    {
        if (peer.IsIdle && !peer.IsSilent && peer.CommitTold < Member.Commit)
        {
            SendEmpty(peer);
        }
    }

    /// <summary>Answers reads whose round is confirmed and begins the next round where some wait and this term has committed something (thesis §6.4).</summary>
    private void AdvanceReads()
    {
        while (true)
        {
            if (_reads.IsConfirmed(Member.Configuration))
            {
                var index = _reads.Index;
                foreach (var read in _reads.TakeConfirmed())
                {
                    Answer(read, index);
                }
            }

            if (_reads.IsUnderWay || !_reads.HasQueued || !VouchesForEarlierTerms)
            {
                return;
            }

            _reads.Begin(Member.Commit);
            SendEmptyToAll();
        }
    }

    private void Answer(ReadIndexQueue.Waiting read, LogIndex? index, bool fromLease = false)
    {
        if (read.From == Self)
        {
            Outputs.Decide(read.ReadId, index, index is null ? null : new ReadProof(Self, Term, fromLease));
        }
        else
        {
            Outputs.Send(read.From, new ReadIndexReply(Term, read.ReadId, index, fromLease));
        }
    }

    private Progress ProgressOf(MemberInfo member) => new(member.Name, _termStart, _reads.Round, Member.Options);

    private Progress? Find(NodeId node) => Array.Find(_peers, peer => peer.Peer == node);
}
