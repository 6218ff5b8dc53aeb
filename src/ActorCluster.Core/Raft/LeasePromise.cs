namespace ActorCluster.Core.Raft;

/// <summary>
/// A member's promise to its leader: until so many ticks of its own have passed it elects nobody else, and does not stand itself. On it a
/// leader's lease rests (thesis §6.4.1). It outlives roles and terms. It does not outlive a restart, so that a member waits the longest
/// promise after every start.
/// </summary>
internal sealed class LeasePromise(TimeOptions options, MemberClock clock)
{
    private NodeId? _to;
    private Term _term;
    private Stamp _lastGiven;
    private Instant _countedUntil = Instant.Never;
    private Instant _recountedUntil = Instant.Never;
    private Instant _forgottenUntil = Instant.Never;
    private bool _isForgottenRecounted;

    /// <summary>How long it still binds; zero or less where it does not.</summary>
    public long TicksLeft => (Until > _forgottenUntil ? Until : _forgottenUntil) - clock.Now;

    private Instant Until => _countedUntil > _recountedUntil ? _countedUntil : _recountedUntil;

    private bool IsForgotten => clock.Now < _forgottenUntil;

    /// <summary>After a start: something may have been promised, to whom and since when is forgotten.</summary>
    public void AssumeTheLongest() => _forgottenUntil = clock.Now + options.PromiseTicks(options.LeaseTicks);

    /// <summary>The leader asks for the promise.</summary>
    /// <returns>False if it is not given: none was asked for, it is too long, or the clock is not steady.</returns>
    public bool Give(NodeId leader, Term leadersTerm, RequestStamps stamps)
    {
        if (stamps.LeaseTicks == 0 || stamps.LeaseTicks > options.LeaseTicks || !clock.IsSteady)
        {
            return false;
        }

        if (_to != leader || _term != leadersTerm)
        {
            _lastGiven = Stamp.None;
        }

        (_to, _term) = (leader, leadersTerm);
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
    /// The clock that it was counted by cannot be believed: count it anew, and twice as long. Once for each promise: twice as long is
    /// enough however long the clock is not believed, and a clock that is set again and again must not keep a member from voting for ever.
    /// For example, of 40 ticks: given at 0, doubted at 10, it ends at 96, also where the clock was believed again at 60 and doubted again
    /// at 70.
    /// </summary>
    public void Recount()
    {
        var anew = clock.Now + (2L * options.PromiseTicks(options.LeaseTicks));
        if (IsForgotten && !_isForgottenRecounted)
        {
            (_forgottenUntil, _isForgottenRecounted) = (anew, true);
        }

        if (_countedUntil <= clock.Now)
        {
            return;
        }

        (_countedUntil, _recountedUntil) = (Instant.Never, anew);
    }

    /// <summary>Whether it forbids to elect a member now. It does not forbid the leader's own, who leads no more where it asks.</summary>
    public bool Binds(NodeId candidate) => IsForgotten || (Until > clock.Now && _to != candidate);

    /// <summary>
    /// Whether it forbids an election that the leader itself asked for (thesis §4.2.3). That leader relies on no promise that it asked for
    /// before; one that it asked for later it does rely on: it had given up handing over, and this is a late message.
    /// </summary>
    /// <param name="leadersTerm">The term that is handed over.</param>
    /// <param name="transfer">When that leader asked its successor to stand.</param>
    public bool BindsAtTransfer(Term leadersTerm, Stamp transfer)
    {
        var isGivenUp = _term < leadersTerm || (_term == leadersTerm && _lastGiven.Value <= transfer.Value);
        return IsForgotten || (Until > clock.Now && !isGivenUp);
    }
}
