namespace ActorCluster.Client;

/// <summary>A lock that this process has taken. Dispose it to release it.</summary>
public sealed class HeldLock : IAsyncDisposable
{
    private readonly KeysClient _keys;
    private readonly KeyLease _lease;
    private readonly Task _watching;

    internal HeldLock(KeysClient keys, KeyLease lease, Bytes key, long token)
    {
        (_keys, _lease, Key, Token) = (keys, lease, key, token);
        _watching = WatchKeyAsync();
    }

    /// <summary>The key that exists while the lock is held.</summary>
    public Bytes Key { get; }

    /// <summary>
    /// The fencing token: the create revision of <see cref="Key"/>. Each later holder has a greater one, so another system can refuse
    /// a holder that was paused and has lost the lock.
    /// </summary>
    public long Token { get; }

    /// <summary>Canceled when the lock may have gone to another process. Hand it to the work that needs the lock.</summary>
    public CancellationToken Lost => _lease.Lost;

    /// <summary>Writes a key only if the lock is still held at that moment.</summary>
    /// <returns>Whether it was written.</returns>
    /// <inheritdoc cref="KeysClient.PutAsync" />
    public Task<bool> PutIfHeldAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default) =>
        _keys.PutIfHeldAsync(this, key, value, cancellationToken);

    /// <summary>Releases the lock. If no node answers, it is released after its time to live.</summary>
    public async ValueTask DisposeAsync()
    {
        await _lease.DisposeAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
    }

    /// <summary>Deleting the key breaks the lock, although its lease lives on.</summary>
    private async Task WatchKeyAsync()
    {
        while (!_lease.Ended.IsCancellationRequested)
        {
            try
            {
                await _keys.WhenGoneAsync(Key, Token, _lease.Ended).ConfigureAwait(false);
                _lease.GiveUp();
            }
            catch (Exception cause) when (cause is ActorClusterException or OperationCanceledException or ObjectDisposedException)
            {
                // If the cluster stays away, the lease is lost, which ends this loop.
                await Task.Delay(TimeSpan.FromSeconds(1), _lease.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
