using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.View;

/// <summary>
/// Gives an upper bound for the age of this member's state. Each start of the rules creates a new tracker. The role's actor updates it; any
/// thread may read it.
/// </summary>
/// <param name="clock">The clock. Its HighResMonotonicClock is used, because MonotonicClock has only whole milliseconds.</param>
/// <param name="tick">The length of a tick.</param>
/// <param name="options">The assumed accuracy of clocks.</param>
internal sealed class StalenessTracker(ITimeProvider clock, TimeSpan tick, TimeOptions options)
{
    private const int MaxLooks = 4;

    private readonly Lock _gate = new();
    private readonly ClockWatch _watch = new(tick, options.DriftPerMille);
    private TimeSpan _steadySince = clock.HighResMonotonicClock;
    private volatile Known? _known;

    /// <summary>When the rules were started.</summary>
    public TimeSpan Origin { get; } = clock.HighResMonotonicClock;

    /// <summary>The latest proof; null if there is none.</summary>
    public Freshness? Latest => _known?.Freshness;

    /// <summary>Publishes the role's latest proof after a step.</summary>
    public void Show(Freshness? freshness)
    {
        if (_known?.Freshness != freshness)
        {
            _known = freshness is { } known ? new Known(known) : null;
        }
    }

    /// <summary>Reads the clock, and checks whether it has run steadily.</summary>
    public Input.Clock Look()
    {
        lock (_gate)
        {
            var (monotonic, wall) = ReadBoth();
            var isSteady = _watch.Look(monotonic, wall);
            if (!isSteady)
            {
                _steadySince = monotonic;
            }

            return new Input.Clock(At(monotonic), isSteady);
        }
    }

    /// <summary>The greatest age that a state can have now; null if that cannot be proved.</summary>
    /// <param name="applied">The state's last applied index.</param>
    /// <param name="earlier">The proof that was known when the wait for that state began.</param>
    public TimeSpan? AgeOf(LogIndex applied, Freshness? earlier)
    {
        var latest = Latest;
        if (latest is null)
        {
            return null;
        }

        var look = Look();
        return look.IsSteady && Freshness.AgeTicks(applied, latest, earlier, look.Now, options) is { } ticks ? tick * ticks : null;
    }

    /// <summary>The longest time that can have passed since a reading of this clock; null if the clock cannot tell.</summary>
    public TimeSpan? Since(TimeSpan monotonic)
    {
        lock (_gate)
        {
            var look = Look();
            return look.IsSteady && monotonic >= _steadySince ? tick * options.LongestTrueTicks(look.Now - At(monotonic)) : null;
        }
    }

    private Instant At(TimeSpan monotonic) => new((monotonic - Origin).Ticks / tick.Ticks);

    /// <summary>Reads both clocks at one time, and again if the thread was interrupted between them.</summary>
    private (TimeSpan Monotonic, TimeSpan Wall) ReadBoth()
    {
        for (var looks = 1; ; looks++)
        {
            var before = clock.HighResMonotonicClock;

            // Not the cluster's time: that follows the monotonic clock, and would hide that the machine has slept.
            var wall = TimeSpan.FromTicks(ClusterClock.MachineNowOf(clock).UtcTicks);
            var after = clock.HighResMonotonicClock;
            if (after - before < tick / 8 || looks == MaxLooks)
            {
                return (after, wall);
            }
        }
    }

    private sealed record Known(Freshness Freshness);
}
