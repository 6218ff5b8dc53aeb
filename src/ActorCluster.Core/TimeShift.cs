namespace ActorCluster.Core;

/// <summary>The log's clock goes back from a time that wrong clocks gave it. Times are milliseconds since 1970.</summary>
internal readonly record struct TimeShift(long FromUnixMs, long ToUnixMs)
{
    /// <summary>When something happened: not later than now.</summary>
    public long OfStamp(long unixMs) => Math.Min(unixMs, ToUnixMs);

    /// <summary>A deadline on the log's clock keeps the time that it had left. Zero and "never" stay as they are.</summary>
    public long OfDeadline(long dueUnixMs) =>
        dueUnixMs <= ToUnixMs || dueUnixMs == long.MaxValue ? dueUnixMs : Math.Max(ToUnixMs, dueUnixMs - (FromUnixMs - ToUnixMs));

    /// <summary>
    /// The same for a deadline that a node computed with its own clock. It is right if it was set before the false time, or if it is
    /// earlier than the log's time when it was set, which shows that the node's clock was right again.
    /// </summary>
    public long OfDeadline(long dueUnixMs, long setAtUnixMs) =>
        setAtUnixMs > ToUnixMs && dueUnixMs >= setAtUnixMs ? OfDeadline(dueUnixMs) : dueUnixMs;
}
