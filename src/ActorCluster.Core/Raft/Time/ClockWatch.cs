namespace ActorCluster.Core.Raft;

/// <summary>
/// Compares a machine's monotonic clock, which counts the ticks, with its wall clock. Between two readings the clocks may diverge by the
/// drift bound. Any further divergence is summed over a window of <see cref="WindowTicks"/> ticks and must stay below one tick. Over any
/// period, the clocks therefore diverge by at most the drift bound plus one tick for each window that the period overlaps.
/// <para>
/// If they diverge more, either clock may be wrong: a virtual machine was suspended, the wall clock was set, or an oscillator is failing.
/// The monotonic clock is then not trusted until the two have agreed for a whole window again.
/// </para>
/// </summary>
/// <param name="tick">The nominal length of a tick.</param>
/// <param name="driftPerMille">The drift bound (<see cref="TimeOptions"/>).</param>
internal sealed class ClockWatch(TimeSpan tick, int driftPerMille)
{
    /// <summary>The length of a window, in ticks.</summary>
    public const int WindowTicks = 50;

    // Readings are far more frequent than this. The time it takes to read the clocks would add up as divergence, so the clocks are compared
    // only over at least this interval. A shorter remainder at the end of a window is not compared.
    private readonly TimeSpan _minInterval = tick / 8;
    private readonly TimeSpan _maxExcessDrift = tick * 3 / 4;
    private TimeSpan _windowStart;
    private TimeSpan _lastMonotonic;
    private TimeSpan _lastWall;
    private TimeSpan _excessDrift;
    private bool _hasStarted;
    private bool _isSteady = true;

    /// <summary>How many ticks of error may go undetected in a period of the given length: one for each window.</summary>
    internal static long Leeway(long ticks) => ticks / WindowTicks;

    /// <summary>
    /// Checks one reading of both clocks, taken one right after the other. Returns false if recent monotonic time cannot be trusted.
    /// </summary>
    /// <param name="monotonic">The monotonic clock, which never goes back.</param>
    /// <param name="wall">The wall clock, which may be set at any time.</param>
    public bool Look(TimeSpan monotonic, TimeSpan wall)
    {
        if (!_hasStarted)
        {
            StartWindow(monotonic, wall);
        }

        Compare(monotonic, wall);
        if (_excessDrift > _maxExcessDrift)
        {
            _isSteady = false;
            StartWindow(monotonic, wall);
        }
        else if (monotonic - _windowStart >= tick * WindowTicks)
        {
            _isSteady = true;
            StartWindow(monotonic, wall);
        }

        return _isSteady;
    }

    private void Compare(TimeSpan monotonic, TimeSpan wall)
    {
        var elapsed = monotonic - _lastMonotonic;
        var divergence = (wall - _lastWall - elapsed).Duration();
        if (elapsed < _minInterval && divergence < _minInterval)
        {
            return;
        }

        var allowedDrift = elapsed * driftPerMille / 1000;
        if (divergence > allowedDrift)
        {
            _excessDrift += divergence - allowedDrift;
        }

        (_lastMonotonic, _lastWall) = (monotonic, wall);
    }

    private void StartWindow(TimeSpan monotonic, TimeSpan wall)
    {
        (_windowStart, _lastMonotonic, _lastWall) = (monotonic, monotonic, wall);
        (_excessDrift, _hasStarted) = (TimeSpan.Zero, true);
    }
}
