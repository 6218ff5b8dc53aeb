namespace ActorCluster.Core.Raft;

/// <summary>
/// A member's role in its term: <see cref="Follower"/>, <see cref="Candidate"/> or <see cref="Leader"/>. Deterministic: the same inputs
/// give the same outputs. Once a step returns a different role object, the old one must not be used again.
/// </summary>
internal abstract partial class Role
{
    internal Role(Member member)
    {
        Member = member;
        Term = member.HardState.Term;
    }

    /// <summary>The member that plays the role.</summary>
    public NodeId Self => Member.Self;

    /// <summary>The role's term. A new term needs a new role object.</summary>
    public Term Term { get; }

    /// <summary>The leader that is known in this term, if any.</summary>
    public abstract NodeId? KnownLeader { get; }

    /// <summary>The target of this leader's leadership transfer; null if no transfer is in progress.</summary>
    public virtual NodeId? TransferringTo => null;

    /// <summary>The commit index.</summary>
    public LogIndex Committed => Member.Commit;

    /// <summary>The proven bound on the age of this member's state; null if there is none.</summary>
    public virtual Freshness? Freshness => Member.Time.Freshness;

    /// <summary>The member's log. Callers may only read it, and only between steps.</summary>
    public RaftLog Log => Member.Log;

    /// <summary>Which journal writes are on disk. All roles since <see cref="Raft.Start"/> share it.</summary>
    public DiskProgress Disk => Member.Disk;

    /// <summary><see cref="PersistedState.Applied"/>, as long as the log ends before it.</summary>
    public EntryId? Missing => Member.Missing;

    /// <summary>Ticks until the next tick that may have an effect, if no other input comes first; 1 means the very next tick.</summary>
    public abstract int TicksUntilDue { get; }

    internal Member Member { get; }

    /// <summary>
    /// Whether this member refuses all votes now, because it is the leader or has recently heard from its leader (thesis §4.2.3).
    /// </summary>
    private protected abstract bool HasActiveLeader { get; }

    private protected OutputBuilder Outputs => Member.Outputs;

    /// <summary>Processes one input.</summary>
    /// <exception cref="InvariantViolation">
    /// A safety invariant is violated. The member must stop and report the state that violated it.
    /// </exception>
    public Output Step(Input input)
    {
        if (Term != Member.HardState.Term)
        {
            throw Member.Violation(10, $"a role of term {Term} is asked to act");
        }

        Outputs.Begin(Member);
        if (Member.Refused is not null)
        {
            return Outputs.Finish(Member, this);
        }

        if (!Member.HasGreeted)
        {
            Greet();
        }

        var next = input switch
        {
            Input.Tick => TickWithClock(),
            Input.Clock clock => UpdateClock(clock),
            Input.Received received => CheckIdentityAndReceive(received),
            Input.Proposed proposed => Propose(proposed),
            Input.Persisted persisted => AcknowledgeFlush(persisted.Last),
            Input.ReadRequested read => Read(read),
            Input.TransferRequested transfer => Transfer(transfer.To),
            Input.ConfigurationProposed change => Change(change),
            Input.PeerLost lost => PeerLost(lost.Peer),
            Input.PageRead read => PageRead(read),
            Input.SnapshotTaken taken => SnapshotTaken(taken),
            Input.SnapshotReceived received =>
                SnapshotReceived(received.Snapshot, received.IsWhole ? received.Stored ?? received.Snapshot : null),
            Input.SnapshotSkipped skipped => SnapshotSkipped(skipped),
            _ => throw new ArgumentOutOfRangeException(nameof(input), input, "an input that no role knows"),
        };
        if (next.Term != Member.HardState.Term)
        {
            throw Member.Violation(10, $"a role of term {next.Term} follows one of term {Term}");
        }

        return Outputs.Finish(Member, next);
    }

    private protected abstract Role Tick();

    /// <summary>Handles a message of this term, or a message whose term does not matter.</summary>
    private protected abstract Role Handle(NodeId from, RaftMessage message);

    private protected abstract Role Propose(Input.Proposed proposed);

