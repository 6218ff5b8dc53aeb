namespace ActorCluster.Client.Wire;

/// <summary>The cluster in which a subscription began. A restored cluster uses the same offsets again for other events.</summary>
internal sealed class FollowedCluster
{
    /// <summary>The header of a stream of events that names its cluster.</summary>
    public const string Header = "actorcluster-cluster-id";

    private string? _id;

    /// <exception cref="ActorClusterException">The stream comes from another cluster than the earlier ones.</exception>
    public void Require(HttpResponseMessage stream)
    {
        if (stream.Headers.TryGetValues(Header, out var ids) && ids.First() is var id && (_id ??= id) != id)
        {
            throw new ActorClusterException(
                ErrorCodes.Compacted,
                "the subscription has reached another cluster, perhaps one restored from a backup, where its offsets mean other events");
        }
    }
}
