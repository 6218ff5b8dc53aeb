namespace ActorCluster.Client.Values;

/// <summary>Pauses that grow with each failure in a row, up to a limit. The client, the node and the packages all use this one.</summary>
/// <param name="First">The pause after the first failure.</param>
/// <param name="Longest">The limit.</param>
/// <param name="Factor">The ratio of a pause to the one before.</param>
internal readonly record struct Backoff(TimeSpan First, TimeSpan Longest, int Factor = 2)
{
    public static Backoff OfMilliseconds(long first, long longest) =>
        new(TimeSpan.FromMilliseconds(first), TimeSpan.FromMilliseconds(longest));

    /// <summary>The pause after a number of failures in a row. The first failure is number 1.</summary>
    public TimeSpan After(long failures)
    {
        var ticks = First.Ticks * Math.Pow(Factor, Math.Max(0, failures - 1));
        return ticks < Longest.Ticks ? TimeSpan.FromTicks((long)ticks) : Longest;
    }
}
