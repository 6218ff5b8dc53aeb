using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// A forgetting erases the stream's request IDs with its events, so a late retry would bring the person back. Their hashes therefore become
/// <see cref="KeptRequests"/>, and events with those IDs are refused.
/// </summary>
internal static class ForgottenRequests
{
    /// <summary>Earlier releases kept the requests of so many events. A forgetting removes at least twice as many expired ones.</summary>
    private const int LastEvents = 1000;

    /// <summary>Call it before the stream is erased.</summary>
    public static void Remember(RuleContext context, Topic topic, string key)
    {
        var store = context.Store;
        var missingThrough = StreamRequests.MissingThrough(store, topic.Name, key);
        var unindexed = topic.Keys.Read(store, topic.Log, key, lowest: 1, missingThrough, isBackwards: true);
        List<byte[]> hashes =
        [
            .. StreamRequests.HashesIn(store, topic.Name, key),
            .. StreamRequests.HashesOf(topic.Name, context.Earlier.OmitsRequestIndex ? unindexed.Take(LastEvents) : unindexed),
        ];
        var kept = context.Open<KeptRequests>();
        kept.RemoveExpired(2 * Math.Max(LastEvents, hashes.Count));
        hashes.ForEach(hash => kept.Add(hash));
    }

    public static Rejection? Check(IStoreReader rows, Publish publish, long nowUnixMs)
    {
        foreach (var each in publish.Events)
        {
            if (StreamRequests.HashOf(publish.Topic, each.Key, each.Headers) is { } hash && KeptRequests.Contains(rows, hash, nowUnixMs))
            {
                var problem = $"a request to topic '{publish.Topic}' was applied before, and its stream was forgotten since";
                return new(RejectionReason.NotFound, $"{problem}: nothing was published");
            }
        }

        return null;
    }
}
