using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>Checks that a topic still continues a projection's position.</summary>
internal static class ProjectionSource
{
    /// <exception cref="ActorClusterException">The next event is removed, or the topic has other events than the applied ones.</exception>
    public static async Task RequireAsync(ITopicsClient topics, string topic, ProjectionRow row, CancellationToken cancellation)
    {
        var summary = await topics.GetAsync(topic, cancellation).ConfigureAwait(false);
        var (first, last) = (summary?.FirstOffset ?? 1, summary?.LastOffset ?? 0);
        if (row.Position + 1 < first)
        {
            throw new ActorClusterException(
                ErrorCodes.Compacted,
                $"retention has removed offsets {row.Position + 1} to {first - 1} of topic '{topic}', which the projection needs: "
                + $"rebuild it from offset {first} to continue without them");
        }

        if (row.Position > last || (row.Position >= first && await DiffersAsync(topics, topic, row, cancellation).ConfigureAwait(false)))
        {
            throw new ActorClusterException(
                ErrorCodes.Conflict,
                $"topic '{topic}' does not continue from offset {row.Position}: "
                + "if it or its space was deleted or restored, rebuild the projection");
        }
    }

    /// <summary>The first event at or after an offset, which differs from that offset after an erasure; null at the topic's end.</summary>
    public static async Task<Event?> FindAsync(ITopicsClient topics, string topic, long from, CancellationToken cancellation) =>
        await topics.ReadAsync(topic, TopicStart.Offset(from), cancellationToken: cancellation)
            .FirstOrDefaultAsync(cancellation).ConfigureAwait(false);

    /// <summary>Detects a restored topic that has already grown beyond the position.</summary>
    private static async Task<bool> DiffersAsync(ITopicsClient topics, string topic, ProjectionRow row, CancellationToken cancellation) =>
        row.PublishedAtUnixMs is { } applied
        && await FindAsync(topics, topic, row.Position, cancellation).ConfigureAwait(false) is { } found
        && found.Offset == row.Position
        && found.At.ToUnixTimeMilliseconds() != applied;
}
