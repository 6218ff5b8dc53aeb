using Akka.Actor;
using Akka.Actor.Setup;

namespace ActorCluster.Runtime;

/// <summary>
/// Replaces a node's time of day and the timers of its features. Consensus and request timeouts stay on the machine's monotonic clock.
/// </summary>
internal sealed class TimeSetup(TimeProvider time) : Setup
{
    public TimeProvider Time => time;

    /// <summary>Null if the system's time is not replaced.</summary>
    public static TimeProvider? Find(ActorSystem system) =>
        system.Settings.Setup.Get<TimeSetup>() is { HasValue: true } setup ? setup.Value.Time : null;

    public static TimeProvider TimeOf(ActorSystem system) => Find(system) ?? new SchedulerTime(system.Scheduler);
}
