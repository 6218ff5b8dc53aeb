using System.Runtime.CompilerServices;

namespace ActorCluster.Client;

/// <summary>Topics, which are lists of events, and the groups that consume them.</summary>
public interface ITopicsClient
{
    /// <summary>Publishes an event. Calls for one topic that are made at the same time share a request.</summary>
    /// <param name="topic">The topic, which begins with its first event.</param>
    /// <param name="event">The event.</param>
    /// <param name="cancellationToken">Gives up. The event may be published nevertheless.</param>
    /// <returns>The event's offset.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not be published.</exception>
    /// <exception cref="ActorClusterException">It was not published.</exception>
    Task<long> PublishAsync(string topic, NewEvent @event, CancellationToken cancellationToken = default);

    /// <summary>Publishes several events together: all of them, or none.</summary>
    /// <param name="topic">The topic, which begins with its first event.</param>
    /// <param name="events">The events, at least one.</param>
    /// <param name="cancellationToken">Gives up. The events may be published nevertheless.</param>
    /// <returns>The last event's offset.</returns>
    /// <exception cref="OutcomeUnknownException">They may or may not be published.</exception>
    /// <exception cref="ActorClusterException">They were not published.</exception>
    Task<long> PublishAsync(string topic, IReadOnlyCollection<NewEvent> events, CancellationToken cancellationToken = default);

    /// <summary>Stores an event now, and appends it to the topic after a delay. Until then it holds up no other event.</summary>
    /// <exception cref="OutcomeUnknownException">It may or may not be stored.</exception>
    /// <exception cref="ActorClusterException">It was not stored.</exception>
    Task PublishLaterAsync(string topic, NewEvent @event, TimeSpan delay, CancellationToken cancellationToken = default);

    /// <summary>Stores an event now, and appends it to the topic at a time; at once if that has passed.</summary>
    /// <exception cref="OutcomeUnknownException">It may or may not be stored.</exception>
    /// <exception cref="ActorClusterException">It was not stored.</exception>
    Task PublishLaterAsync(string topic, NewEvent @event, DateTimeOffset at, CancellationToken cancellationToken = default);

    /// <summary>
    /// The events of a topic, first those that are there, then each one as it is published, until cancelled. If the node is lost, the
    /// stream goes on at the next one, without a gap and without a duplicate.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="from">The first offset. To go on later, give the offset after the last one that was done.</param>
    /// <param name="cancellationToken">Ends the stream, with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ActorClusterException">
    /// The topic name is invalid, the next event was removed, the cluster was restored from a backup, or no node can be reached.
    /// </exception>
    IAsyncEnumerable<Event> SubscribeAsync(string topic, long from = 1, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="ConsumeAsync(string, string, ConsumerOptions, CancellationToken)" />
    IAsyncEnumerable<ConsumedEvent> ConsumeAsync(string topic, string group, CancellationToken cancellationToken = default);

    /// <summary>
    /// The next events of a consumer group, until cancelled. Acknowledge each one when it is done. An event that was not acknowledged is
    /// handed out again, here or to another member: each event comes at least once.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The group, which begins at the first event.</param>
    /// <param name="options">How this program takes part.</param>
    /// <param name="cancellationToken">Ends it, with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ActorClusterException">A name is wrong, or no node could be reached for a while.</exception>
    IAsyncEnumerable<ConsumedEvent> ConsumeAsync(
        string topic, string group, ConsumerOptions options, CancellationToken cancellationToken = default);

    /// <summary>Publishes to one topic or several: all events, or none.</summary>
    /// <returns>One result for each batch.</returns>
    Task<IReadOnlyList<PublishedBatch>> PublishAllAsync(IReadOnlyList<EventBatch> batches, CancellationToken cancellationToken = default);

    /// <summary>Writes a key and publishes, both only if the key has a version (0: it must not exist).</summary>
    /// <returns>False if the key has another version; then nothing has changed.</returns>
    Task<bool> PutAndPublishAsync(
        Bytes key, Bytes value, long version, IReadOnlyList<EventBatch> batches, CancellationToken cancellationToken = default);

    /// <summary>As <see cref="SubscribeAsync"/>, from any start. The start is fixed when the enumeration begins.</summary>
    IAsyncEnumerable<Event> SubscribeFromAsync(string topic, TopicStart from, CancellationToken cancellationToken = default);

    /// <summary>
    /// Joins a consumer group, and gives the events of this member's keys until cancelled. Members work at the same time, and each event is
    /// settled on its own. A key's next event comes once the one before it is acknowledged.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The group; a new one begins at the first event.</param>
    /// <param name="member">A name that no other running member has; null: a random one. A restart under it keeps the keys.</param>
    /// <param name="cancellationToken">Leaves the group.</param>
    IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, string? member = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Joins a consumer group as a member that holds at most <paramref name="maxEvents"/> events, not 100. Give 1 for long jobs: then no
    /// event without a key waits at a busy member while another one is idle.
    /// </summary>
    [OverloadResolutionPriority(-1)]
    IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, int maxEvents, string? member = null, CancellationToken cancellationToken = default);

