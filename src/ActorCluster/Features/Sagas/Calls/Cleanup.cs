namespace ActorCluster.Sagas.Calls;

/// <summary>Frees a resource once, at disposal or cancellation: a canceled call that runs on must not free that of another call.</summary>
internal sealed class Cleanup(Action free, CancellationToken cancellation) : IDisposable
{
    private readonly Action _free = free;
    private readonly CancellationTokenRegistration _atCancellation = cancellation.Register(free);

    public void Dispose()
    {
        if (_atCancellation.Unregister())
        {
            _free();
        }
    }
}