    private protected abstract Role Persisted(EntryId last);

    private protected abstract Role Read(Input.ReadRequested read);

    private protected abstract Role PeerLost(NodeId peer);

    /// <summary>
    /// Only a leader can transfer leadership; other roles ignore the request. The shell sees that no transfer started and reports that.
    /// </summary>
    private protected virtual Role Transfer(NodeId? to) => this;

    /// <summary>Only a leader asks for pages. Another role ignores a late response.</summary>
    private protected virtual Role PageRead(Input.PageRead read) => this;

    /// <summary>Compacts the log entries that the snapshot covers.</summary>
    private protected virtual Role SnapshotTaken(Input.SnapshotTaken taken)
    {
        Member.Compact(taken.Snapshot, dropsTail: taken.DropsTail, dropsThrough: taken.DropsThrough);
        return this;
    }

    /// <summary>
    /// Handles a leader's snapshot once its last chunk is stored, whatever this member's role is by now. A snapshot covers only committed
    /// entries, so it may at any time replace a log that lacks its last entry. A leader's log never lacks that entry (leader completeness).
    /// </summary>
    private protected virtual Role SnapshotReceived(SnapshotInfo snapshot, SnapshotInfo? stored)
    {
        // Ignored: another transfer has started since, of this snapshot or a different one.
        if (Member.Incoming is not { IsComplete: true } incoming || !incoming.Snapshot.IsSameFile(snapshot))
        {
            return this;
        }

        Member.Incoming = null;
        if (stored is null)
        {
            return this;
        }

        if (snapshot.Last.Index <= Member.Commit)
        {
            Member.Compact(stored);
        }
        else if (!Log.Holds(snapshot.Last))
        {
            Member.Install(stored);
        }

        // Entries that this step commits still have to be applied, so the same step must not compact them.
        else
        {
            Member.CommitThrough(snapshot.Last.Index);
        }

        return this;
    }

    /// <summary>Skips snapshot bytes that the shell already has. The leader learns of this from the reply to its next chunk.</summary>
    private Role SnapshotSkipped(Input.SnapshotSkipped skipped)
    {
        Member.Incoming?.Skip(skipped);
        return this;
    }

    /// <summary>Only a leader changes the membership; other roles answer that they are not the leader.</summary>
    private protected virtual Role Change(Input.ConfigurationProposed proposed)
    {
        Outputs.Decide(new ChangeDecision(proposed.RequestId, ChangeOutcome.NotLeader, null, ""));
        return this;
    }

    /// <summary>Ends the role and notifies any requests that are waiting on it.</summary>
    private protected abstract void Leave();

    /// <summary>Ends this role and becomes a follower of <paramref name="leader"/> in the same term.</summary>
    private protected Follower Follow(NodeId? leader)
    {
        Leave();
        return new Follower(Member, leader);
    }

    /// <summary>Ends this role and becomes a follower of the sender. The new role handles the message.</summary>
    private protected Role FollowAndHear(NodeId from, RaftMessage message) => Follow(from).Handle(from, message);

    /// <summary>
    /// Replies whether this member would vote for the sender. A pre-vote is not binding, so the reply does not wait for the disk.
    /// </summary>
    private protected void AnswerPreVote(NodeId from, PreVoteRequest request)
    {
        var mayVote = request.Term > Term || (request.Term == Term && MayVoteFor(from));
        var granted = mayVote && !Member.IsNewcomer && !HasActiveLeader && !Member.Time.Promise.ForbidsVoteFor(from)
            && IsUpToDate(request.Last);
        Outputs.Send(from, new PreVoteReply(granted ? request.Term : Term, granted));
        TellIfRemoved(from);
    }

