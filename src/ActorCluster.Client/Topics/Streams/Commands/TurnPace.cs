namespace ActorCluster.Client.Topics.Streams.Commands;

/// <summary>
/// The pauses by which the instances of an application share a busy stream. The loser of a race tries again at once, and backs off only if
/// it keeps losing. A winner cannot see the losers, and a slower one would never win. So a busy winner pauses now and then.
/// </summary>
internal sealed class TurnPace
{
    public const int WinsBeforePause = 16;

    private const int LongestBackoffMs = 200;
    private const int LongestYieldMs = 100;

    private int _wins;

    /// <param name="decisions">How often the unluckiest command of the round has decided.</param>
    /// <param name="random">From 0 to 1.</param>
    public TimeSpan AfterConflict(int decisions, double random)
    {
        _wins = 0;
        return TimeSpan.FromMilliseconds((int)(random * Math.Min(LongestBackoffMs, decisions * decisions / 16)));
    }

    /// <param name="round">How long the load, the decisions and the append took.</param>
    /// <param name="isBusy">Whether further commands were waiting.</param>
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
