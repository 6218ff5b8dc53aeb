using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Finds a topic's streams by its events, so it also finds those that have no row anywhere.</summary>
internal sealed class StreamKeys(ClusterCalls calls, string topic)
{
    public const int KeysPerPlace = 20;

    private const int MaxEventsPerPlace = 500;

    /// <summary>
    /// Each stream once, in pages, up to the topic's present end. A stream counts at its first event, so no key is remembered. The topic
    /// must be indexed by key.
    /// </summary>
    /// <returns>The keys, and the offset up to which the topic was read.</returns>
    public async IAsyncEnumerable<(List<string> Keys, long Offset)> ListAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        long? end = null;
        for (long next = 0; end is null || next <= end;)
        {
            var page = await calls.GetAsync($"{TopicsClient.PathOf(topic)}/export?from={next}", cancellation).ConfigureAwait(false);
            end = Math.Min(end ?? long.MaxValue, page.GetProperty("lastOffset").GetInt64());
            next = page.GetProperty("nextOffset").GetInt64();
            var keys = page.GetProperty("events").EnumerateArray().Where(BeginsStream).Select(each => each.Text("key")!);
            yield return ([.. keys.Distinct()], Math.Min(next - 1, end.Value));
        }
    }

    /// <summary>Divides some offsets into equal places, and gives the streams of the events at a random point of one of them.</summary>
    public async Task<List<string>> DrawAsync(long first, long last, int place, int places, CancellationToken cancellation)
    {
        var from = first + (long)((last - first + 1) * (place + Random.Shared.NextDouble()) / places);
        HashSet<string> keys = [];
        var count = 0;
        var events = new TopicsClient(calls).ReadAsync(topic, TopicStart.Offset(from), cancellationToken: cancellation);
        await foreach (var each in events.ConfigureAwait(false))
        {
            if (each.Key.Length > 0)
            {
                keys.Add(each.Key);
            }

            if (keys.Count == KeysPerPlace || ++count == MaxEventsPerPlace)
            {
                break;
            }
        }

        return [.. keys];
    }

    private static bool BeginsStream(JsonElement line) =>
        line.Optional("version")?.GetInt64() == 1 || line.Optional("afterErasure")?.ValueKind == JsonValueKind.True;
}
