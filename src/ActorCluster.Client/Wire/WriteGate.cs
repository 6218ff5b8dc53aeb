namespace ActorCluster.Client.Wire;

/// <summary>
/// Holds back a client's writes until its host has compared its contract with the cluster's. Most clients have no such condition, and their
/// gate is always open. Thread-safe.
/// </summary>
internal sealed class WriteGate
{
    private volatile Func<CancellationToken, Task>? _require;
    private volatile TaskCompletionSource? _opened;
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    /// <summary>For background work that writes to another place, such as a database.</summary>
    public Task WhenOpened => _opened?.Task ?? Task.CompletedTask;

    /// <param name="require">Tries to meet the condition, and throws an <see cref="ActorClusterException"/> if it cannot.</param>
    public void CloseUntil(Func<CancellationToken, Task> require)
    {
        _require = require;
        _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _isClosed = true;
    }

    public void Open()
    {
        _isClosed = false;
        _opened?.TrySetResult();
    }

    public void CloseAgain() => _isClosed = _require is not null;

    /// <exception cref="ActorClusterException">The gate stays closed.</exception>
    public Task PassAsync(CancellationToken cancellation) => _isClosed ? _require!(cancellation) : Task.CompletedTask;
}
