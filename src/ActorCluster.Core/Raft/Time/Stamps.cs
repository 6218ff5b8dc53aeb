using ActorCluster.Core.Raft.Time;

namespace ActorCluster.Core.Raft;

/// <summary>
/// A time on one member's own clock, in ticks since its rules started. Instants from different members, or from different starts of one
/// member, cannot be compared.
/// </summary>
internal readonly record struct Instant(long Ticks) : IComparable<Instant>
{
    /// <summary>Earlier than every other instant; marks an event that has not happened yet.</summary>
    public static readonly Instant Never = new(long.MinValue / 4);

    public int CompareTo(Instant other) => Ticks.CompareTo(other.Ticks);

    public static bool operator <(Instant a, Instant b) => a.Ticks < b.Ticks;
    public static bool operator >(Instant a, Instant b) => a.Ticks > b.Ticks;
    public static bool operator <=(Instant a, Instant b) => a.Ticks <= b.Ticks;
    public static bool operator >=(Instant a, Instant b) => a.Ticks >= b.Ticks;
    public static Instant operator +(Instant moment, long ticks) => new(moment.Ticks + ticks);
    public static Instant operator -(Instant moment, long ticks) => new(moment.Ticks - ticks);
    public static long operator -(Instant a, Instant b) => a.Ticks - b.Ticks;

    public override string ToString() => Ticks.ToString();
}

/// <summary>
/// The sender's time in a message; other members only echo it. The upper bits are chosen at random at every start of the rules, so that a
/// stamp from an earlier start is not mistaken for a current one. Zero means no stamp.
/// </summary>
internal readonly record struct Stamp(long Value)
{
    internal const int TickBits = 31;

    public static readonly Stamp None = default;

    /// <summary>The stamp's ticks, for display.</summary>
    public override string ToString() => (Value & ((1L << TickBits) - 1)).ToString();
}

/// <summary>The timing fields of each request from a leader.</summary>
/// <param name="SentAt">When the leader sent the request, on the leader's clock.</param>
/// <param name="LeaseTicks">
/// The leader asks the receiver not to vote for another member for this many ticks of the receiver's clock (<see cref="LeasePromise"/>).
/// Zero asks for no promise.
/// </param>
/// <param name="Echo">
/// The receiver's latest stamp that has reached the leader; none if the leader cannot tell when a quorum last confirmed it.
/// </param>
/// <param name="AgeTicks">
/// The time from a quorum's last confirmation of the leader until this request was sent, on the leader's clock.
/// </param>
internal readonly record struct RequestStamps(Stamp SentAt, int LeaseTicks, Stamp Echo, long AgeTicks);

/// <summary>The timing fields of a member's replies.</summary>
/// <param name="Request">The request's stamp, echoed.</param>
/// <param name="SentAt">When the reply was sent, on the responder's clock.</param>
/// <param name="Promises">Whether the responder gives the promise that the request asked for.</param>
internal readonly record struct ReplyStamps(Stamp Request, Stamp SentAt, bool Promises);

/// <summary>
/// A proven bound on the age of a member's state: every write acknowledged before <paramref name="At"/> is at or below
/// <paramref name="Index"/>. This is a fact about the past, so it stays true in every role and term; only its age grows.
/// </summary>
/// <param name="Index">A state that has applied this index is at least this fresh.</param>
/// <param name="At">The time of the bound, on the member's own clock.</param>
/// <param name="Since">
/// Identifies the period in which that clock is trusted. Once a new period starts, the age of this bound can no longer be computed.
/// </param>
internal readonly record struct Freshness(LogIndex Index, Instant At, Stamp Since)
{
    /// <summary>
    /// The age that can be proved now, in nominal ticks. It is rounded up and assumes the slowest clock that the drift bound allows.
    /// </summary>
    public long AgeTicks(Instant now, TimeOptions options) => options.LongestTrueTicks(now - At);

    /// <summary>
    /// The age of a state, from the latest bound or else from the bound that was known when the wait for this state began. Null if neither
    /// bound is usable: its age cannot be computed, or the state has not applied its index.
    /// </summary>
    /// <param name="applied">The state's last applied index.</param>
    /// <param name="latest">The member's latest bound.</param>
    /// <param name="earlier">An earlier bound.</param>
    /// <param name="now">The current time on the member's own clock.</param>
    /// <param name="options">The options that give the drift bound.</param>
    public static long? AgeTicks(LogIndex applied, Freshness? latest, Freshness? earlier, Instant now, TimeOptions options)
    {
        if (latest is not { } bound)
        {
            return null;
        }

        if (bound.Index <= applied)
        {
            return bound.AgeTicks(now, options);
        }

        return earlier is { } earlierBound && earlierBound.Since == bound.Since && earlierBound.Index <= applied
            ? earlierBound.AgeTicks(now, options)
            : null;
    }
}
