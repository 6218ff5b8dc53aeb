using System.Runtime.CompilerServices;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Commits.Stores;

/// <inheritdoc cref="IStreamsClient" />
internal sealed class StreamsClient(ClusterCalls calls) : IStreamsClient
{
    private readonly StreamPages _pages = new(calls);

    public IAsyncEnumerable<StreamEvent> ReadAsync(
        string topic, string key, long? fromVersion = null, bool backwards = false, ReadLevel? level = null,
        CancellationToken cancellationToken = default) =>
        new ScopedSequence<StreamEvent>(EnumerateAsync(topic, key, fromVersion, backwards, level, cancellationToken));

    private async IAsyncEnumerable<StreamEvent> EnumerateAsync(
        string topic, string key, long? fromVersion, bool backwards, ReadLevel? level,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var path = StreamPages.PathOf(topic, key) + (backwards ? "&backwards=true" : "");
        var first = await _pages.ReadAsync($"{path}&from={fromVersion}", level, cancellationToken).ConfigureAwait(false);
        await foreach (var events in _pages.FollowAsync(path, first, cancellationToken).ConfigureAwait(false))
        {
            foreach (var each in events)
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return each;
            }
        }
    }

    public IAggregateStore<T> Of<T>(string? topic = null)
        where T : class
    {
        topic ??= AggregateType<T>.Instance.Topic ?? throw new InvalidOperationException(AggregateType<T>.NoTopic);
        AggregateGuard.CheckUse<T>(calls, topic);
        calls.State.Get<AggregateWarnings>().Announce<T>();
        return new AggregateStore<T>(calls, this, topic);
    }

    public async Task<long> EraseAsync(string topic, string key, CancellationToken cancellationToken = default)
    {
        var handler = HandlerLoads.In(calls.Space);
        handler?.RefuseOwnStream(topic, key);
        handler?.Forget(topic, key);
        var request = new ApiRequest(HttpMethod.Delete, StreamPages.PathOf(topic, key));
        var response = await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false);
        return response.GetProperty("erased").GetInt64();
    }

    public async Task<ForgetResult> ForgetAsync(
        string topic, string key, IEnumerable<string>? workflowIds = null, CancellationToken cancellationToken = default)
    {
        var request = new CommitRequest { Forget = { ToForget(topic, key, workflowIds) } };
        HandlerLoads.In(calls.Space)?.RefuseOwnStream(topic, key);
        HandlerLoads.In(calls.Space)?.Forget(topic, key);
        var attempts = new Attempts(calls, Repetition.OnlyIfNotDone) { Call = CommitCall.Route };
        var response = await attempts.RunAsync(node => node.CommitAsync(request, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return ForgetResult.Of(response.Forgotten[0]);
    }

    public static StreamToForget ToForget(string topic, string key, IEnumerable<string>? workflowIds)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentException.ThrowIfNullOrEmpty(key);
        var ids = workflowIds?.Select(id => EventWire.Checked(id)) ?? [];
        return new() { Topic = EventWire.Checked(topic), Key = EventWire.Checked(key), WorkflowIds = { ids } };
    }
}
