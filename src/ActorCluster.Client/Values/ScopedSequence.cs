namespace ActorCluster.Client.Values;

/// <summary>
/// Keeps a sequence in the <see cref="SpaceScope"/> in which it was asked for. A plain iterator makes each request in the scope of the loop
/// that reads it, which may belong to another tenant or to none.
/// </summary>
internal sealed class ScopedSequence<T>(IAsyncEnumerable<T> source) : IAsyncEnumerable<T>
{
    private readonly SpaceScope.Frame? _scope = SpaceScope.Active;

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        using var entered = Enter(_scope);
        return new Enumerator(source.GetAsyncEnumerator(cancellationToken), _scope);
    }

    private static IDisposable? Enter(SpaceScope.Frame? scope) =>
        ReferenceEquals(scope, SpaceScope.Active) ? null : SpaceScope.Activate(scope);

    private sealed class Enumerator(IAsyncEnumerator<T> items, SpaceScope.Frame? scope) : IAsyncEnumerator<T>
    {
        public T Current => items.Current;

        public ValueTask<bool> MoveNextAsync()
        {
            using var entered = Enter(scope);
            return items.MoveNextAsync();
        }

        public ValueTask DisposeAsync()
        {
            using var entered = Enter(scope);
            return items.DisposeAsync();
        }
    }
}
