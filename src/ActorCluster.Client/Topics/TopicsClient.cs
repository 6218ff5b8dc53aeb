using System.Diagnostics;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="ITopicsClient" />
internal sealed partial class TopicsClient : ITopicsClient
{
    private readonly ClusterCalls _calls;
    private readonly JoinedPublishes _publishes;

    internal TopicsClient(ClusterCalls calls)
    {
        _calls = calls;
        _publishes = new(calls, SendAsync);
    }

    /// <inheritdoc />
    public Task<long> PublishAsync(string topic, NewEvent @event, CancellationToken cancellationToken = default) =>
        PublishAsync(topic, [@event], cancellationToken);

    /// <inheritdoc />
    public async Task<long> PublishAsync(string topic, IReadOnlyCollection<NewEvent> events, CancellationToken cancellationToken = default)
    {
        foreach (var each in events)
        {
            each.RefuseKeyAsTopic(topic);
        }

        // A collection that changes between two looks would move the offsets of other callers.
        events = Written(events, EventHeaders.Of(_calls).Collect());
        EventBatch[] batches = [new(topic, events)];
        AppendGuard.Check(_calls, batches);
        HandlerLoads.In(_calls.Space)?.Forget(batches);

        // A request belongs to one trace, and to one run of a test's fault mode.
        var isAlone = events.Count == 0 || (Activity.Current is { } activity && ActivityHeaders.IsInTrace(activity))
            || _calls.Faults is { IsInRun: true };
        return isAlone
            ? (await PublishBatchAsync(batches[0], cancellationToken).ConfigureAwait(false)).LastOffset
            : await _publishes.PublishAsync(topic, events, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public Task PublishLaterAsync(string topic, NewEvent @event, TimeSpan delay, CancellationToken cancellationToken = default) =>
        PublishAllAsync([BatchOf(topic, @event) with { Delay = delay }], cancellationToken);

    /// <inheritdoc />
    public Task PublishLaterAsync(string topic, NewEvent @event, DateTimeOffset at, CancellationToken cancellationToken = default) =>
        PublishAllAsync([BatchOf(topic, @event) with { DeliverAt = at }], cancellationToken);

    /// <inheritdoc />
    public IAsyncEnumerable<Event> SubscribeAsync(string topic, long from = 1, CancellationToken cancellationToken = default) =>
        new ScopedSequence<Event>(FollowFromOffsetAsync(topic, from, cancellationToken));

    private async IAsyncEnumerable<Event> FollowFromOffsetAsync(
        string topic, long from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(from, 1);
        await foreach (var next in FollowAsync(topic, from, cancellationToken).ConfigureAwait(false))
        {
            yield return next;
        }
    }

    /// <summary>From 0: from the first event that the topic still has.</summary>
    /// <remarks>With <paramref name="takesVersions"/>, an event whose version the node tells is a <see cref="StreamEvent"/>.</remarks>
    internal IAsyncEnumerable<Event> FollowAsync(string topic, long from, CancellationToken cancellation, bool takesVersions = false)
    {
        _ = PathOf(topic); // Refuses a name that no other call could send.
        return TopicStream<Event>.FollowAsync(_calls.Pinned(), from, OpenAsync, cancellation);

        Task<TopicStream<Event>> OpenAsync(NodeCalls node, long first) => TopicStream<Event>.OpenAsync(
            node, new() { Topic = topic, FromOffset = first, TakesVersions = takesVersions }, EventOf, cancellation);

        Event EventOf(Wire.Topics.Event wire) =>
            wire.Version > 0 ? new StreamEvent(wire, wire.Version) { Values = _calls.Values } : new Event(wire) { Values = _calls.Values };
    }

    /// <inheritdoc />
    public IAsyncEnumerable<ConsumedEvent> ConsumeAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        ConsumeAsync(topic, group, new ConsumerOptions(), cancellationToken);

    /// <inheritdoc />
    public IAsyncEnumerable<ConsumedEvent> ConsumeAsync(
        string topic, string group, ConsumerOptions options, CancellationToken cancellationToken = default) =>
        new EachLoop<ConsumedEvent>(() =>
        {
            var name = options.Member ?? $"{Environment.MachineName}-{Environment.ProcessId}-{Guid.NewGuid():N}";
            var calls = new GroupCalls(_calls.Bound(), topic, group, name) { RedeliverAfter = options.RedeliverAfter };
            return new GroupMember(calls, options.RedeliverAfter, TimeProvider.System).ConsumeAsync(options.MaxEvents, cancellationToken);
        });

    private static EventBatch BatchOf(string topic, NewEvent only)
    {
        only.RefuseKeyAsTopic(topic);
        return new(topic, [only]);
    }

    private NewEvent[] Written(IEnumerable<NewEvent> events, AddedHeaders? headers) =>
        [.. events.Select(each => (headers?.AddTo(each) ?? each).With(_calls.Values))];

    private EventBatch[] Written(IEnumerable<EventBatch> batches)
    {
        var headers = EventHeaders.Of(_calls).Collect();
        EventBatch[] written = [.. batches.Select(each => each with { Events = Written(each.Events, headers) })];
        AppendGuard.Check(_calls, written);
        HandlerLoads.In(_calls.Space)?.Forget(written);
        return written;
    }

    internal static string PathOf(string topic) => $"/v1/topics/{ApiRequest.Escape("topic", topic)}";
}
