using ActorCluster.Client.Values;
using Akka.Actor;
using Akka.Actor.Setup;

namespace ActorCluster.Runtime;

/// <summary>
/// Replaces a node's time of day and the timers of its features. Consensus and request timeouts stay on the machine's monotonic clock.
/// </summary>
internal sealed class TimeSetup(TimeProvider time) : Setup
{
    public TimeProvider Time => time;

    /// <summary>The same time, if a test host can skip it.</summary>
    public SkippingTime? Skipping { get; init; }

    public FaultInjector? Faults { get; init; }

    /// <summary>Null if the system's time is not replaced.</summary>
    public static TimeSetup? Of(ActorSystem system) =>
        system.Settings.Setup.Get<TimeSetup>() is { HasValue: true } setup ? setup.Value : null;

    /// <inheritdoc cref="Of"/>
    public static TimeProvider? Find(ActorSystem system) => Of(system)?.Time;

    public static TimeProvider TimeOf(ActorSystem system) => Find(system) ?? new SchedulerTime(system.Scheduler);
}
