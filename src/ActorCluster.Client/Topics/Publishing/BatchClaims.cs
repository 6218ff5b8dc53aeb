using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>The <see cref="WriteClaims"/> of a request's batches. Only a decision's batch claims its topic.</summary>
internal static class BatchClaims
{
    /// <exception cref="ActorClusterException">Another service owns a topic, or the cluster cannot tell.</exception>
    public static async ValueTask RequireAsync(ClusterCalls calls, IEnumerable<EventBatch> batches, CancellationToken cancellation) =>
        WriteClaims.ThrowIfAny(await FindRefusalAsync(calls, batches, cancellation).ConfigureAwait(false));

    /// <returns>Null if the service may write all batches.</returns>
    /// <exception cref="ActorClusterException">The cluster cannot tell.</exception>
    public static async ValueTask<string?> FindRefusalAsync(
        ClusterCalls calls, IEnumerable<EventBatch> batches, CancellationToken cancellation)
    {
        var claims = WriteClaims.Of(calls);
        foreach (var batch in batches)
        {
            if (await claims.AskAsync(calls, "topics", batch.Topic, batch.IsChecked, cancellation).ConfigureAwait(false) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }
}
