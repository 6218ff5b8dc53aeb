using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits.Stores;

/// <inheritdoc cref="IAggregateStore{T}" />
internal sealed class AggregateStore<T>(ClusterCalls calls, StreamsClient streams, string topic) : IAggregateStore<T>
    where T : class
{
    public TimeProvider Clock => calls.Clock;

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

    /// <summary>A commit with one update. Unlike a function, the caller gets the state only when its events are stored.</summary>
    private async Task<LoadedStream<T?>> RunAsync(
        string key, string? requestId, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(decide);
        var startedAt = UpdateStamp.Now();
        var update = new Update<T>(topic, key, decide) { ExpectsNew = ExpectsNew, ShowsState = false };
        if (requestId is null)
        {
            AppendGuard.Of(calls).RefuseRepeatableUpdate(typeof(T), calls.Space);
        }
        else
        {
            update = update.Once(requestId);
        }

        using var runner = new RequestRunner<(OpenStream<T> Stream, T? State)>(
            calls.Pinned(), commit => commit.Transaction!.RunInOrderAsync(transaction => transaction.RunAsync(update)), cancellation)
        {
            OfStore = typeof(T),
        };
        await runner.RunAsync().ConfigureAwait(false);
        var (stream, state) = runner.Result;
        if (runner.IsRepeat)
        {
            return await new AggregateLoader<T>(stream.Calls, topic, key).LoadAsync(cancellation).ConfigureAwait(false);
        }

        var result = new LoadedStream<T?>(topic, key, stream.Version, state);
        if (stream.IsChanged && AggregateType<T>.Instance.NeedsMetadata)
        {
            var stored = new AggregateLoader<T>(stream.Calls, topic, key) { ThroughVersion = stream.Version };
            result = await stored.LoadAsync(cancellation).ConfigureAwait(false);
        }

        return stream.IsChanged ? result with { Update = new(new(startedAt)) } : result;
    }
}
