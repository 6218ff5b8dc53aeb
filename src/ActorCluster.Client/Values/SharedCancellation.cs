namespace ActorCluster.Client.Values;

/// <summary>Cancels a request that several callers share, once all of them have given up.</summary>
internal sealed class SharedCancellation : IDisposable
{
    private readonly CancellationTokenSource _abandoned = new();
    private readonly List<CancellationTokenRegistration> _registrations;
    private int _waiting;

    public SharedCancellation(List<CancellationToken> callers)
    {
        _waiting = callers.Count;
        _registrations = callers.ConvertAll(caller => caller.UnsafeRegister(static self => ((SharedCancellation)self!).GiveUp(), this));
    }

    public CancellationToken Token => _abandoned.Token;

    public void Dispose()
    {
        _registrations.ForEach(registration => registration.Dispose());
        _abandoned.Dispose();
    }

    private void GiveUp()
    {
        if (Interlocked.Decrement(ref _waiting) == 0)
        {
            _abandoned.Cancel();
        }
    }
}
