using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <summary>The counters of deleted topics, which a later topic of the same name continues. They need no heap meanwhile.</summary>
internal static class DeletedTopics
{
    /// <summary>Topic → last offset, last generation.</summary>
    private static readonly Table Counters = new(143);

    public static void Save(Topic topic)
    {
        topic.Ids.DeleteEnds();
        if (topic.Log.Last > 0 || topic.Generation > 0)
        {
            topic.Store.Rows.PutNumbers(Counters, new StoreKey().Text(topic.Name), topic.Log.Last, topic.Generation);
        }
    }

    /// <summary>Makes a topic that does not exist.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="store">Its store.</param>
    /// <param name="isKept">Whether the topic returns to the heap, and replaces the row.</param>
    public static Topic Load(string name, EventStore store, bool isKept)
    {
        var topic = new Topic(name, store);
        var key = new StoreKey().Text(name);
        if (store.Rows.Get(Counters, key) is { } row)
        {
            var reader = new CompactReader(row);
            var next = reader.Number() + 1;
            topic.Log.Restore(next, next, 0);
            topic.Generation = reader.Number();
            topic.Partitions.Reload();
            if (isKept)
            {
                store.Rows.Delete(Counters, key);
            }
        }

        return topic;
    }
}
