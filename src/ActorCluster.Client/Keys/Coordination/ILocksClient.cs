namespace ActorCluster.Client;

/// <summary>Locks across processes, granted in the order of asking. They exclude etcd's locks and elections of the same name.</summary>
public interface ILocksClient
{
    /// <summary>Waits until the lock is free and takes it. A lock is not reentrant.</summary>
    /// <param name="name">The lock. It uses the keys that begin with this name and a slash.</param>
    /// <param name="timeToLive">How long the lock outlasts this process; null: 10 seconds.</param>
    /// <param name="value">What observers of the election of this name see of the holder.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ActorClusterException">No node could answer for the time to live.</exception>
    Task<IHeldLock> AcquireAsync(
        Bytes name, TimeSpan? timeToLive = null, Bytes value = default, CancellationToken cancellationToken = default);
}

/// <summary>A lock that this process has taken. Dispose it to release it.</summary>
public interface IHeldLock : IAsyncDisposable
{
    /// <summary>The key that exists while the lock is held.</summary>
    Bytes Key { get; }

    /// <summary>
    /// The fencing token: the create revision of <see cref="Key"/>. Each later holder has a greater one, so another system can refuse
    /// a holder that was paused and has lost the lock.
    /// </summary>
    long Token { get; }

    /// <summary>Canceled when the lock may have gone to another process. Hand it to the work that needs the lock.</summary>
    CancellationToken Lost { get; }

    /// <summary>Writes a key only if the lock is still held at that moment.</summary>
    /// <returns>Whether it was written.</returns>
    /// <inheritdoc cref="IKeysClient.PutAsync" />
    Task<bool> PutIfHeldAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default);
}
