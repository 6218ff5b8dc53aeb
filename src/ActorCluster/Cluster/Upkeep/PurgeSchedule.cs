using System.Globalization;

namespace ActorCluster.Upkeep;

/// <summary>
/// Decides when an <see cref="Erasure"/> also removes all purged histories. Retention purges all the time, so that happens at most once a
/// period. A file has the last purge that has left, and the start of the period, so that restarts cannot put it off for ever.
/// </summary>
/// <param name="path">The file.</param>
/// <param name="period">Zero for never.</param>
/// <param name="time">The time of day.</param>
internal sealed class PurgeSchedule(string path, TimeSpan period, TimeProvider time)
{
    private (long Covered, long SinceUnixMs)? _record;

    private long NowUnixMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="lastPurge">The entry of the state's last purge; 0 if there is none.</param>
    public async Task<bool> IsDueAsync(long lastPurge)
    {
        if (period == TimeSpan.Zero || lastPurge == 0)
        {
            return false;
        }

        if ((_record ??= Read()) is not var (covered, sinceUnixMs))
        {
            await BeginPeriodAsync(covered: 0);
            return false;
        }

        // A clock that was set back must not put it off either.
        return lastPurge != covered && Math.Abs(NowUnixMs - sinceUnixMs) >= period.TotalMilliseconds;
    }

    /// <param name="covered">The purges through this entry have left the files.</param>
    public async Task BeginPeriodAsync(long covered)
    {
        var nowUnixMs = NowUnixMs;
        await File.WriteAllTextAsync(path, string.Create(CultureInfo.InvariantCulture, $"{covered} {nowUnixMs}"));
        _record = (covered, nowUnixMs);
    }

    /// <summary>A torn record only costs a round.</summary>
    private (long, long)? Read()
    {
        if (!File.Exists(path))
        {
            return null;
        }

        return File.ReadAllText(path).Split(' ') is [var entry, var since]
            && long.TryParse(entry, CultureInfo.InvariantCulture, out var covered)
            && long.TryParse(since, CultureInfo.InvariantCulture, out var sinceUnixMs)
                ? (covered, sinceUnixMs)
                : (0, 0);
    }
}
