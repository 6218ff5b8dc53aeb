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
    /// request ID of the stream is refused.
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
