namespace ActorCluster.Core.Raft.Time;

/// <summary>
/// A member's promise to its leader: for a number of ticks on its own clock, the member votes for no other candidate and starts no
/// election. The leader's lease depends on these promises (thesis §6.4.1). A promise survives changes of role and term. It is not
/// persisted, so after every start a member waits as long as the longest possible promise.
/// </summary>
internal sealed class LeasePromise(TimeOptions options, MemberClock clock)
{
    private NodeId? _promisedTo;
    private Term _term;
    private Stamp _lastGiven;
    private Instant _countedUntil = Instant.Never;
    private Instant _recountedUntil = Instant.Never;
    private Instant _startupWaitUntil = Instant.Never;
    private bool _isStartupWaitRecounted;

    /// <summary>Ticks until the promise expires; zero or less if no promise is in force.</summary>
    public long TicksLeft => (Until > _startupWaitUntil ? Until : _startupWaitUntil) - clock.Now;

    private Instant Until => _countedUntil > _recountedUntil ? _countedUntil : _recountedUntil;

    private bool IsInStartupWait => clock.Now < _startupWaitUntil;

    /// <summary>
    /// Assumes the longest possible promise after a start, because the member no longer knows whether, when or to which leader it gave one.
    /// </summary>
    public void AssumeTheLongest() => _startupWaitUntil = clock.Now + options.PromiseTicks(options.LeaseTicks);

    /// <summary>Gives the promise that a leader's request asks for.</summary>
    /// <returns>False if no promise is given: the request asks for none or for too long a lease, or the clock is not steady.</returns>
    public bool Give(NodeId leader, Term leadersTerm, RequestStamps stamps)
    {
        if (stamps.LeaseTicks == 0 || stamps.LeaseTicks > options.LeaseTicks || !clock.IsSteady)
        {
            return false;
        }

        if (_promisedTo != leader || _term != leadersTerm)
        {
            _lastGiven = Stamp.None;
        }

        (_promisedTo, _term) = (leader, leadersTerm);
        if (stamps.SentAt.Value > _lastGiven.Value)
        {
            _lastGiven = stamps.SentAt;
        }

        var end = clock.Now + options.PromiseTicks(stamps.LeaseTicks);
        if (end > _countedUntil)
        {
            _countedUntil = end;
        }

        return true;
    }

    /// <summary>
    /// Restarts the promise at twice the longest length, because the clock that measured it is no longer steady. Each promise is restarted
    /// only once: twice the length is enough however long the clock stays unsteady, and a clock that is set repeatedly must not keep a
    /// member from voting forever. For example, with a lease of 40 ticks (43 with the margin), a promise is given at 0 and the clock
    /// becomes unsteady at 10. The promise ends at 96, even if the clock is steady again at 60 and unsteady again at 70.
    /// </summary>
    public void Recount()
    {
        var newEnd = clock.Now + (2L * options.PromiseTicks(options.LeaseTicks));
        if (IsInStartupWait && !_isStartupWaitRecounted)
        {
            (_startupWaitUntil, _isStartupWaitRecounted) = (newEnd, true);
        }

        if (_countedUntil <= clock.Now)
        {
            return;
        }

        (_countedUntil, _recountedUntil) = (Instant.Never, newEnd);
    }

    /// <summary>
    /// Whether the promise forbids a vote for this candidate now. A vote for the leader that received the promise is allowed, because a
    /// member that asks for votes no longer leads.
    /// </summary>
    public bool ForbidsVoteFor(NodeId candidate) => IsInStartupWait || (Until > clock.Now && _promisedTo != candidate);

    /// <summary>
    /// Whether the promise forbids an election that the leader itself requested (thesis §4.2.3). The leader no longer relies on promises
    /// that it asked for before the transfer. It does rely on a promise that it asked for later: in that case it has abandoned the
    /// transfer, and the message about the transfer is stale.
    /// </summary>
    /// <param name="leadersTerm">The term of the leader that transfers leadership.</param>
    /// <param name="transfer">When that leader told its successor to start an election.</param>
    public bool BindsAtTransfer(Term leadersTerm, Stamp transfer)
    {
        var isGivenUp = _term < leadersTerm || (_term == leadersTerm && _lastGiven.Value <= transfer.Value);
        return IsInStartupWait || (Until > clock.Now && !isGivenUp);
    }
}
