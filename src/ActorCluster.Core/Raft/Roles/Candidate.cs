namespace ActorCluster.Core.Raft;

/// <summary>
/// The role that runs an election. It first requests pre-votes, which change no term and bind no voter (thesis §9.6). With a quorum of
/// pre-votes it increments its term, votes for itself and requests votes (§5.2). Each phase uses its own instance.
/// <para>
/// If its whole log is on disk, the candidate requests votes while its own vote is still being written. It counts its own vote once that
/// write completes, and it does not become leader before then, however many other members vote for it.
/// </para>
/// <para>
/// This is safe even if a crash loses the vote, because the member has not led and does not remember its requests. After the restart it may
/// vote for another member in that term, and then it ignores any votes that still arrive. Or it may be a candidate in that term again, and
/// then it counts those votes, which are valid for that term. The voters granted them for the log that it had before the crash. Its log
/// still holds every entry of that log that is or may be committed: a crash does not lose entries on disk, and no leader replaces such
/// entries.
/// </para>
/// <para>
/// If part of the log is not yet on disk, the candidate must wait for the write before it requests votes. Otherwise a majority could hold
/// that part and elect this member, which after a crash would lead without those entries.
/// </para>
/// </summary>
internal sealed class Candidate : Role
{
    private readonly HashSet<NodeId> _votes;
    private readonly Stamp? _transfer;
    private readonly bool _requestsVotesAtOnce;
    private readonly bool _waitsForOwnVote;
    private readonly int _electionTimeoutTicks;
    private int _ticks;

    private Candidate(Member member, bool isPreVote, Stamp? transfer = null)
        : base(member)
    {
        if (!isPreVote && member.HardState.VotedFor != member.Self)
        {
            throw member.Violation(9, "a candidate did not vote for itself");
        }

        IsPreVote = isPreVote;
        _transfer = transfer;

        // A sole voter with learners will tell them its new term, so its vote must be on disk first.
        var isSoleVoter = member.Configuration is { Electorate: [var only] } && only == member.Self;
        _requestsVotesAtOnce = !isPreVote && !isSoleVoter && member.Disk.IsFlushed;
        _waitsForOwnVote = _requestsVotesAtOnce || (!isPreVote && isSoleVoter && member.Configuration.Members.Count > 1);
        _votes = _waitsForOwnVote ? [] : [member.Self];
        _electionTimeoutTicks = member.DrawElectionTimeout();
    }

    /// <summary>Whether this is the pre-vote phase, which only checks that the member could win an election.</summary>
    public bool IsPreVote { get; }

    /// <summary>Always null: a candidate knows of no leader in its term.</summary>
    public override NodeId? KnownLeader => null;

    public override int TicksUntilDue
    {
        get
        {
            var heartbeat = Member.Options.HeartbeatTicks;
            return Math.Max(1, Math.Min(_electionTimeoutTicks - _ticks, heartbeat - (_ticks % heartbeat)));
        }
    }

    private protected override bool HasActiveLeader => false;

    /// <summary>
    /// Starts an election with the pre-vote. A cluster's only member wins both phases at once, and the result is a leader. A sole voter
    /// with learners becomes leader once its vote is on disk.
    /// </summary>
    internal static Role StartPreVote(Member member) => new Candidate(member, isPreVote: true).RequestVotes().CountVotes();

    /// <summary>
    /// Starts an election without a pre-vote, at the request of the current leader. A pre-vote would fail, because the other members still
    /// support that leader (thesis §3.10).
    /// </summary>
    /// <param name="member">The member that becomes a candidate.</param>
    /// <param name="asked">When the leader sent its request, on the leader's clock.</param>
    internal static Role StartElection(Member member, Stamp asked)
    {
        member.HardState = new HardState(member.HardState.Term.Next, member.Self);
        return new Candidate(member, isPreVote: false, asked).RequestVotes().CountVotes();
    }

