using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="ITopicsClient" />
public sealed partial class TopicsClient : ITopicsClient
{
    private readonly ClusterCalls _calls;
    private readonly PublishBatcher _batcher;

    internal TopicsClient(ClusterCalls calls) => (_calls, _batcher) = (calls, new PublishBatcher(SendBatchAsync));

    /// <inheritdoc />
    public Task<long> PublishAsync(string topic, NewEvent @event, CancellationToken cancellationToken = default) =>
        PublishAsync(topic, [@event], cancellationToken);

    /// <inheritdoc />
    public async Task<long> PublishAsync(string topic, IReadOnlyCollection<NewEvent> events, CancellationToken cancellationToken = default)
    {
        // A collection that changes between two looks would move the offsets of other callers.
        events = Written(events);

        // A request belongs to one trace.
        var isAlone = events.Count == 0 || (Activity.Current is { } activity && ActivityHeaders.IsInTrace(activity));
        return isAlone
            ? (await PublishBatchAsync(new EventBatch(topic, events), cancellationToken).ConfigureAwait(false)).LastOffset
            : await _batcher.PublishAsync(topic, events, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc />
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
    private IAsyncEnumerable<Event> FollowAsync(string topic, long from, CancellationToken cancellationToken)
    {
        return TopicStream<Event>.FollowAsync(_calls, PathOf(topic), from, Parse, item => item.Data.Offset, cancellationToken);

        Event Parse(string type, ReadOnlySpan<byte> json)
        {
            var next = Event.Of(JsonElement.Parse(json, NodeCalls.AnyDepth));
            next.Values = _calls.Values;
            return next;
        }
    }

    /// <inheritdoc />
    public IAsyncEnumerable<ConsumedEvent> ConsumeAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        ConsumeAsync(topic, group, new ConsumerOptions(), cancellationToken);

    /// <inheritdoc />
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

    private NewEvent[] Written(IEnumerable<NewEvent> events) => [.. events.Select(each => each.With(_calls.Values))];

    private EventBatch[] Written(IEnumerable<EventBatch> batches) =>
        [.. batches.Select(each => each with { Events = Written(each.Events) })];

    private static string PathOf(string topic) => $"/v1/topics/{ApiRequest.Escape("topic", topic)}";
}
