using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc cref="IStreamsClient" />
internal sealed class StreamsClient(ClusterCalls calls, TopicsClient topics) : IStreamsClient
{
    private const int MaxDecisions = 100;
    private const int LongestPauseMs = 200;

    /// <summary>Receives the aggregate's class and the cause when a snapshot cannot be stored.</summary>
    public Action<string, string>? Warn { get; set; }

    public async Task<PublishedBatch> AppendAsync(
        string topic, string key, long? expectedVersion, IEnumerable<object> events, CancellationToken cancellationToken = default)
    {
        var batch = StreamEvents.BatchOf(topic, key, expectedVersion, events);
        return (await topics.PublishAllAsync([batch], cancellationToken).ConfigureAwait(false))[0];
    }

    public async IAsyncEnumerable<StreamEvent> ReadAsync(
        string topic, string key, long? fromVersion = null, bool backwards = false, ReadLevel? level = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var path = PathOf(topic, "", key) + (backwards ? "&backwards=true" : "");
        await foreach (var page in PagesAsync(path, $"&from={fromVersion}", level, cancellationToken).ConfigureAwait(false))
        {
            foreach (var each in page.Events)
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return each;
            }
        }
    }

    public async Task<LoadedStream<T>> LoadAsync<T>(
        string topic, string key, ReadLevel? level = null, CancellationToken cancellationToken = default)
        where T : class, new() => (await FoldAsync<T>(topic, key, level, seen: null, cancellationToken).ConfigureAwait(false)).Loaded;

    public async Task<LoadedStream<T>> UpdateAsync<T>(
        string topic, string key, Func<T, IEnumerable<object>> decide, CancellationToken cancellationToken = default)
        where T : class, new()
    {
        ArgumentNullException.ThrowIfNull(decide);
        for (var decisions = 1; ; decisions++)
        {
            // The decision gets a copy, so that a change to it cannot reach the result.
            T? copy = null;
            var (loaded, folded, lastOffset) = await FoldAsync<T>(topic, key, null, page => copy = Fold(copy, page), cancellationToken)
                .ConfigureAwait(false);
            if (AggregateType<T>.Instance.SnapshotEvery is > 0 and var every && folded >= every)
            {
                await SaveAsync(loaded, lastOffset, cancellationToken).ConfigureAwait(false);
            }

            object[] decided = [.. decide(copy!)];
            if (decided.Length == 0)
            {
                return loaded;
            }

            // Applied first: an event that the aggregate cannot read or take would make its stream unreadable.
            var batch = StreamEvents.BatchOf(topic, key, loaded.Version, decided);
            AggregateType<T>.Instance.RequireMethodsFor(batch.Events);
            batch = batch with { Events = [.. batch.Events.Select(each => each.With(calls.Values))] };
            var state = batch.Events.Select(AsStored).Aggregate(loaded.State, AggregateType<T>.Instance.Apply);
            if (await TryAppendAsync(batch, key, loaded.Version, decisions == MaxDecisions, cancellationToken).ConfigureAwait(false))
            {
                return loaded with { Version = loaded.Version + decided.Length, State = state };
            }

            var pauseMs = Random.Shared.Next(Math.Min(LongestPauseMs, 2 * decisions * decisions));
            await Task.Delay(pauseMs, cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<long> EraseAsync(string topic, string key, CancellationToken cancellationToken = default)
    {
        var request = new ApiRequest(HttpMethod.Delete, PathOf(topic, "", key));
        var response = await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false);
        return response.GetProperty("erased").GetInt64();
    }

    private static string PathOf(string topic, string part, string key) =>
        $"{TopicsClient.PathOf(topic)}/stream{part}?key={Uri.EscapeDataString(EventWire.Checked(key))}";

    private Event AsStored(NewEvent each) =>
        new(new() { Type = each.Type, Data = EventWire.WireOf(each, false).Data, IsBinary = each.IsBinary }) { Values = calls.Values };

    /// <summary>A repeated request conflicts with its own first copy if the topic has forgotten the message IDs.</summary>
    private async Task<bool> TryAppendAsync(EventBatch batch, string key, long version, bool isLast, CancellationToken cancellation)
    {
        try
        {
            await topics.PublishAllAsync([batch], cancellation).ConfigureAwait(false);
            return true;
        }
        catch (ActorClusterException conflict) when (conflict.Code == ErrorCodes.Conflict)
        {
            var path = $"{PathOf(batch.Topic, "", key)}&from={version + 1}&max=1";
            var winner = (await PageAsync(path, level: null, cancellation).ConfigureAwait(false)).Events.FirstOrDefault();
            var isOwn = winner?.MessageId == batch.Events.First().MessageId;
            if (isLast && !isOwn)
            {
                throw;
            }

            return isOwn;
        }
    }

    private async Task<(LoadedStream<T> Loaded, long Folded, long LastOffset)> FoldAsync<T>(
        string topic, string key, ReadLevel? level, Action<Page>? seen, CancellationToken cancellation)
        where T : class, new()
    {
        var type = AggregateType<T>.Instance;
        var start = type.SnapshotEvery > 0 ? $"&snapshot={Uri.EscapeDataString(type.SnapshotName)}&tag={type.SnapshotTag}" : "";
        var (state, version, folded, lastOffset) = ((T?)null, 0L, 0L, 0L);
        await foreach (var page in PagesAsync(PathOf(topic, "", key), start, level, cancellation).ConfigureAwait(false))
        {
            version = state is null ? page.Version : version;
            state = Fold(state, page);
            seen?.Invoke(page);
            (folded, lastOffset) = (folded + page.Events.Length, page.Events is [.., var last] ? last.Offset : lastOffset);
        }

        return (new(topic, key, version, state!), folded, lastOffset);
    }

    private T Fold<T>(T? state, Page page)
        where T : class, new() => page.Events.Aggregate(
            state ?? (page.Snapshot is { } snapshot ? calls.Values.Read<T>(snapshot)! : new T()), AggregateType<T>.Instance.Apply);

    /// <summary>A snapshot only saves time, so a state that cannot be stored must not fail the updates of a long stream.</summary>
    private async Task SaveAsync<T>(LoadedStream<T> loaded, long offset, CancellationToken cancellation)
        where T : class, new()
    {
        var type = AggregateType<T>.Instance;
        try
        {
            var data = calls.Values.WriteReadable(loaded.State).Span.ToArray();
            var body = new { name = type.SnapshotName, tag = type.SnapshotTag, loaded.Version, offset, data };
            var json = JsonSerializer.SerializeToUtf8Bytes(body, TopicsClient.BodyOptions);
            var request = new ApiRequest(HttpMethod.Put, PathOf(loaded.Topic, "/snapshot", loaded.Key), json);
            await calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException
            or ActorClusterException { Code: ErrorCodes.Conflict or ErrorCodes.TooLarge })
        {
            Warn?.Invoke(type.SnapshotName, failure.Message);
        }
    }

    /// <summary>Later pages are linearizable, because they may come from another node. They end at the first page's version.</summary>
    private async IAsyncEnumerable<Page> PagesAsync(
        string path, string start, ReadLevel? level, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var page = await PageAsync(path + start, level, cancellation).ConfigureAwait(false);
        var end = page.Version;
        yield return page;
        while (page.Next is { } next && next <= end)
        {
            page = await PageAsync($"{path}&from={next}", level: null, cancellation).ConfigureAwait(false);
            yield return page.Events.FirstOrDefault()?.Version == next
                ? page with { Events = [.. page.Events.Where(each => each.Version <= end)] }
                : throw new ActorClusterException(ErrorCodes.Conflict, "the stream was erased while it was read");
        }
    }

    private async Task<Page> PageAsync(string path, ReadLevel? level, CancellationToken cancellation)
    {
        var json = await calls.SendAsync(new(HttpMethod.Get, path, Level: level), Repetition.Read, cancellation).ConfigureAwait(false);
        var events = json.GetProperty("events").EnumerateArray()
            .Select(each => new StreamEvent(EventWire.EventOf(each), each.GetProperty("version").GetInt64()) { Values = calls.Values });
        return new(
            json.GetProperty("version").GetInt64(),
            [.. events],
            json.TryGetProperty("nextVersion", out var next) ? next.GetInt64() : null,
            json.TryGetProperty("snapshot", out var snapshot) ? snapshot.GetProperty("data").GetBytesFromBase64() : null);
    }

    private sealed record Page(long Version, StreamEvent[] Events, long? Next, byte[]? Snapshot);
}
