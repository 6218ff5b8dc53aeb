namespace ActorCluster.Client.Commits.Batching;

/// <summary>A winner cannot see the losers in other instances, and a slower one would never win. So it pauses now and then.</summary>
internal sealed class AppendPace
{
    public const int WinsBeforePause = 16;

    private const int LongestYieldMs = 100;

    private int _wins;

    /// <param name="round">How long the load, the decisions and the append took.</param>
    /// <param name="isBusy">Whether it has won, and further commits were waiting.</param>
    public TimeSpan AfterAppend(TimeSpan round, bool isBusy)
    {
        _wins = isBusy ? _wins + 1 : 0;
        if (_wins < WinsBeforePause)
        {
            return TimeSpan.Zero;
        }

        _wins = 0;
        return TimeSpan.FromMilliseconds(Math.Min(LongestYieldMs, Math.Ceiling(2 * round.TotalMilliseconds)));
    }
}
