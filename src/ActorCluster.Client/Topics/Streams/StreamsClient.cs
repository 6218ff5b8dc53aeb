using System.Runtime.CompilerServices;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <inheritdoc cref="IStreamsClient" />
internal sealed class StreamsClient(ClusterCalls calls, TopicsClient topics) : IStreamsClient
{
    private const int MaxDecisions = 100;
    private const int LongestPauseMs = 200;

    private readonly StreamPages _pages = new(calls);

    private enum AppendOutcome
    {
        Appended,

        /// <summary>The stream has an event with one of the message IDs, from this call or from another.</summary>
        Repeated,

        /// <summary>Another writer came first.</summary>
        Overtaken,
    }

    /// <inheritdoc cref="SnapshotWarnings.Report"/>
    public Action<string, string> Warn
    {
        set => calls.SnapshotWarnings.Report = value;
    }

    public async Task<PublishedBatch> AppendAsync(
        string topic, string key, long? expectedVersion, IEnumerable<object> events, CancellationToken cancellationToken = default)
    {
        var batch = StreamEvents.BatchOf(topic, key, expectedVersion, events);
        return (await topics.PublishAllAsync([batch], cancellationToken).ConfigureAwait(false))[0];
    }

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
        return new AggregateStore<T>(calls, this, topic);
    }

    public async Task<LoadedStream<T>> LoadAsync<T>(
        string topic, string key, ReadLevel? level = null, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        var loader = new AggregateLoader<T>(calls.Bound(), topic, key) { Level = level };
        return OrNew(await loader.LoadCurrentAsync(cancellationToken).ConfigureAwait(false));
    }

    public async Task<LoadedStream<T>> LoadAtAsync<T>(string topic, string key, long version, CancellationToken cancellationToken = default)
        where T : class, new() => OrNew(await Of<T>(topic).LoadAtAsync(key, version, cancellationToken).ConfigureAwait(false));

    public async Task<LoadedStream<T>> LoadAtAsync<T>(
        string topic, string key, DateTimeOffset time, CancellationToken cancellationToken = default)
        where T : class, new() => OrNew(await Of<T>(topic).LoadAtAsync(key, time, cancellationToken).ConfigureAwait(false));

    public async Task<LoadedStream<T>> UpdateAsync<T>(
        string topic, string key, Func<T, IEnumerable<object>> decide, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(decide);
        var updating = Of<T>(topic).UpdateAsync(key, state => decide(state ?? new()), cancellationToken);
        return OrNew(await updating.ConfigureAwait(false));
    }

    public async Task<LoadedStream<T>> UpdateAsync<T>(
        string topic, string key, string requestId, Func<T, IEnumerable<object>> decide, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(decide);
        var updating = Of<T>(topic).UpdateAsync(key, requestId, state => decide(state ?? new()), cancellationToken);
        return OrNew(await updating.ConfigureAwait(false));
    }

    public async Task<long> EraseAsync(string topic, string key, CancellationToken cancellationToken = default)
    {
        HandlerLoads.In(calls.Space)?.Forget(topic, key);
        var request = new ApiRequest(HttpMethod.Delete, StreamPages.PathOf(topic, key));
        var response = await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false);
        return response.GetProperty("erased").GetInt64();
    }

    /// <summary>A client whose append cannot reach another incarnation of the space than its load.</summary>
    public StreamsClient Bound()
    {
        if (calls.IsSurelyDefault)
        {
            return this;
        }

        var bound = calls.Bound();
        return new(bound, new(bound));
    }

    public async Task<LoadedStream<T?>> DecideAsync<T>(
        string topic, string key, string? requestId, Func<T?, Task<IEnumerable<object>>> decide, CancellationToken cancellation)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(decide);
        var loader = new AggregateLoader<T>(calls, topic, key);
        for (var decisions = 1; ; decisions++)
        {
            var fold = await loader.LoadForUpdateAsync(cancellation).ConfigureAwait(false);
            var isRepeat = requestId is not null && fold.Requests.Contains(requestId);
            object[] decided = isRepeat ? [] : [.. await decide(fold.Twin).ConfigureAwait(false)];
            if (decided.Length == 0)
            {
                return new(topic, key, fold.Version, fold.State) { Origin = calls.Origin };
            }

            var batch = Written(StreamEvents.BatchOf(topic, key, fold.Version, decided), requestId);
            AggregateType<T>.Instance.RequireMethodsFor(decided);
            var state = loader.ApplyNew(fold.State, fold.Version, batch.Events);
            var version = fold.Version + decided.Length;
            switch (await TryAppendAsync(batch, key, fold.Version, decisions == MaxDecisions, cancellation).ConfigureAwait(false))
            {
                case AppendOutcome.Appended when AggregateType<T>.Instance.NeedsMetadata:
                    return await Of<T>(topic).LoadAtAsync(key, version, cancellation).ConfigureAwait(false);
                case AppendOutcome.Appended:
                    return new(topic, key, version, state) { Origin = calls.Origin };
                case AppendOutcome.Repeated:
                    return await loader.LoadAsync(cancellation).ConfigureAwait(false);
            }

            var pauseMs = Random.Shared.Next(Math.Min(LongestPauseMs, 2 * decisions * decisions));
            await Task.Delay(pauseMs, cancellation).ConfigureAwait(false);
        }
    }

    private static LoadedStream<T> OrNew<T>(LoadedStream<T?> loaded)
        where T : class, new() =>
        new(loaded.Topic, loaded.Key, loaded.Version, loaded.State ?? new()) { Origin = loaded.Origin, Source = loaded.Source };

    private EventBatch Written(EventBatch batch, string? requestId)
    {
        NewEvent[] events = [.. batch.Events.Select(each => each.With(calls.Values))];
        if (requestId is not null)
        {
            events[0] = RecentRequests.Marked(events[0], requestId);
        }

        return batch with { Events = events };
    }

    private async Task<AppendOutcome> TryAppendAsync(
        EventBatch batch, string key, long version, bool isLast, CancellationToken cancellation)
    {
        try
        {
            var published = await topics.PublishAllAsync([batch], cancellation).ConfigureAwait(false);
            return published[0].Duplicates == 0 ? AppendOutcome.Appended : AppendOutcome.Repeated;
        }
        catch (ActorClusterException conflict) when (conflict.Code == ErrorCodes.Conflict)
        {
            // A repeated request conflicts with its own first copy if the topic has forgotten the message IDs.
            var path = $"{StreamPages.PathOf(batch.Topic, key)}&from={version + 1}&max=1";
            var later = await _pages.ReadAsync(path, level: null, cancellation).ConfigureAwait(false);
            if (later.Events.FirstOrDefault()?.MessageId == batch.Events.First().MessageId)
            {
                return AppendOutcome.Repeated;
            }

            // At an unchanged version the cause is a message ID, and deciding again would not help.
            if (isLast || later.Version == version)
            {
                throw;
            }

            return AppendOutcome.Overtaken;
        }
    }
}