    /// <summary>Creates a topic, or replaces its settings. What they do not keep is removed at once.</summary>
    /// <remarks>A null setting is reset to its default, with a warning in the log. <see cref="UpdateAsync"/> keeps it.</remarks>
    Task ConfigureAsync(string topic, TopicSettings settings, CancellationToken cancellationToken = default);

    /// <summary>Changes the settings that are not null, and keeps the others. A missing topic is created.</summary>
    Task UpdateAsync(string topic, TopicSettings settings, CancellationToken cancellationToken = default);

    /// <summary>All topics, ordered by name.</summary>
    Task<IReadOnlyList<TopicSummary>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Describes a topic; null if it does not exist.</summary>
    Task<TopicSummary?> GetAsync(string topic, CancellationToken cancellationToken = default);

    /// <summary>Describes a consumer group; null if it does not exist.</summary>
    Task<GroupSummary?> GetGroupAsync(string topic, string group, CancellationToken cancellationToken = default);

    /// <summary>Reads the events that a topic has when the enumeration begins, page by page, and then ends.</summary>
    /// <param name="topic">The topic. One that does not exist has no events.</param>
    /// <param name="from">Where to begin.</param>
    /// <param name="key">Only events with this key; null: all. Without an index, the node scans the topic for them.</param>
    /// <param name="type">Only events of this type; null: all.</param>
    /// <param name="level">How fresh the first page must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">Retention has removed the next event, or no node can answer.</exception>
    IAsyncEnumerable<Event> ReadAsync(
        string topic, TopicStart from = default, string? key = null, string? type = null, ReadLevel? level = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Searches the events that a topic has when the enumeration begins, or follows new ones. The node filters them. Each page has the
    /// matches of one bounded step, the progress, and a cursor for continuing later.
    /// </summary>
    /// <exception cref="ActorClusterException">The topic does not exist, the criteria are invalid, or no node can answer.</exception>
    IAsyncEnumerable<EventSearchPage> SearchAsync(string topic, EventSearch search, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(SearchAsync)}");

    /// <summary>
    /// Writes the events that a topic has now, a line of JSON each, for <see cref="ImportAsync"/>. Each line has the event's original time,
    /// its version in its stream, and the groups that have yet to handle it.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="destination">Gets UTF-8, and stays open.</param>
    /// <param name="progress">Is told how many events are written so far.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>How many events the export has.</returns>
    /// <exception cref="ActorClusterException">The topic is missing, retention has overtaken the export, or no node can answer.</exception>
    Task<long> ExportAsync(
        string topic, Stream destination, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ExportAsync)}");

