using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits.Stores;

/// <inheritdoc cref="IAggregateStore{T}" />
internal sealed class AggregateStore<T>(ClusterCalls calls, StreamsClient streams, string topic) : IAggregateStore<T>
    where T : class
{
    private bool ExpectsNew { get; init; }

    public IAggregateStore<T> ExpectingNew() => new AggregateStore<T>(calls, streams, topic) { ExpectsNew = true };

    public async Task<LoadedStream<T?>> LoadAsync(string key, CancellationToken cancellationToken = default) =>
        await new AggregateLoader<T>(calls.Bound(), topic, key).LoadCurrentAsync(cancellationToken).ConfigureAwait(false);

    public async Task<LoadedStream<T?>> LoadAtAsync(string key, long version, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(version);
        var loader = new AggregateLoader<T>(calls.Bound(), topic, key) { ThroughVersion = version };
        return await loader.LoadAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<LoadedStream<T?>> LoadAtAsync(string key, DateTimeOffset time, CancellationToken cancellationToken = default) =>
        await new AggregateLoader<T>(calls.Bound(), topic, key) { ThroughTime = time }.LoadAsync(cancellationToken).ConfigureAwait(false);

    public Task<LoadedStream<T?>> UpdateAsync(
        string key, Func<T?, IEnumerable<object>> decide, CancellationToken cancellationToken = default) =>
        UpdateAsync(key, AsAsync(decide), cancellationToken);

    public Task<LoadedStream<T?>> UpdateAsync(
        string key, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellationToken = default) =>
        RunAsync(key, requestId: null, decide, cancellationToken);

    public Task<LoadedStream<T?>> UpdateAsync(
        string key, string requestId, Func<T?, IEnumerable<object>> decide, CancellationToken cancellationToken = default) =>
        UpdateAsync(key, requestId, AsAsync(decide), cancellationToken);

    public Task<LoadedStream<T?>> UpdateAsync(
        string key, string requestId, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(requestId);
        return RunAsync(key, requestId, decide, cancellationToken);
    }

    public IAsyncEnumerable<LoadedStream<T?>> WatchAsync(string key, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        var pinned = calls.Pinned();
        return new EachLoop<LoadedStream<T?>>(() => new AggregateWatch<T>(pinned.Bound(), topic, key).FollowAsync(cancellationToken));
    }

    public Task<long> EraseAsync(string key, CancellationToken cancellationToken = default) =>
        streams.EraseAsync(topic, key, cancellationToken);

    public Task<ForgetResult> ForgetAsync(
        string key, IEnumerable<string>? workflowIds = null, CancellationToken cancellationToken = default) =>
        streams.ForgetAsync(topic, key, workflowIds, cancellationToken);

    /// <inheritdoc cref="AggregateGuard.CheckId"/>
    public void CheckId(object id) => AggregateGuard.CheckId<T>(id);

    private static Func<T?, Task<IEnumerable<object>>> AsAsync(Func<T?, IEnumerable<object>> decide)
    {
        ArgumentNullException.ThrowIfNull(decide);
        return state => Task.FromResult(decide(state));
    }

    private async Task<LoadedStream<T?>> RunAsync(
        string key, string? requestId, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(decide);
        if (requestId is null)
        {
            AppendGuard.Of(calls).RefuseRepeatableUpdate(typeof(T), calls.Space);
        }

        var command = new StreamCommand<T>(calls.Pinned(), topic, key, requestId, decide, cancellation) { ExpectsNew = ExpectsNew };
        await command.RunAsync().ConfigureAwait(false);
        return command.Result;
    }
}
