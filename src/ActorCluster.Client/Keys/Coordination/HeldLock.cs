using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <inheritdoc cref="IHeldLock" />
internal sealed class HeldLock : IHeldLock
{
    private readonly KeysClient _keys;
    private readonly KeyLease _lease;
    private readonly Task _watching;

    internal HeldLock(KeysClient keys, KeyLease lease, Bytes key, long token)
    {
        (_keys, _lease, Key, Token) = (keys, lease, key, token);
        _watching = WatchKeyAsync();
    }

    /// <inheritdoc />
    public Bytes Key { get; }

    /// <inheritdoc />
    public long Token { get; }

    /// <inheritdoc />
    public CancellationToken Lost => _lease.Lost;

    internal Attached<SpaceBinding> Origin => _lease.Origin;

    /// <inheritdoc />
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
