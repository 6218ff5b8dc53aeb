namespace ActorCluster.Client.Topics.Streams;

/// <summary>When an update has begun. A table's row that was loaded later has its events.</summary>
/// <param name="StartedAt">A value of <see cref="Now"/>.</param>
internal sealed record UpdateStamp(long StartedAt)
{
    /// <summary>Orders updates and loads among all clients of this process, so no host's clock replaces it.</summary>
    public static long Now() => TimeProvider.System.GetTimestamp();
}
