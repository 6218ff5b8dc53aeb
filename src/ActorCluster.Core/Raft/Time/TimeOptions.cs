namespace ActorCluster.Core.Raft;

/// <summary>
/// The assumptions about clocks. A tick lasts its nominal length, give or take the drift bound. <see cref="ClockWatch"/> stops trusting a
/// clock that exceeds the bound, and the calculations here allow for the error that it can miss until then.
/// </summary>
/// <param name="LeaseTicks">
/// The longest time for which a leader may ask members not to vote for another member; must be the same on every member. A member also
/// waits this long after a start before it votes. Zero disables leases.
/// </param>
/// <param name="DriftPerMille">The drift bound: any member's tick differs from its nominal length by at most this many thousandths.</param>
internal sealed record TimeOptions(int LeaseTicks, int DriftPerMille)
{
    /// <summary>No leases and no clock drift.</summary>
    public static readonly TimeOptions None = new(0, 0);

    /// <summary>
    /// Creates options with the requested lease, capped at <paramref name="most"/>. Leases are disabled if the drift bound leaves the
    /// leader no usable lease time.
    /// </summary>
    /// <param name="leaseTicks">The requested lease length.</param>
    /// <param name="most">The cap: the smaller of the minimum election timeout and a <see cref="ClockWatch"/> window.</param>
    /// <param name="driftPerMille">The drift bound.</param>
    public static TimeOptions AtMost(int leaseTicks, int most, int driftPerMille)
    {
        var time = new TimeOptions(Math.Min(leaseTicks, most), driftPerMille);
        return time.LeaseTicksOfLeader < 1 ? time with { LeaseTicks = 0 } : time;
    }

    /// <summary>
    /// A margin for every duration that would break a promise if it were cut short. One tick covers rounding, because a count of whole
    /// ticks can hide almost one more. Two cover the error that <see cref="ClockWatch"/> may have missed at both ends.
    /// </summary>
    internal const int MarginTicks = 3;

    /// <summary>How long a promise binds the member that gives it, on its own clock.</summary>
    internal int PromiseTicks(int leaseTicks) => leaseTicks + MarginTicks;

    /// <summary>
    /// How long a leader may rely on promises of <see cref="LeaseTicks"/>, on its own clock and from the time it sent the request. On the
    /// slowest clock, n ticks must not outlast the promise on the fastest clock: n × (1 + drift) ≤ lease × (1 − drift).
    /// </summary>
    internal long LeaseTicksOfLeader => (LeaseTicks * (1000L - DriftPerMille) / (1000 + DriftPerMille)) - MarginTicks;

    /// <summary>The longest that this many ticks of another member's clock may have lasted, in this member's ticks; rounded up.</summary>
    internal long LongestOwnTicks(long othersTicks) =>
        DivideRoundingUp((othersTicks + ClockWatch.Leeway(othersTicks) + MarginTicks) * (1000L + DriftPerMille), 1000 - DriftPerMille);

    /// <summary>The longest that this many ticks of this member's clock may have lasted, in nominal ticks; rounded up.</summary>
    public long LongestTrueTicks(long ownTicks) =>
        DivideRoundingUp((ownTicks + ClockWatch.Leeway(ownTicks) + MarginTicks) * (1000L + DriftPerMille), 1000);

    internal IEnumerable<string> Errors(int minElectionTimeoutTicks)
    {
        if (DriftPerMille is < 0 or > 500)
        {
            yield return "the drift bound of clocks must be between nothing and a half";
        }
        else if (LeaseTicks < 0 || LeaseTicks > Math.Min(minElectionTimeoutTicks, ClockWatch.WindowTicks))
        {
            yield return $"a lease must be at most as long as the shortest election time-out, and {ClockWatch.WindowTicks} ticks";
        }
        else if (LeaseTicks > 0 && LeaseTicksOfLeader < 1)
        {
            yield return $"of a lease of {LeaseTicks} ticks the drift bound leaves nothing to the leader";
        }
    }

    private static long DivideRoundingUp(long value, long divisor) => (value + divisor - 1) / divisor;
}
