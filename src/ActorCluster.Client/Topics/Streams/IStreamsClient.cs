using System.ComponentModel;

namespace ActorCluster.Client;

/// <summary>
/// A stream is the events of one key in a topic that is indexed by key. Its version counts them. The first append to an empty topic
/// indexes it; groups and read models still see the whole topic in one order.
/// </summary>
/// <remarks>
/// An aggregate is a class with a method <c>Apply</c> for each class of event. The method changes the object, or returns a new one.
/// It can also take a base class or an interface of events, and a <see cref="StreamEvent"/> with the event's version, time and headers.
/// </remarks>
public interface IStreamsClient
{
    /// <summary>The aggregates of one class. A host can also inject it, after <c>AddAggregate</c>.</summary>
    /// <param name="topic">The topic; null: the one that declares the aggregate's events.</param>
    /// <exception cref="InvalidOperationException">No topic is given, and the class has mistakes or no declared events.</exception>
    IAggregateStore<T> Of<T>(string? topic = null)
        where T : class => throw new NotSupportedException($"{GetType().Name} does not implement {nameof(Of)}");

    /// <summary>Appends events to a stream: all or none. After a lost response it is retried, and takes effect once.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="expectedVersion">The version that the stream must have; 0: it must be new; null: any.</param>
    /// <param name="events">Objects, whose class names become their types, or <see cref="NewEvent"/>s.</param>
    /// <param name="cancellationToken">Gives up. The events may be appended nevertheless.</param>
    /// <exception cref="ActorClusterException">With <see cref="ErrorCodes.Conflict"/>: the stream has another version.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<PublishedBatch> AppendAsync(
        string topic, string key, long? expectedVersion, IEnumerable<object> events, CancellationToken cancellationToken = default);

    /// <summary>Reads the events that a stream has when the enumeration begins.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key. One without events has an empty stream.</param>
    /// <param name="fromVersion">The first version to read; null: the oldest, or backwards the newest.</param>
    /// <param name="backwards">Whether to read from newer to older events.</param>
    /// <param name="level">How fresh the first page must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    IAsyncEnumerable<StreamEvent> ReadAsync(
        string topic, string key, long? fromVersion = null, bool backwards = false, ReadLevel? level = null,
        CancellationToken cancellationToken = default);

    /// <summary>Folds a stream into an aggregate. An empty stream gives a new object.</summary>
    /// <exception cref="InvalidOperationException">The aggregate has no <c>Apply</c> for the type of an event.</exception>
    /// <exception cref="System.Text.Json.JsonException">An event does not fit its class, as after a member was renamed.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<LoadedStream<T>> LoadAsync<T>(string topic, string key, ReadLevel? level = null, CancellationToken cancellationToken = default)
        where T : class, new();

    /// <summary>Folds a stream's events up to and including a version. Version 0 gives a new object.</summary>
    /// <exception cref="ActorClusterException">With <see cref="ErrorCodes.NotFound"/>: the stream has a lower version.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<LoadedStream<T>> LoadAtAsync<T>(string topic, string key, long version, CancellationToken cancellationToken = default)
        where T : class, new() => throw new NotSupportedException($"{GetType().Name} cannot load at a version");

    /// <summary>Folds a stream's events up to and including a time, by their <see cref="Event.OriginalAt"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<LoadedStream<T>> LoadAtAsync<T>(string topic, string key, DateTimeOffset time, CancellationToken cancellationToken = default)
        where T : class, new() => throw new NotSupportedException($"{GetType().Name} cannot load at a time");

    /// <summary>
    /// Loads an aggregate, and appends the events that <paramref name="decide"/> returns. If another writer came first, it loads and
    /// decides again, up to 100 times. An exception of <paramref name="decide"/> ends the call, and nothing is appended.
    /// </summary>
    /// <returns>The aggregate as it is stored: with the new events, or at its current version if their message IDs were known.</returns>
    /// <exception cref="ActorClusterException">
    /// With <see cref="ErrorCodes.Conflict"/>: other writers came first every time, or a message ID was used for another event.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<LoadedStream<T>> UpdateAsync<T>(
        string topic, string key, Func<T, IEnumerable<object>> decide, CancellationToken cancellationToken = default)
        where T : class, new();

    /// <summary>
    /// Updates an aggregate once for each request. If the stream has the events of this request, <paramref name="decide"/> does not run,
    /// and the call returns the current aggregate. A stream remembers the last 1,000 requests that appended events, however old.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="requestId">The same for each repeat of a request, such as an idempotency key. Other streams can use it too.</param>
    /// <param name="decide">Returns the events to append. It runs again if another writer came first.</param>
    /// <param name="cancellationToken">Gives up. The events may be appended nevertheless.</param>
    /// <exception cref="ActorClusterException">With <see cref="ErrorCodes.Conflict"/>: other writers came first every time.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<LoadedStream<T>> UpdateAsync<T>(
        string topic, string key, string requestId, Func<T, IEnumerable<object>> decide, CancellationToken cancellationToken = default)
        where T : class, new() => throw new NotSupportedException($"{GetType().Name} cannot recognize repeated requests");

    /// <summary>
    /// Erases a key's events, with its snapshots, delayed events and dead letters. No reader gets them afterwards, and each node then
    /// removes them from its files. The erasure counts as a version, so a writer that loaded the stream before gets a conflict.
    /// </summary>
    /// <returns>How many events were erased.</returns>
    /// <remarks>It purges no workflow. A handler removes the stream of its own event with its commit's <c>Forget</c>.</remarks>
    Task<long> EraseAsync(string topic, string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// In one commit, erases a stream and purges the workflow instances that are linked to its events, with their children. Each node then
    /// removes both from its files, and a restore from the archive repeats it. Other streams stay. For 7 days, an update that repeats a
    /// request ID of the stream's last 1,000 events is refused.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key. One without events is no error.</param>
    /// <param name="workflowIds">Further instances to purge, such as those that a client has started directly; null for none.</param>
    /// <param name="cancellationToken">Gives up. The stream may be forgotten nevertheless.</param>
    /// <exception cref="ActorClusterException">
    /// With <see cref="ErrorCodes.Conflict"/>: an instance runs, or has a problem or an open activity. The message names it.
    /// </exception>
    /// <exception cref="InvalidOperationException">It is the stream of the calling handler's event: use the handler's commit.</exception>
    Task<ForgetResult> ForgetAsync(
        string topic, string key, IEnumerable<string>? workflowIds = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ForgetAsync)}");
}
