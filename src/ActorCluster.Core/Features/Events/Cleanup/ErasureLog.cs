using System.Security.Cryptography;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Cleanup;

/// <summary>An erasure in the entry <paramref name="Index"/>. It has only hashes, because a key can itself be personal data.</summary>
internal sealed record ErasedStream(long Index, string TopicHash, string KeyHash);

internal sealed record ErasureListed;

/// <summary>Tells whether a key is among some erasures.</summary>
internal sealed class ListedErasures(IEnumerable<ErasedStream> erasures)
{
    private readonly Dictionary<string, HashSet<string>> _byTopic =
        erasures.GroupBy(each => each.TopicHash, each => each.KeyHash).ToDictionary(keys => keys.Key, keys => keys.ToHashSet());

    private readonly Dictionary<string, HashSet<string>?> _byName = [];

    public bool HasAnyOf(string topic) => KeyHashesOf(topic) is not null;

    public bool Has(string topic, string key) => KeyHashesOf(topic)?.Contains(ErasureLog.HashOf(topic, key)) == true;

    private HashSet<string>? KeyHashesOf(string topic)
    {
        if (!_byName.TryGetValue(topic, out var hashes))
        {
            hashes = _byTopic.GetValueOrDefault(ErasureLog.HashOf(topic, ""));
            _byName[topic] = hashes;
        }

        return hashes;
    }
}

/// <summary>
/// Lists the erased streams of an archived space, so that a restore of an earlier state can erase them again. The list is part of the
/// state, because the archive may never get the entry of an erasure.
/// </summary>
internal static class ErasureLog
{
    private const int HashBytes = 16;

    /// <summary>Index, topic's hash, key's hash → nothing. The row with the empty key turns the list on.</summary>
    private static readonly Table Rows = new(241);

    public static void Enable(IStore store) => store.Put(Rows, [], [1]);

    public static void Note(RuleContext context, string topic, string key)
    {
        if (context.Store.Get(Rows, []) is not null)
        {
            context.Store.Put(Rows, new StoreKey().Number(context.Entry.Index.Value).Text(HashOf(topic, "")).Text(HashOf(topic, key)), []);
            context.NotifyOnce(new ErasureListed());
        }
    }

    /// <summary>Returns the next erasures after an entry. A page never ends inside an entry.</summary>
    public static List<ErasedStream> After(IStoreReader store, long index, int pageSize)
    {
        List<ErasedStream> page = [];
        foreach (var row in store.Rows(Rows, new StoreKey().Number(index + 1).Span.ToArray(), []))
        {
            var parts = new StoreKeyReader(row.Key);
            var erased = new ErasedStream(parts.Number(), parts.Text(), parts.Text());
            if (page.Count >= pageSize && erased.Index != page[^1].Index)
            {
                break;
            }

            page.Add(erased);
        }

        return page;
    }

    /// <summary>Erases the streams in a state that no node runs.</summary>
    /// <returns>The number of erased events.</returns>
    public static long Repeat(RuleContext context, IEnumerable<ErasedStream> erasures)
    {
        var listed = new ListedErasures(erasures);
        var topics = context.Get<EventStore>().AllTopics.Where(topic => listed.HasAnyOf(topic.Name)).ToList();
        return topics.Sum(topic => Repeat(context.Store, topic, listed));
    }

    public static IEnumerable<string> IndexedKeysOf(IStoreReader store, string topic) =>
        store.RowsWithPrefix(EventTables.Versions, new StoreKey().Text(topic)).Select(KeyOf);

    public static string HashOf(string topic, string key) =>
        Convert.ToHexStringLower(SHA256.HashData(new StoreKey().Text(topic).Text(key)), 0, HashBytes);

    private static long Repeat(IStore store, Topic topic, ListedErasures listed)
    {
        var prefix = new StoreKey().Text(topic.Name);
        var indexed = IndexedKeysOf(store, topic.Name);
        var delayed = store.RowsWithPrefix(EventTables.Delayed, prefix).Select(row => PublishCoding.Decode(row.Value).Events[0].Key);
        var keys = indexed.Concat(delayed).Where(IsErased).Distinct().ToList();
        var count = keys.Sum(key => topic.Keys.Erase(key) + topic.Delayed.Erase(key));

        // A topic often gets its index only for the erasure, so the earlier state has none.
        var unindexed = topic.Log.Between(Math.Max(topic.Log.First, topic.Keys.IndexedThrough + 1), topic.Log.Last);
        foreach (var stream in unindexed.Where(each => IsErased(each.Key)).ToLookup(each => each.Key, each => each.Offset.Value))
        {
            HashSet<long> offsets = [.. stream];
            topic.Erase(offsets);
            topic.Compactor.Erase(stream.Key, offsets);
            count += offsets.Count;
        }

        return count;

        bool IsErased(string key) => listed.Has(topic.Name, key);
    }

    private static string KeyOf(StoreRow version)
    {
        var parts = new StoreKeyReader(version.Key);
        _ = parts.Text();
        return parts.Text();
    }
}