    private protected override Role Tick()
    {
        _ticks++;
        if (_ticks >= _electionTimeoutTicks)
        {
            return StartPreVote(Member);
        }

        if (_ticks % Member.Options.HeartbeatTicks == 0)
        {
            RequestVotes();
        }

        return this;
    }

    private protected override Role Handle(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case PreVoteReply reply:
                // A rejection has no effect. A granted pre-vote for another term belongs to an earlier attempt.
                return IsPreVote && reply.Granted && reply.Term == Term.Next ? AddVote(from) : this;
            case VoteReply reply:
                return !IsPreVote && reply.Granted ? AddVote(from) : this;
            case AppendRequest or SnapshotChunk:
                // The sender has won the election for this term.
                return FollowAndHear(from, message);
            case VoteRequest vote:
                return AnswerVote(from, vote) ? Follow(null) : this;
            case PreVoteRequest preVote:
                AnswerPreVote(from, preVote);
                return this;
            case TimeoutNow asked:
                return IsPreVote && !Member.Time.Promise.BindsAtTransfer(Term, asked.SentAt) ? StartElection(Member, asked.SentAt) : this;
            case ReadIndexRequest read:
                Outputs.Send(from, new ReadIndexReply(Term, read.ReadId, null));
                return this;
            case NotAMember removal:
                Member.HearOfRemoval(removal);
                return Member.RemovedAt is null ? this : Follow(null);
            case ReadIndexReply:
                // Ignored: this member asked as a follower and abandoned its reads when it became a candidate.
                return this;
            case AppendReply or SnapshotReply:
                // Ignored: this member led this term, lost its quorum and stepped down.
                return this;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no candidate knows");
        }
    }

    /// <summary>Ignored: only a leader takes proposals.</summary>
    private protected override Role Propose(Input.Proposed proposed) => this;

    /// <summary>
    /// Ignored. Either the candidate receives its own vote as a message once the vote is on disk, or its vote requests leave only after
    /// that write, so any reply proves that the vote is on disk. A cluster's only member needs no reply: its vote precedes its new entries
    /// in the journal, so they commit only after the vote is on disk.
    /// </summary>
    private protected override Role Persisted(EntryId last) => this;

    private protected override Role Read(Input.ReadRequested read)
    {
        Outputs.Decide(read.ReadId, null);
        return this;
    }

    /// <summary>Ignored: a candidate has no leader to lose, and an unreachable voter just does not reply.</summary>
    private protected override Role PeerLost(NodeId peer) => this;

    private protected override void Leave()
    {
    }

    private Role AddVote(NodeId voter)
    {
        _votes.Add(voter);
        return CountVotes();
    }

    /// <summary>Sends a request to every voter that has not yet granted its vote.</summary>
    private Candidate RequestVotes()
    {
        if (_waitsForOwnVote)
        {
            Outputs.SendAfterPersist(Self, new VoteReply(Term, true));
        }

        foreach (var voter in Member.Configuration.Electorate)
        {
            if (voter == Self || _votes.Contains(voter))
            {
                continue;
            }

            var vote = new VoteRequest(Term, Log.Last, _transfer is not null, _transfer ?? Stamp.None);
            if (IsPreVote)
            {
                Outputs.Send(voter, new PreVoteRequest(Term.Next, Log.Last));
            }
            else if (_requestsVotesAtOnce)
            {
                Outputs.Send(voter, vote);
            }
            else
            {
                Outputs.SendAfterPersist(voter, vote);
            }
        }

        return this;
    }

    private Role CountVotes()
    {
        if (!Member.Configuration.IsQuorum(_votes) || (_waitsForOwnVote && !_votes.Contains(Self)))
        {
            return this;
        }

        if (!IsPreVote)
        {
            return Leader.Open(Member);
        }

        Member.HardState = new HardState(Term.Next, Self);
        return new Candidate(Member, isPreVote: false).RequestVotes().CountVotes();
    }
}
