namespace ActorCluster.Client;

/// <summary>Makes its source anew for each enumeration, so that two loops share no state and no name in their group.</summary>
internal sealed class EachLoop<T>(Func<IAsyncEnumerable<T>> make) : IAsyncEnumerable<T>
{
    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        make().GetAsyncEnumerator(cancellationToken);
}
