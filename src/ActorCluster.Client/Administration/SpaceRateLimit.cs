namespace ActorCluster.Client.Administration;

/// <summary>How much new data a space accepts, at all its nodes together. 0 means no limit; in a change, null keeps that part.</summary>
/// <param name="WritesPerSecond">A transaction, a commit or a batch of events is one write.</param>
/// <param name="BytesPerSecond">The size of those writes in the log.</param>
public sealed record SpaceRateLimit(long? WritesPerSecond = null, long? BytesPerSecond = null)
{
    internal static SpaceRateLimit? OrNull(long? writes, long? bytes) => writes is null && bytes is null ? null : new(writes, bytes);
}
