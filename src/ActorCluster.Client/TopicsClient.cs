using System.Diagnostics;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>Topics, which are lists of events, and the groups that consume them.</summary>
public sealed partial class TopicsClient
{
    private readonly ClusterCalls _calls;
    private readonly PublishBatcher _batcher;

    internal TopicsClient(ClusterCalls calls) => (_calls, _batcher) = (calls, new PublishBatcher(SendBatchAsync));

    /// <summary>Publishes an event. Calls for one topic that are made at the same time share a request.</summary>
    /// <param name="topic">The topic, which begins with its first event.</param>
    /// <param name="event">The event.</param>
    /// <param name="cancellationToken">Gives up. The event may be published nevertheless.</param>
    /// <returns>The event's offset.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not be published.</exception>
    /// <exception cref="ActorClusterException">It was not published.</exception>
    public Task<long> PublishAsync(string topic, NewEvent @event, CancellationToken cancellationToken = default) =>
        PublishAsync(topic, [@event], cancellationToken);

    /// <summary>Publishes several events together: all of them, or none.</summary>
    /// <param name="topic">The topic, which begins with its first event.</param>
    /// <param name="events">The events, at least one.</param>
    /// <param name="cancellationToken">Gives up. The events may be published nevertheless.</param>
    /// <returns>The last event's offset.</returns>
    /// <exception cref="OutcomeUnknownException">They may or may not be published.</exception>
    /// <exception cref="ActorClusterException">They were not published.</exception>
    public async Task<long> PublishAsync(string topic, IReadOnlyCollection<NewEvent> events, CancellationToken cancellationToken = default)
    {
        // A collection that changes between two looks would move the offsets of other callers.
        events = events as NewEvent[] ?? events.ToArray();

        // A request belongs to one trace.
        var isAlone = events.Count == 0 || (Activity.Current is { } activity && ActivityHeaders.IsInTrace(activity));
        return isAlone
            ? (await PublishBatchAsync(new EventBatch(topic, events), cancellationToken).ConfigureAwait(false)).LastOffset
            : await _batcher.PublishAsync(topic, events, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// The events of a topic, first those that are there, then each one as it is published, until cancelled. If the node is lost, the
    /// stream goes on at the next one, without a gap and without a duplicate.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="from">The first offset. To go on later, give the offset after the last one that was done.</param>
    /// <param name="cancellationToken">Ends the stream, with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ActorClusterException">
    /// The topic is no name, the next event was removed, the cluster was restored from a backup, or no node can be reached.
    /// </exception>
    public async IAsyncEnumerable<Event> SubscribeAsync(
        string topic, long from = 1, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(from, 1);
        await foreach (var next in FollowAsync(topic, from, cancellationToken).ConfigureAwait(false))
        {
            yield return next;
        }
    }

    /// <summary>From 0: from the first event that the topic still has.</summary>
    private async IAsyncEnumerable<Event> FollowAsync(string topic, long from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (attempts, cluster) = (new Attempts(_calls, Repetition.Read), new FollowedCluster());
        while (true)
        {
            var request = new ApiRequest(HttpMethod.Get, $"{PathOf(topic)}/events?from={from}") { NeedsLeader = true };
            await using var stream = await attempts
                .RunAsync(node => TopicStream.OpenAsync(node, request, cancellationToken), cancellationToken).ConfigureAwait(false);
            cluster.Require(stream.Response);
            while (await stream.NextAsync().ConfigureAwait(false) is { } next)
            {
                cancellationToken.ThrowIfCancellationRequested();
                from = next.Offset + 1;
                yield return next;
            }

            if (stream.IsEndedByNode)
            {
                attempts.SpareOneRound();
            }

            await attempts.AfterAsync(stream.End!, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="ConsumeAsync(string, string, ConsumerOptions, CancellationToken)" />
    public IAsyncEnumerable<ConsumedEvent> ConsumeAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        ConsumeAsync(topic, group, new ConsumerOptions(), cancellationToken);

    /// <summary>
    /// The next events of a consumer group, until cancelled. Acknowledge each one when it is done. An event that was not acknowledged is
    /// handed out again, here or to another member: each event comes at least once.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The group, which begins at the first event.</param>
    /// <param name="options">How this program takes part.</param>
    /// <param name="cancellationToken">Ends it, with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ActorClusterException">A name is wrong, or no node could be reached for a while.</exception>
    public async IAsyncEnumerable<ConsumedEvent> ConsumeAsync(
        string topic, string group, ConsumerOptions options, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var member = new GroupMember(_calls, PathOf(topic, group), options);
        try
        {
            while (true)
            {
                foreach (var next in await member.FetchAsync(cancellationToken).ConfigureAwait(false))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return next;
                }
            }
        }
        finally
        {
            await member.ReleaseAsync().ConfigureAwait(false);
        }
    }

    private static string PathOf(string topic) => $"/v1/topics/{ApiRequest.Escape("topic", topic)}";
}
