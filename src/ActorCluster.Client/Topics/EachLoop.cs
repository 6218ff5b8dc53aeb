namespace ActorCluster.Client.Topics;

/// <summary>Makes its source anew for each enumeration, so that two loops share no state and no name in their group.</summary>
internal sealed class EachLoop<T>(Func<IAsyncEnumerable<T>> make) : IAsyncEnumerable<T>
{
    private readonly SpaceScope.Frame? _scope = SpaceScope.Active;

    /// <summary>The source chooses its space when it is made, so that happens in the scope of the original call.</summary>
    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        using var entered = SpaceScope.Activate(_scope);
        return make().GetAsyncEnumerator(cancellationToken);
    }
}
