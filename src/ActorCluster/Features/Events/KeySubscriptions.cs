using System.Runtime.CompilerServices;
using ActorCluster.Background;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Machine;

namespace ActorCluster.Events;

/// <summary>
/// Subscriptions to one key. In an indexed topic, only that key's events wake one, and it reads only those. Any other topic is read as a
/// whole, until it has an index. Thread-safe.
/// </summary>
internal sealed class KeySubscriptions(IReplica replica, TopicService topics, TimeProvider time)
{
    /// <summary>By key. The same key in another topic wakes a subscription in vain.</summary>
    private readonly Signals _signals = new();

    public void Start(BackgroundRunner runner)
    {
        runner.On<StreamsAdvanced>(Wake);
        runner.On<StateReplaced>(_ => _signals.RaiseAll());
    }

    public void Stop() => _signals.Close();

    /// <summary>As <see cref="TopicService.PagesAsync"/>. A page may have the events of other keys too.</summary>
    public async IAsyncEnumerable<List<Event>> PagesAsync(
        string topic, string key, Offset from, bool skipsRemoved, SubscriberMemory memory, List<long>? versions,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var next = from; ;)
        {
            using var news = _signals.Next(key);
            var stream = await ReadAsync(topic, key, next, memory, cancellation);
            if (stream is null || (next.Value < stream.FirstOffset && !skipsRemoved))
            {
                await using var whole = topics.PagesAsync(topic, next, skipsRemoved, cancellation, memory, takesBatch: null, versions)
                    .GetAsyncEnumerator(cancellation);
                await whole.MoveNextAsync();
                next = whole.Current[^1].Offset.Next;
                skipsRemoved = false;
                yield return whole.Current;
                continue;
            }

            List<Event> page = [.. stream.Events.Select(each => each.Event)];
            await memory.FitAsync(page, cancellation);
            var isAtEnd = stream.NextVersion is null && page.Count == stream.Events.Count;
            if (page.Count > 0)
            {
                versions?.Clear();
                versions?.AddRange(stream.Events.Select(each => each.Version));
                next = page[^1].Offset.Next;
                skipsRemoved = false;
                yield return page;
            }

            if (isAtEnd)
            {
                // Only a deletion removes events here. Those of other keys may go with it before the next read.
                next = new(Math.Max(next.Value, stream.LastOffset + 1));
                skipsRemoved = true;
                stream = null; // An event keeps the whole chunk of its file in memory.
                page.Clear();
                await news.WaitAsync(Timeout.InfiniteTimeSpan, time, cancellation);
            }
        }
    }

    public void Wake(StreamsAdvanced advanced)
    {
        foreach (var key in advanced.Keys)
        {
            if (key is null)
            {
                _signals.RaiseAll();
            }
            else
            {
                _signals.Raise(key);
            }
        }
    }

    /// <returns>Null unless the topic has events and an index, and this node can read them.</returns>
    private async Task<StreamPage?> ReadAsync(
        string topic, string key, Offset from, SubscriberMemory memory, CancellationToken cancellation)
    {
        var limits = topics.Settings;
        var query = new StreamQuery(topic, key, limits.MaxFetchEvents, memory.PageBytes(limits.MaxFetchBytes)) { FromOffset = from.Value };
        try
        {
            var answer = await replica.ReadAsync(query, Consistency.Local, cancellation);
            return answer.Result is StreamPage page && page.FirstOffset <= page.LastOffset ? page : null;
        }
        catch (ReadUnavailableException unready) when (!_signals.IsClosed && !unready.IsOfDisk)
        {
            return null;
        }
    }
}