    /// <summary>
    /// Votes at most once per term, and only for a candidate whose log is up to date (§5.2, §5.4.1). Returns true if the vote is granted.
    /// </summary>
    private protected bool AnswerVote(NodeId from, VoteRequest request)
    {
        // A request of a higher term gets here only if this member has a current leader or is bound by a lease promise. The member neither
        // replies nor adopts the term (thesis §4.2.3).
        if (request.Term > Term)
        {
            return false;
        }

        var granted = Member.HardState.VotedFor == from
            || (MayVoteFor(from) && !Member.IsNewcomer && !HasActiveLeader && !PromiseForbidsVote(from, request)
                && IsUpToDate(request.Last));
        if (granted)
        {
            Member.HardState = new HardState(Term, from);
        }

        Outputs.SendAfterPersist(from, new VoteReply(Term, granted));
        return granted;
    }

    /// <summary>
    /// Sends <see cref="NotAMember"/>, in addition to any reply, if the sender is in neither the committed nor the latest configuration.
    /// The sender decides whether this means that it was removed.
    /// </summary>
    private void TellIfRemoved(NodeId from)
    {
        var (index, committed) = Log.ConfigurationEntryAt(Member.Commit);
        if (index > LogIndex.Zero && !ContainsSender(committed, from) && !ContainsSender(Member.Configuration, from))
        {
            Outputs.Send(from, new NotAMember(Term, Log.IdAt(index), Member.SenderIdentity.MemberId));
        }
    }

    private Role AcknowledgeFlush(EntryId last)
    {
        Member.Flushed(last);
        return Persisted(last);
    }

    private Role TickWithClock()
    {
        Member.Time.Clock.Tick();
        return Tick();
    }

    private Role UpdateClock(Input.Clock clock)
    {
        Member.Time.Update(clock);
        return this;
    }

    /// <summary>
    /// Whether this member's promise forbids a vote for the candidate, because a leader's lease may depend on that promise.
    /// </summary>
    private bool PromiseForbidsVote(NodeId candidate, VoteRequest vote) => vote.IsTransfer
        ? Member.Time.Promise.BindsAtTransfer(new Term(vote.Term.Value - 1), vote.Transfer)
        : Member.Time.Promise.ForbidsVoteFor(candidate);

    private bool MayVoteFor(NodeId candidate) => Member.HardState.VotedFor is not { } vote || vote == candidate;

    private bool IsUpToDate(EntryId last) => last.CompareTo(Missing ?? Log.Last) >= 0;

    private Role Receive(NodeId from, RaftMessage message)
    {
        if (message.Term < Term)
        {
            return ReceiveStale(from, message);
        }

        if (message.Term == Term || !AdvancesTerm(from, message))
        {
            return Handle(from, message);
        }

        // §5.1: a member that sees a higher term adopts it and becomes a follower.
        Leave();
        Member.HardState = new HardState(message.Term, null);
        return new Follower(Member, leader: null).Handle(from, message);
    }

    private bool AdvancesTerm(NodeId from, RaftMessage message) => message switch
    {
        // These messages name a term that has not started yet.
        PreVoteRequest or PreVoteReply { Granted: true } => false,
        VoteRequest vote => (vote.IsTransfer || !HasActiveLeader) && !PromiseForbidsVote(from, vote),
        _ => true,
    };

    private Role ReceiveStale(NodeId from, RaftMessage message)
    {
        switch (message)
        {
            case AppendRequest or SnapshotChunk:
                // The reply reports the higher term and nothing else. The sender may lead that term by the time the reply arrives, so
                // neither the index nor the round may look like a reply to a request from that term.
                Outputs.Send(from, new AppendReply(Term, false, LogIndex.Zero, Term.Zero, LogIndex.Zero, Round: 0));
                return this;
            case VoteRequest:
                Outputs.Send(from, new VoteReply(Term, false));
                return this;
            case PreVoteRequest:
                Outputs.Send(from, new PreVoteReply(Term, false));
                return this;
            case ReadIndexRequest or ReadIndexReply or NotAMember:
                // These messages are matched by ID or describe committed state, so they are valid in any term.
                return Handle(from, message);
            case PreVoteReply or VoteReply or AppendReply or SnapshotReply or TimeoutNow:
                // Ignored: replies to an earlier role of this member, and requests from an earlier leader.
                return this;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no role knows");
        }
    }
}
