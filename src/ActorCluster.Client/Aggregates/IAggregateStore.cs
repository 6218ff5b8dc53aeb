namespace ActorCluster.Client;

/// <summary>
/// Loads and changes the aggregates of one class. Each key of the topic has a stream. The state of a stream without events is null.
/// <c>AddAggregate</c> registers it, and <see cref="IStreamsClient.Of{T}"/> returns it.
/// </summary>
/// <typeparam name="T">
/// A class or record. The first event goes to a static <c>Create</c> or a constructor that takes it, and the others to <c>Apply</c>
/// methods. With a parameterless constructor, which may be private, the first event can go to an <c>Apply</c> too.
/// </typeparam>
public interface IAggregateStore<T>
    where T : class
{
    /// <summary>Folds a key's events.</summary>
    /// <exception cref="InvalidOperationException">The type of an event is unknown.</exception>
    /// <exception cref="System.Text.Json.JsonException">An event does not fit its class.</exception>
    Task<LoadedStream<T?>> LoadAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Folds a key's events up to and including a version.</summary>
    /// <exception cref="ActorClusterException">With <see cref="ErrorCodes.NotFound"/>: the stream has a lower version.</exception>
    Task<LoadedStream<T?>> LoadAtAsync(string key, long version, CancellationToken cancellationToken = default);

    /// <summary>Folds a key's events up to and including a time, by their <see cref="Event.OriginalAt"/>.</summary>
    Task<LoadedStream<T?>> LoadAtAsync(string key, DateTimeOffset time, CancellationToken cancellationToken = default);

    /// <summary>
    /// Loads an aggregate, and appends the events that <paramref name="decide"/> returns. If another writer came first, it loads and
    /// decides again, up to 100 times. An exception of <paramref name="decide"/> ends the call, and nothing is appended.
    /// A client's concurrent updates of one stream decide in turn, and share an append.
    /// </summary>
    /// <returns>The aggregate with the new events.</returns>
    /// <exception cref="ActorClusterException">With <see cref="ErrorCodes.Conflict"/>: other writers came first every time.</exception>
    Task<LoadedStream<T?>> UpdateAsync(string key, Func<T?, IEnumerable<object>> decide, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="UpdateAsync(string, Func{T, IEnumerable{object}}, CancellationToken)"/>
    Task<LoadedStream<T?>> UpdateAsync(
        string key, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellationToken = default);

    /// <summary>
    /// Updates an aggregate once for each <paramref name="requestId"/>. A repeat is not decided again, and returns the current aggregate.
    /// An ID counts as long as the events that it has appended, and for seven days after their forgetting.
    /// </summary>
    /// <exception cref="ActorClusterException">With <see cref="ErrorCodes.Conflict"/>: other writers came first every time.</exception>
    Task<LoadedStream<T?>> UpdateAsync(
        string key, string requestId, Func<T?, IEnumerable<object>> decide, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="UpdateAsync(string, string, Func{T, IEnumerable{object}}, CancellationToken)"/>
    Task<LoadedStream<T?>> UpdateAsync(
        string key, string requestId, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellationToken = default);

    /// <summary>
    /// The same store, for updates that usually begin a stream. Their decision first gets null without a read, and runs again on the
    /// current state if the stream has events. That only saves time: results and refusals are the same.
    /// </summary>
    IAggregateStore<T> ExpectingNew() => this;

    /// <summary>
    /// Gives the aggregate as it is now, and then after each further event, until the loop ends. It continues at another node after a lost
    /// connection, and misses no event. An erasure shows with the next event.
    /// </summary>
    /// <seealso cref="AggregateStoreExtensions.WaitUntilAsync"/>
    IAsyncEnumerable<LoadedStream<T?>> WatchAsync(string key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(WatchAsync)}");

    /// <inheritdoc cref="IStreamsClient.EraseAsync"/>
    Task<long> EraseAsync(string key, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="IStreamsClient.ForgetAsync"/>
    Task<ForgetResult> ForgetAsync(string key, IEnumerable<string>? workflowIds = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ForgetAsync)}");
}
