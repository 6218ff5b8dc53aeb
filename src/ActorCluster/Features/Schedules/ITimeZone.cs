namespace ActorCluster.Schedules;

/// <summary>The offsets of a time zone. All times are milliseconds since 1970.</summary>
internal interface ITimeZone
{
    /// <summary>The period that contains an instant. The next period may have the same offset.</summary>
    ZonePeriod PeriodAt(long unixMs);
}

/// <summary>A span of time in which a zone's clocks do not change.</summary>
/// <param name="StartUnixMs">Its first instant.</param>
/// <param name="EndUnixMs">The first instant after it.</param>
/// <param name="OffsetMs">How far the clocks are ahead of UTC.</param>
internal readonly record struct ZonePeriod(long StartUnixMs, long EndUnixMs, long OffsetMs)
{
    /// <summary>The start of a zone's first period. Unlike <see cref="long.MinValue"/>, it can take an offset.</summary>
    public const long DistantPast = -DistantFuture;

    /// <summary>The end of a zone's last period.</summary>
    public const long DistantFuture = long.MaxValue / 2;
}
