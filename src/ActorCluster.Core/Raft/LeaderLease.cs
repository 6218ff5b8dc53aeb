namespace ActorCluster.Core.Raft;

/// <summary>
/// What a leader knows of when it was confirmed, and the lease that follows. Every request carries its stamp and every answer gives it
/// back: a quorum of answers to requests sent at or after a moment confirms that it led at that moment. A lease is asked for only while
/// somebody wants to read by one.
/// </summary>
internal sealed class LeaderLease
{
    private readonly Member _member;
    private readonly Func<NodeId, Instant> _answeredAt;
    private readonly Func<NodeId, Instant> _promisedAt;
    private Instant _wantedUntil = Instant.Never;
    private Instant _renewedAt = Instant.Never;
    private Instant _givenUpAt = Instant.Never;

    /// <param name="member">The leader.</param>
    /// <param name="stampsOf">What it has of each peer.</param>
    public LeaderLease(Member member, Func<NodeId, PeerStamps?> stampsOf)
    {
        _member = member;
        _answeredAt = node => node == member.Self ? Clock.Now : stampsOf(node)?.AnsweredAt ?? Instant.Never;
        _promisedAt = node => node == member.Self ? Clock.Now : stampsOf(node)?.PromisedAt ?? Instant.Never;
    }

    private MemberClock Clock => _member.Time.Clock;

    private TimeOptions Options => _member.Options.Time;

    private bool IsWanted => Options.LeaseTicks > 0 && Clock.IsSteady && Clock.Now <= _wantedUntil;

    /// <summary>The latest moment at which it surely led; never, where there is none yet, or time cannot be told.</summary>
    public Instant ConfirmedAt => Quorum(_answeredAt);

    /// <summary>The first moment at which the lease does not hold any more.</summary>
    private Instant EndsAt
    {
        get
        {
            var promised = Quorum(_promisedAt);
            return promised > _givenUpAt ? promised + Options.LeaseTicksOfLeader : Instant.Never;
        }
    }

    /// <summary>Somebody wants to read by it: it is asked for from now on, for a while.</summary>
    public void Want() => _wantedUntil = Clock.Now + _member.Options.MaxElectionTimeoutTicks;

    /// <summary>Whether it holds now.</summary>
    public bool Holds() => Clock.IsSteady && Clock.Now < EndsAt;

    /// <summary>True, once in a tick, where half of it is over and it should be asked for again.</summary>
    public bool IsToBeRenewed()
    {
        if (_renewedAt == Clock.Now || EndsAt - Clock.Now > Options.LeaseTicksOfLeader / 2)
        {
            return false;
        }

        _renewedAt = Clock.Now;
        return true;
    }

    /// <summary>A successor is asked to stand: whoever promised until now is free.</summary>
    public void GiveUp() => _givenUpAt = Clock.Now;

    /// <summary>What a request to a peer says of time.</summary>
    /// <param name="isTransferring">A lease is not asked for while the leader is about to hand over.</param>
    /// <param name="mayVouch">The request's commit index holds all that was acknowledged before this leader's term.</param>
    public RequestStamps Stamps(PeerStamps peer, bool isTransferring, bool mayVouch)
    {
        var lease = IsWanted && !isTransferring ? Options.LeaseTicks : 0;
        var confirmed = mayVouch && peer.Theirs != Stamp.None ? ConfirmedAt : Instant.Never;
        return confirmed == Instant.Never
            ? new RequestStamps(Clock.Stamp, lease, Stamp.None, 0)
            : new RequestStamps(Clock.Stamp, lease, peer.Theirs, Clock.Now - confirmed);
    }

    /// <summary>A peer has answered.</summary>
    public void Take(PeerStamps peer, ReplyStamps stamps)
    {
        peer.Theirs = stamps.SentAt;
        var sentAt = Clock.Of(stamps.Request);
        if (sentAt > peer.AnsweredAt)
        {
            peer.AnsweredAt = sentAt;
        }

        if (stamps.Promises && sentAt > peer.PromisedAt)
        {
            peer.PromisedAt = sentAt;
        }
    }

    private Instant Quorum(Func<NodeId, Instant> of)
    {
        if (!Clock.IsSteady)
        {
            return Instant.Never;
        }

        var reached = _member.Configuration.ReachedByQuorum(of);
        return reached >= Clock.SteadySince ? reached : Instant.Never;
    }
}

/// <summary>The stamps that a leader has of one peer.</summary>
internal sealed class PeerStamps
{
    /// <summary>The leader's own moment of the latest request that the peer has answered.</summary>
    public Instant AnsweredAt { get; set; } = Instant.Never;

    /// <summary>The leader's own moment of the latest request whose promise the peer has given.</summary>
    public Instant PromisedAt { get; set; } = Instant.Never;

    /// <summary>The peer's own stamp in the last answer that came in.</summary>
    public Stamp Theirs { get; set; }
}
