using ActorCluster.Core;
using ActorCluster.Core.Machine;
using Akka.Actor;

namespace ActorCluster.Runtime;

/// <summary>
/// A node's time of day: the machine's time, or the cluster's if the two are far apart. Only an operator sets the log's time back, so
/// one command from a machine that is a month ahead would expire events early and then stop all timers for a month.
/// </summary>
/// <param name="machine">This machine's clocks.</param>
internal sealed class ClusterClock(TimeProvider machine)
{
    private const long ToleranceMs = AgreedTime.ToleranceMs;
    private const long Unknown = long.MinValue;

    private readonly AgreedTime _agreed = new();

    // The cluster's time minus the monotonic clock, in milliseconds. Other threads read this field.
    private long _offset = Unknown;

    /// <summary>The current time of day. Safe to read from any thread.</summary>
    public DateTimeOffset Now => AheadMs is var ahead and not 0 ? MachineNow.AddMilliseconds(-ahead) : MachineNow;

    /// <summary>The cluster's time; null until another member has reported its time.</summary>
    public long? AgreedUnixMs => Volatile.Read(ref _offset) is var offset and not Unknown ? offset + MonotonicMs : null;

    public DateTimeOffset MachineNow => machine.GetUtcNow();

    public long MachineUnixMs => MachineNow.ToUnixTimeMilliseconds();

    /// <summary>How far this machine's clock is ahead of the cluster's time (negative if behind); zero within the tolerance.</summary>
    private long AheadMs => MachineUnixMs - AgreedUnixMs is { } ahead && Math.Abs(ahead) > ToleranceMs ? ahead : 0;

    private long MonotonicMs => (long)machine.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>
    /// Returns the clock of a <see cref="SleepingScheduler"/>, which gives this time to all features. Any other scheduler, such as a
    /// test's, keeps its own time and gets a new clock.
    /// </summary>
    public static ClusterClock Of(IScheduler scheduler) => (scheduler as SleepingScheduler)?.Clock ?? new(new SchedulerTime(scheduler));

    /// <summary>A scheduler's time of day, without the correction by the cluster's time.</summary>
    public static DateTimeOffset MachineNowOf(ITimeProvider clock) => (clock as SleepingScheduler)?.Clock.MachineNow ?? clock.Now;

    /// <summary>
    /// Records the time that a member has reported, if any. The role's actor calls this, <see cref="Follow"/> and <see cref="Lead"/>.
    /// </summary>
    public void Hear(NodeId peer, long? unixMs) => _agreed.Hear(peer, unixMs, MonotonicMs);

    public void Follow(NodeId leader)
    {
        _agreed.Follow(leader);
        Volatile.Write(ref _offset, _agreed.UnixMsAt(0) ?? Unknown);
    }

    public void Lead(IEnumerable<NodeId> otherVoters, long logUnixMs)
    {
        _agreed.Lead(otherVoters, logUnixMs, MachineUnixMs, MonotonicMs);
        Volatile.Write(ref _offset, _agreed.UnixMsAt(0) ?? Unknown);
    }

    /// <summary>Warnings for an operator about this machine's clock and the log's time.</summary>
    public IEnumerable<string> Warnings(long logUnixMs)
    {
        if (machine is Runtime.SteadyTime { IgnoredJump: { } jump })
        {
            yield return $"the clock of this machine has jumped {jump.TotalSeconds:0} s ahead, which the node ignores for up to an hour: "
                + "correct the clock, or restart the node if the new time is right";
        }

        if (AheadMs is var ahead and not 0)
        {
            yield return $"the clock of this machine is more than {ToleranceMs / 1000} s {(ahead > 0 ? "ahead of" : "behind")} "
                + "the cluster's time, which the node goes by instead: check the clocks of all members"
                + (ahead > 0 ? ". If they are right, messages take that long to reach this node" : "");
        }

        if (logUnixMs - Now.ToUnixTimeMilliseconds() > 2 * ToleranceMs)
        {
            yield return "the log's time is ahead of the members' clocks, so retention and redelivery wait until "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(logUnixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())):u}"
                + ": if the clocks are right, run 'actorcluster time reset'";
        }
    }
}
