namespace ActorCluster.Core.Raft.Time;

/// <summary>
/// Tracks when a quorum last confirmed the leader, and the lease that follows from that. Every request carries the leader's timestamp, and
/// every reply echoes it. If a quorum has replied to requests sent at or after some time, this member was still the leader at that time.
/// The leader requests a lease only while clients ask for lease reads.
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
    /// <param name="stampsOf">Returns the timestamps that the leader has recorded for a peer.</param>
    public LeaderLease(Member member, Func<NodeId, PeerStamps?> stampsOf)
    {
        _member = member;
        _answeredAt = node => node == member.Self ? Clock.Now : stampsOf(node)?.AnsweredAt ?? Instant.Never;
        _promisedAt = node => node == member.Self ? Clock.Now : stampsOf(node)?.PromisedAt ?? Instant.Never;
    }

    private MemberClock Clock => _member.Time.Clock;

    private TimeOptions Options => _member.Options.Time;

    private bool IsWanted => Options.LeaseTicks > 0 && Clock.IsSteady && Clock.Now <= _wantedUntil;

    /// <summary>
    /// The latest time at which this member is known to have been the leader. <see cref="Instant.Never"/> if no quorum has confirmed it
    /// yet, or if the clock is not steady.
    /// </summary>
    public Instant ConfirmedAt => QuorumInstant(_answeredAt);

    /// <summary>The first instant at which the lease is no longer valid.</summary>
    private Instant EndsAt
    {
        get
        {
            var promised = QuorumInstant(_promisedAt);
            return promised > _givenUpAt ? promised + Options.LeaseTicksOfLeader : Instant.Never;
        }
    }

    /// <summary>Records a lease read. For the next maximum election timeout, the leader's requests ask for a lease.</summary>
    public void Want() => _wantedUntil = Clock.Now + _member.Options.MaxElectionTimeoutTicks;

    /// <summary>Whether the lease is valid now.</summary>
    public bool Holds() => Clock.IsSteady && Clock.Now < EndsAt;

    /// <summary>Whether half of the lease has passed, so that the leader should renew it. Returns true at most once per tick.</summary>
    public bool IsToBeRenewed()
    {
        if (_renewedAt == Clock.Now || EndsAt - Clock.Now > Options.LeaseTicksOfLeader / 2)
        {
            return false;
        }

        _renewedAt = Clock.Now;
        return true;
    }

    /// <summary>
    /// Gives up the lease when the leader tells a successor to start an election. The leader no longer relies on the promises that it has
    /// requested so far.
    /// </summary>
    public void GiveUp() => _givenUpAt = Clock.Now;

    /// <summary>Builds the timestamps for a request to a peer.</summary>
    /// <param name="isTransferring">Whether a leadership transfer is in progress. If so, the request asks for no lease.</param>
    /// <param name="mayVouch">Whether the request's commit index covers everything acknowledged before this leader's term.</param>
    public RequestStamps Stamps(PeerStamps peer, bool isTransferring, bool mayVouch)
    {
        var lease = IsWanted && !isTransferring ? Options.LeaseTicks : 0;
        var confirmed = mayVouch && peer.Theirs != Stamp.None ? ConfirmedAt : Instant.Never;
        return confirmed == Instant.Never
            ? new RequestStamps(Clock.Stamp, lease, Stamp.None, 0)
            : new RequestStamps(Clock.Stamp, lease, peer.Theirs, Clock.Now - confirmed);
    }

    /// <summary>Records the timestamps in a peer's reply.</summary>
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

    private Instant QuorumInstant(Func<NodeId, Instant> of)
    {
        if (!Clock.IsSteady)
        {
            return Instant.Never;
        }

        var reached = _member.Configuration.ReachedByQuorum(of);
        return reached >= Clock.SteadySince ? reached : Instant.Never;
    }
}

/// <summary>The timestamps that a leader has recorded for one peer.</summary>
internal sealed class PeerStamps
{
    /// <summary>When the leader sent the latest request that the peer has answered, on the leader's clock.</summary>
    public Instant AnsweredAt { get; set; } = Instant.Never;

    /// <summary>When the leader sent the latest request for which the peer gave a lease promise, on the leader's clock.</summary>
    public Instant PromisedAt { get; set; } = Instant.Never;

    /// <summary>The peer's own timestamp from the last reply received.</summary>
    public Stamp Theirs { get; set; }
}