    /// <summary>
    /// Exports a topic to a new file. Until it is complete, the file's name ends in <c>.partial</c>, and a later call continues it.
    /// </summary>
    /// <returns>How many events the export has.</returns>
    /// <exception cref="IOException">The file exists already, or cannot be written.</exception>
    /// <exception cref="ActorClusterException">The topic is missing, retention has overtaken the export, or no node can answer.</exception>
    Task<long> ExportAsync(string topic, string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ExportAsync)}");

    /// <summary>
    /// Appends the events of an export as history. Tables and projections read them, but a group gets only those that name it as pending.
    /// After any failure, call it again with the same input: it continues, and stores no event twice.
    /// </summary>
    /// <param name="topic">The topic, which is created if it is missing.</param>
    /// <param name="source">A line of JSON for each event, in UTF-8 or with a byte order mark. It stays open.</param>
    /// <param name="progress">Is told how many events of the input are done so far.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>How many events this call has stored, and warnings about readers that need your attention.</returns>
    /// <exception cref="StreamsLeftOutException">Some streams already have other events. All the others are imported.</exception>
    /// <exception cref="ActorClusterException">It has stopped. If a line is the cause, the message has its number.</exception>
    Task<TopicImportResult> ImportAsync(
        string topic, Stream source, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ImportAsync)}");

    /// <summary>Deletes a topic with its events and groups. If it is published to again, its offsets go on.</summary>
    Task DeleteAsync(string topic, CancellationToken cancellationToken = default);

    /// <summary>Aborts one of a topic's <see cref="TopicSummary.OpenTransactions"/> in all its topics, and fences its producer.</summary>
    /// <exception cref="ActorClusterException">The ID has no open transaction in this topic.</exception>
    Task AbortTransactionAsync(string topic, string transactionalId, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(AbortTransactionAsync)}");

    /// <summary>Changes the settings that are not null, and keeps the others. A missing group begins at <paramref name="from"/>.</summary>
    Task UpdateGroupAsync(
        string topic, string group, GroupSettings settings, TopicStart from = default, CancellationToken cancellationToken = default);

    /// <summary>Creates a group at <paramref name="from"/>, or replaces its settings and leaves it where it is.</summary>
    /// <remarks>A null setting is reset to its default, with a warning in the log. <see cref="UpdateGroupAsync"/> keeps it.</remarks>
    Task ConfigureGroupAsync(
        string topic, string group, GroupSettings settings, TopicStart from = default, CancellationToken cancellationToken = default);

    /// <summary>The groups of a topic with their lag and members, ordered by name.</summary>
    Task<IReadOnlyList<GroupSummary>> ListGroupsAsync(string topic, CancellationToken cancellationToken = default);

    /// <summary>Moves a group, forwards or back. Its members cannot settle what they hold any more.</summary>
    Task SeekAsync(string topic, string group, TopicStart to, CancellationToken cancellationToken = default);

    /// <summary>Stops a group's deliveries until it is resumed. Its members can still settle the events that they hold.</summary>
    Task PauseGroupAsync(string topic, string group, CancellationToken cancellationToken = default);

    /// <summary>Resumes a group's deliveries.</summary>
    Task ResumeGroupAsync(string topic, string group, CancellationToken cancellationToken = default);

    /// <summary>Resets a group's count of <see cref="GroupSummary.Missed"/> events, which ends the cluster's warning about them.</summary>
    Task DismissMissedAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(DismissMissedAsync)}");

    /// <summary>Hands dead letters to their group again, or discards them. Without offsets it means all.</summary>
    /// <returns>How many. A dead letter whose event and copy are both removed is forgotten, and not counted.</returns>
    Task<int> RedriveAsync(
        string topic, string group, IReadOnlyList<long>? offsets = null, bool discard = false,
        CancellationToken cancellationToken = default);

    /// <summary>Deletes a group. Its dead-letter topic stays.</summary>
    Task DeleteGroupAsync(string topic, string group, CancellationToken cancellationToken = default);
}
