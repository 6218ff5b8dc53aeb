using System.Security.Cryptography;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// A client recognizes a repeated request by a header of the stream's events, which a forgetting erases. So the state keeps hashes of
/// those requests for a week, and refuses their events. Later forgettings remove the hashes that have expired.
/// </summary>
internal static class ForgottenRequests
{
    public const long KeptMs = 7 * 86_400_000L;

    private const string Header = "actorcluster-request";
    private const int HashBytes = 16;
    private const int MaxEventsRead = 1000;

    /// <summary>The hash of a topic, a key and a request's ID → the time until which the request is refused.</summary>
    private static readonly Table Hashes = new(236);

    /// <summary>That time, and the hash.</summary>
    private static readonly Table Expiries = new(237);

    /// <summary>Call it before the stream is erased.</summary>
    public static void Remember(RuleContext context, Topic topic, string key)
    {
        var store = context.Store;
        var expiries = new TimerQueue(store, Expiries);
        foreach (var expired in expiries.Due(context.NowUnixMs, 2 * MaxEventsRead))
        {
            expiries.Remove(expired.DueUnixMs, expired.Id);
            store.Delete(Hashes, expired.Id);
        }

        var events = topic.Keys.Read(store, topic.Log, key, lowest: 1, topic.Keys.VersionOf(key), isBackwards: true).Take(MaxEventsRead);
        foreach (var request in events.Select(each => each.Event.Headers.GetValueOrDefault(Header)).OfType<string>().ToList())
        {
            var hash = HashOf(topic.Name, key, request);
            if (store.Count(Hashes, hash) is > 0 and var earlier)
            {
                expiries.Remove(earlier, hash);
            }

            store.SetCount(Hashes, hash, context.NowUnixMs + KeptMs);
            expiries.Add(context.NowUnixMs + KeptMs, hash);
        }
    }

    public static Rejection? Check(IStoreReader rows, Publish publish, long nowUnixMs)
    {
        foreach (var each in publish.Events)
        {
            if (each.Headers.TryGetValue(Header, out var id) && rows.Count(Hashes, HashOf(publish.Topic, each.Key, id)) > nowUnixMs)
            {
                var problem = $"a request to topic '{publish.Topic}' was applied before, and its stream was forgotten since";
                return new(RejectionReason.NotFound, $"{problem}: nothing was published");
            }
        }

        return null;
    }

    private static byte[] HashOf(string topic, string key, string request) =>
        SHA256.HashData(new StoreKey().Text(topic).Text(key).Text(request))[..HashBytes];
}
