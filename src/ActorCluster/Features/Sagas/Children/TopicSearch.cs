using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using OriginalTime = ActorCluster.Client.Topics.OriginalTime;

namespace ActorCluster.Sagas.Children;

/// <summary>
/// Searches a range of a topic by type and key, in short reads that do not hold up the state machine. Many sagas search the same range, so
/// each full page is read once and remembered as hashes. Safe for use by many threads at once.
/// </summary>
internal sealed class TopicSearch(IReplica replica)
{
    private const int PageEvents = 1024;
    private const int MaxReadBytes = 64 << 10;

    /// <summary>16 MiB of hashes.</summary>
    private const int MaxPages = 4096;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Topic, long First), Task<int[]>> _pages = [];

    /// <summary>The first fitting event after <paramref name="skip"/> others, with an offset before <paramref name="end"/>.</summary>
    public async Task<Event?> FindAsync(SagaSubscription wanted, long from, long end, int skip, CancellationToken token)
    {
        var hash = HashCode.Combine(wanted.Name, wanted.Key);
        for (long next; from < end; from = next)
        {
            token.ThrowIfCancellationRequested();
            next = Math.Min(end, ((from / PageEvents) + 1) * PageEvents);
            if (next - from == PageEvents && Array.BinarySearch(await HashesAsync(wanted.Topic, from), hash) < 0)
            {
                continue;
            }

            await foreach (var each in ReadAsync(wanted.Topic, from, next, token))
            {
                if ((each.Type, each.Key) == (wanted.Name, wanted.Key) && IsNews(each) && skip-- == 0)
                {
                    return each;
                }
            }
        }

        return null;
    }

    /// <summary>Sagas do not hear imported events.</summary>
    private static bool IsNews(Event each) => !each.IsErased && OriginalTime.In(each.Headers) is null;

    private Task<int[]> HashesAsync(string topic, long first)
    {
        lock (_gate)
        {
            if (_pages.TryGetValue((topic, first), out var page) && page is { IsFaulted: false, IsCanceled: false })
            {
                return page;
            }

            if (_pages.Count >= MaxPages)
            {
                _pages.Clear();
            }

            return _pages[(topic, first)] = ReadHashesAsync(topic, first);
        }
    }

    private async Task<int[]> ReadHashesAsync(string topic, long first)
    {
        List<int> hashes = [];
        await foreach (var each in ReadAsync(topic, first, first + PageEvents, CancellationToken.None))
        {
            hashes.Add(HashCode.Combine(each.Type, each.Key));
        }

        return [.. hashes.Order()];
    }

    private async IAsyncEnumerable<Event> ReadAsync(string topic, long from, long end, [EnumeratorCancellation] CancellationToken token)
    {
        while (from < end)
        {
            var query = new EventsQuery(topic, new(from), (int)(end - from), MaxReadBytes) { SkipsRemoved = true };
            var events = ((EventsResult)(await replica.ReadAsync(query, Consistency.Local, token)).Result!).Events;
            foreach (var each in events.TakeWhile(each => each.Offset.Value < end))
            {
                yield return each;
            }

            from = events is [.., var last] ? last.Offset.Value + 1 : end;
        }
    }
}
