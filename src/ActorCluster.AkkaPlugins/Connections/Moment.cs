using System.Diagnostics;
using Akka.Actor;

namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>
/// The time of its creation on two clocks. The monotonic one stands still in a suspended machine, and the wall clock can be set back,
/// so the greater age counts.
/// </summary>
internal sealed class Moment(ITimeProvider wallClock)
{
    private readonly long _timestamp = Stopwatch.GetTimestamp();
    private readonly DateTimeOffset _time = wallClock.Now;

    public TimeSpan Age => TimeSpan.FromTicks(Math.Max(Stopwatch.GetElapsedTime(_timestamp).Ticks, (wallClock.Now - _time).Ticks));
}
