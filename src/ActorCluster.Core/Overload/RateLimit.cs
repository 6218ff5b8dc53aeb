namespace ActorCluster.Core.Overload;

/// <summary>How much new data a space accepts each second, at all its nodes together. 0 means no limit.</summary>
internal readonly record struct RateLimit(long WritesPerSecond, long BytesPerSecond)
{
    public bool IsSet => WritesPerSecond > 0 || BytesPerSecond > 0;
}
