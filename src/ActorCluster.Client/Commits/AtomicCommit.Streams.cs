using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Streams;
using static ActorCluster.Client.Topics.EventWire;
using P = ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client;

/// <content>One decision on one stream: its state, its condition and its events.</content>
public sealed partial class AtomicCommit
{
    private HashSet<(string Topic, string Key, string RequestId)>? _requests;

    private async Task<T?> DecideAsync<T>(
        CommitLoads loads, string topic, object id, string key, string? requestId, Func<T?, IEnumerable<object>>? decide)
        where T : class
    {
        AggregateGuard.CheckUse<T>(loads.Calls, topic);
        AggregateGuard.CheckId<T>(id);
        var earlier = EventsOfStream(topic, key);
        var isFirstDecision = decide is not null && earlier.Count == 0 && loads.Find<T>(topic, key) is null;
        if (isFirstDecision && loads.FindUnread<T>(topic, key) is { } cached)
        {
            if (await TryDecideUnreadAsync(loads, topic, key, requestId, cached, decide!).ConfigureAwait(false) is { } unread)
            {
                loads.Add(topic, key, cached, isUnread: true);
                Add((request, _) => request.StreamConditions.Add(UnreadStates.ConditionOf(topic, key, cached)));
                LoadCount++;
                return Take(loads, key, requestId, cached, unread, isUnread: true);
            }

            loads.IsRepeated = true;
        }

        var (stream, state) = await StateOfAsync<T>(loads, topic, key, earlier).ConfigureAwait(false);
        if (decide is null || IsRepeat(topic, key, requestId, stream))
        {
            await loads.RequireReadAsync(topic, key, stream).ConfigureAwait(false);
            return state;
        }

        var decided = await TryOutAsync(loads, topic, key, requestId, stream, earlier, [.. decide(state)]).ConfigureAwait(false);

        // The decision may have changed its object, so the result is a new one even without events.
        return decided is null
            ? await loads.StateAfterAsync(topic, key, stream, earlier).ConfigureAwait(false)
            : Take(loads, key, requestId, stream, decided, isUnread: false);
    }

    private bool IsRepeat(string topic, string key, string? requestId, FoldedStream stream) =>
        requestId is not null && (stream.Requests.Contains(requestId) || _requests?.Contains((topic, key, requestId)) == true);

    /// <returns>Null unless the decision has events. The next run, on the current state, shows whether any other outcome holds.</returns>
    private async Task<Decided<T>?> TryDecideUnreadAsync<T>(
        CommitLoads loads, string topic, string key, string? requestId, FoldedStream<T> cached, Func<T?, IEnumerable<object>> decide)
        where T : class
    {
        try
        {
            object[] events = IsRepeat(topic, key, requestId, cached) ? [] : [.. decide(cached.Kept!.Make())];
            return await TryOutAsync(loads, topic, key, requestId, cached, earlier: [], events).ConfigureAwait(false);
        }
        catch (Exception thrown) when (thrown is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Applies a decision's events to a new object. Returns null if there are none.</summary>
    private async Task<Decided<T>?> TryOutAsync<T>(
        CommitLoads loads, string topic, string key, string? requestId, FoldedStream<T> stream, List<NewEvent> earlier, object[] decided)
        where T : class
    {
        if (decided.Length == 0)
        {
            return null;
        }

        AggregateType<T>.Instance.RequireMethodsFor(decided);
        var batch = StreamEvents.BatchOf(topic, key, stream.Version, decided);
        NewEvent[] events = HeadersOfParts?.Invoke() is { } headers ? [.. batch.Events.Select(headers.AddTo)] : [.. batch.Events];
        RecentRequests.Mark(events, requestId);
        var after = await loads.StateAfterAsync(topic, key, stream, [.. earlier, .. events]).ConfigureAwait(false);
        return new(batch with { Events = events, IsChecked = true }, after);
    }

    private T? Take<T>(CommitLoads loads, string key, string? requestId, FoldedStream basis, Decided<T> decided, bool isUnread)
        where T : class
    {
        var topic = decided.Batch.Topic;
        AddBatch(decided.Batch);
        DecidedStreams.Add(new(loads.Calls.Space, topic, key));
        UnreadStates.NoteDecided<T>(loads.Calls, topic, key, basis, isUnread);
        if (requestId is null)
        {
            UpdatedWithoutRequestId = typeof(T);
        }
        else
        {
            (_requests ??= []).Add((topic, key, requestId));
        }

        return decided.State;
    }

    private async Task<(FoldedStream<T> Stream, T? State)> StateOfAsync<T>(
        CommitLoads loads, string topic, string key, List<NewEvent> earlier)
        where T : class
    {
        if (loads.Find<T>(topic, key) is { } known)
        {
            return (known, await loads.StateAfterAsync(topic, key, known, earlier).ConfigureAwait(false));
        }

        var (stream, state) = await loads.LoadAsync<T>(topic, key).ConfigureAwait(false);
        Add((request, _) => RequireVersion(request, topic, key, stream.Version));
        LoadCount++;
        _origins.Add(loads.Calls.Origin, "stream", key);
        _origins.AddLog(stream.LogId, key);
        return (stream, earlier.Count == 0 ? state : await loads.StateAfterAsync(topic, key, stream, earlier).ConfigureAwait(false));
    }

    /// <summary>An append at that version is the same condition, and does not count toward the limit on conditions.</summary>
    private void RequireVersion(P.CommitRequest request, string topic, string key, long version)
    {
        if (!_batches.Exists(batch => AppendsTo(batch, topic) && batch.ExpectedVersions?.GetValueOrDefault(key, -1) == version))
        {
            request.StreamConditions.Add(new P.StreamCondition { Topic = Checked(topic), Key = Checked(key), Version = version });
        }
    }

    /// <summary>A decision's events, and the state after them.</summary>
    private sealed record Decided<T>(EventBatch Batch, T? State);
}
