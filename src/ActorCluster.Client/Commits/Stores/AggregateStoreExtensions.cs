using ActorCluster.Client.Commits.Stores;

namespace ActorCluster.Client;

/// <summary>
/// The methods of an <see cref="IAggregateStore{T}"/> for a <c>Guid</c> or a typed ID (see <see cref="StreamKey"/>), and a wait
/// for a state.
/// </summary>
public static class AggregateStoreExtensions
{
    /// <inheritdoc cref="IAggregateStore{T}.LoadAsync"/>
    public static Task<LoadedStream<T?>> LoadAsync<T, TId>(
        this IAggregateStore<T> store, TId id, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.LoadAsync(KeyIn(store, id), cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.LoadAtAsync(string, long, CancellationToken)"/>
    public static Task<LoadedStream<T?>> LoadAtAsync<T, TId>(
        this IAggregateStore<T> store, TId id, long version, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.LoadAtAsync(KeyIn(store, id), version, cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.LoadAtAsync(string, DateTimeOffset, CancellationToken)"/>
    public static Task<LoadedStream<T?>> LoadAtAsync<T, TId>(
        this IAggregateStore<T> store, TId id, DateTimeOffset time, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.LoadAtAsync(KeyIn(store, id), time, cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.UpdateAsync(string, Func{T, IEnumerable{object}}, CancellationToken)"/>
    public static Task<LoadedStream<T?>> UpdateAsync<T, TId>(
        this IAggregateStore<T> store, TId id, Func<T?, IEnumerable<object>> decide, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.UpdateAsync(KeyIn(store, id), decide, cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.UpdateAsync(string, Func{T, IEnumerable{object}}, CancellationToken)"/>
    public static Task<LoadedStream<T?>> UpdateAsync<T, TId>(
        this IAggregateStore<T> store, TId id, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.UpdateAsync(KeyIn(store, id), decide, cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.UpdateAsync(string, string, Func{T, IEnumerable{object}}, CancellationToken)"/>
    public static Task<LoadedStream<T?>> UpdateAsync<T, TId>(
        this IAggregateStore<T> store, TId id, string requestId, Func<T?, IEnumerable<object>> decide,
        CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.UpdateAsync(KeyIn(store, id), requestId, decide, cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.UpdateAsync(string, string, Func{T, IEnumerable{object}}, CancellationToken)"/>
    public static Task<LoadedStream<T?>> UpdateAsync<T, TId>(
        this IAggregateStore<T> store, TId id, string requestId, Func<T?, Task<IEnumerable<object>>> decide,
        CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.UpdateAsync(KeyIn(store, id), requestId, decide, cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.WatchAsync"/>
    public static IAsyncEnumerable<LoadedStream<T?>> WatchAsync<T, TId>(
        this IAggregateStore<T> store, TId id, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.WatchAsync(KeyIn(store, id), cancellationToken);

    /// <summary>Waits until an aggregate meets a condition. It tests the state now and after each event, as a watch shows it.</summary>
    /// <param name="store">The aggregate's store.</param>
    /// <param name="id">The stream's key, a <c>Guid</c> or a typed ID.</param>
    /// <param name="condition">Gets null for a stream without events.</param>
    /// <param name="timeout">The current state is tested in any case. <see cref="Timeout.InfiniteTimeSpan"/> sets no limit.</param>
    /// <param name="cancellationToken">Ends the wait with an exception.</param>
    /// <returns>The first state that has met the condition; null if the time has passed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is negative, or longer than 49 days.</exception>
    public static async Task<LoadedStream<T?>?> WaitUntilAsync<T, TId>(
        this IAggregateStore<T> store, TId id, Func<T?, bool> condition, TimeSpan timeout, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(condition);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var time = new CancellationTokenSource(timeout, (store as AggregateStore<T>)?.Clock ?? TimeProvider.System);
        CancellationTokenRegistration? limit = null;
        try
        {
            await foreach (var stream in store.WatchAsync(id as string ?? KeyIn(store, id), end.Token).ConfigureAwait(false))
            {
                if (condition(stream.State))
                {
                    return stream;
                }

                limit ??= time.Token.Register(end.Cancel);
            }

            return null;
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            limit?.Dispose();
        }
    }

    /// <inheritdoc cref="IAggregateStore{T}.EraseAsync"/>
    public static Task<long> EraseAsync<T, TId>(this IAggregateStore<T> store, TId id, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.EraseAsync(KeyIn(store, id), cancellationToken);

    /// <inheritdoc cref="IAggregateStore{T}.ForgetAsync"/>
    public static Task<ForgetResult> ForgetAsync<T, TId>(
        this IAggregateStore<T> store, TId id, IEnumerable<string>? workflowIds = null, CancellationToken cancellationToken = default)
        where T : class
        where TId : notnull => store.ForgetAsync(KeyIn(store, id), workflowIds, cancellationToken);

    private static string KeyIn<T, TId>(IAggregateStore<T> store, TId id)
        where T : class
        where TId : notnull
    {
        var key = StreamKey.Of(id);
        (store as AggregateStore<T>)?.CheckId(id);
        return key;
    }
}
