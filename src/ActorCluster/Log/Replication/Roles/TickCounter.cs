using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication.Roles;

/// <summary>The timing settings of a role.</summary>
/// <param name="Tick">The length of a tick.</param>
/// <param name="LongestNap">A role that has nothing to do sleeps at most this many ticks.</param>
internal sealed record TickLength(TimeSpan Tick, int LongestNap);

/// <summary>
/// Counts a role's ticks by the clock, so that no timer has to fire at each tick. Between two readings it counts at most as many ticks as
/// the role was going to sleep. Any further time counts as a pause of this process, not as silence of the leader. For example: with ticks
/// of 20 ms and a nap of 7 ticks, a reading after 3 s counts 7 ticks, and the next tick is due 20 ms later.
/// </summary>
/// <param name="length">How long a tick is.</param>
/// <param name="clock">Provides the time.</param>
/// <param name="origin">When this member's first tick began; all its roles count from there.</param>
internal sealed class TickCounter(TickLength length, ITimeProvider clock, TimeSpan origin)
{
    private TimeSpan _countedTo = BeginOfTick(clock.HighResMonotonicClock, length, origin);
    private int _nap = 1;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;

    /// <summary>The ticks that have passed since the last call.</summary>
    /// <param name="now">
    /// The reading that the rules are given next. It must be the same one: a tick that ends between two readings would be counted twice.
    /// </param>
    public int TakePassed(Instant now)
    {
        var countedTo = origin + TimeSpan.FromTicks(now.Ticks * length.Tick.Ticks);
        var passed = (int)Math.Min((countedTo - _countedTo).Ticks / length.Tick.Ticks, _nap);
        _countedTo = countedTo;
        return passed;
    }

    private static TimeSpan BeginOfTick(TimeSpan now, TickLength length, TimeSpan origin) =>
        now - TimeSpan.FromTicks((now - origin).Ticks % length.Tick.Ticks);

    /// <summary>The timer has fired.</summary>
    public void Woke() => _wakesAt = TimeSpan.MaxValue;

    /// <summary>How long to sleep: until the due tick, or for the longest nap. Null if a running timer fires no later than that.</summary>
    /// <param name="ticksUntilDue">The ticks until the role's next deadline, after the passed ticks are counted.</param>
    public TimeSpan? NextNap(int ticksUntilDue)
    {
        _nap = Math.Min(ticksUntilDue, length.LongestNap);
        var wakesAt = _countedTo + (length.Tick * _nap);
        if (wakesAt >= _wakesAt)
        {
            return null;
        }

        _wakesAt = wakesAt;
        var nap = wakesAt - clock.HighResMonotonicClock;
        return nap > TimeSpan.Zero ? nap : TimeSpan.Zero;
    }
}
