using ActorCluster.Client.Topics;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates;

/// <summary>
/// Indexes the topic of a wait or a watch if a plain publish has written its first event. Otherwise their outcome would depend on whether
/// they had begun before that event.
/// </summary>
internal static class AwaitedTopics
{
    /// <summary>Runs a read of one of the topic's streams, and again if the cluster has refused it.</summary>
    public static async Task<T> ReadAsync<T>(ClusterCalls calls, string topic, Func<Task<T>> read, CancellationToken cancellation)
    {
        try
        {
            return await read().ConfigureAwait(false);
        }
        catch (ActorClusterException refused) when (refused.Code == ErrorCodes.Invalid)
        {
            await IndexAsync(new(calls), topic, refused, cancellation).ConfigureAwait(false);
            return await read().ConfigureAwait(false);
        }
    }

    private static async Task IndexAsync(TopicsClient topics, string topic, ActorClusterException refused, CancellationToken cancellation)
    {
        try
        {
            if (await topics.GetAsync(topic, cancellation).ConfigureAwait(false) is { Options.IndexByKey: not true })
            {
                await topics.UpdateAsync(topic, new() { IndexByKey = true }, cancellation).ConfigureAwait(false);
            }
        }
        catch (ActorClusterException cause) when (cause.Code is ErrorCodes.Invalid or ErrorCodes.Conflict or ErrorCodes.PermissionDenied)
        {
            throw new ActorClusterException(refused.Code, $"{refused.Message}. This client could not add an index: {cause.Message}");
        }
    }
}
