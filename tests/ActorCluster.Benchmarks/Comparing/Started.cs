namespace ActorCluster.Benchmarks.Comparing;

/// <summary>The servers and clients of one comparison. They end in reverse order.</summary>
internal sealed class Started : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> _all = [];

    public T Add<T>(T resource)
        where T : IAsyncDisposable
    {
        _all.Push(resource);
        return resource;
    }

    public async ValueTask DisposeAsync()
    {
        while (_all.TryPop(out var resource))
        {
            await resource.DisposeAsync();
        }
    }
}
