namespace ActorCluster.Core.Raft.Time;

/// <summary>
/// The time-related state that survives a member's role changes: its clock, its lease promise, and its proof of how fresh its state is.
/// </summary>
internal sealed class MemberTime
{
    private readonly TimeOptions _options;

    public MemberTime(RaftOptions options, HardState recovered, ulong seed)
    {
        _options = options.Time;
        Clock = new MemberClock(seed);
        Promise = new LeasePromise(options.Time, Clock);

        if (options.Time.LeaseTicks > 0 && MayHavePromised(recovered))
        {
            Promise.AssumeTheLongest();
        }
    }

    public MemberClock Clock { get; }

    public LeasePromise Promise { get; }

    /// <summary>The latest proof of how fresh this member's state is; null if there is none.</summary>
    public Freshness? Freshness { get; private set; }

    /// <summary>
    /// Whether a member that starts with this hard state on disk must wait out earlier lease promises. The journal of every new cluster
    /// starts in term 1, which has no leader, so a member that never got past term 1 has promised nothing.
    /// </summary>
    public static bool MayHavePromised(HardState onDisk) => onDisk.Term > new Term(1);

    /// <summary>
    /// Takes a new clock reading. If the clock has just become unsteady, extends the lease promise and discards the freshness proof.
    /// </summary>
    public void Update(Input.Clock clock)
    {
        if (!Clock.Update(clock.Now, clock.IsSteady))
        {
            return;
        }

        Promise.Recount();
        Freshness = null;
    }

    /// <summary>Handles the timestamps in a leader's request and returns the timestamps for the reply.</summary>
    public ReplyStamps Hear(NodeId leader, AppendRequest request)
    {
        // The request echoes a timestamp of this member, so the leader sent it after that time. A quorum confirmed the leader AgeTicks
        // before it sent the request. Assume the earliest case: the leader sent the request at the echoed time.
        var echoed = Clock.Of(request.Stamps.Echo);
        if (echoed != Instant.Never)
        {
            Learn(request.Commit, echoed - _options.LongestOwnTicks(request.Stamps.AgeTicks));
        }

        return new ReplyStamps(request.Stamps.SentAt, Clock.Stamp, Promise.Give(leader, request.Term, request.Stamps));
    }

    /// <summary>Records that every entry acknowledged before <paramref name="at"/> is at or below <paramref name="index"/>.</summary>
    public void Learn(LogIndex index, Instant at)
    {
        if (Freshness is not { } known || at > known.At)
        {
            Freshness = new Freshness(index, at, Clock.Steady);
        }
    }
}
