using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Cleanup;

/// <summary>Records erased keys and deleted topics, whose bytes each node then removes from its files.</summary>
internal static class Erasures
{
    private const int MaxNamed = 128;

    /// <summary>Stands for topics whose names are no longer known.</summary>
    private const string AnyTopic = "";

    private static ReadOnlySpan<byte> NamesKey => "topics"u8;

    /// <summary>The index of the last entry that erased something; 0 if there is none.</summary>
    public static long LastIndex(IStoreReader store) => store.Get(EventTables.LastErasure, []) is { } row ? BitConverter.ToInt64(row) : 0;

    /// <summary>The index of the last entry that may have erased something of a topic; 0 if there is none.</summary>
    public static long LastIndexOf(IStoreReader store, string topic) =>
        Named(store).LastOrDefault(each => each.Topic == topic || each.Topic == AnyTopic).Index;

    /// <summary>The topics with an erasure after an entry; null if they could be any.</summary>
    public static List<string>? TopicsAfter(IStoreReader store, long index)
    {
        List<string> topics = [.. Named(store).Where(each => each.Index > index).Select(each => each.Topic)];
        return topics.Count == 0 || topics.Contains(AnyTopic) ? null : topics;
    }

    /// <summary>Call it before the operation is applied.</summary>
    public static void NoteDeletion(RuleContext context, EventOperation operation)
    {
        if (operation is DeleteTopic(var name) && context.Get<EventStore>() is { Earlier.DeletesWithoutRows: false } events
            && events.TopicOf(name) is { Log.Last: > 0 } or { Delayed.Totals.Count: > 0 })
        {
            events.OnlyDeletionsAfter ??= LastIndex(context.Store);
            Record(context, name);
        }
    }

    /// <summary>The index of the last entry that may have erased a key. Any erasure in the loaded snapshot counts as one.</summary>
    public static long LastOfKey(EventStore events) => events.OnlyDeletionsAfter ?? LastIndex(events.Rows);

    /// <summary>Records the erasure of a key.</summary>
    public static void Note(RuleContext context, string topic)
    {
        context.Get<EventStore>().OnlyDeletionsAfter = null;
        Record(context, topic);
    }

    private static void Record(RuleContext context, string topic)
    {
        var index = context.Entry.Index.Value;
        List<(string Topic, long Index)> named = [.. Named(context.Store).Where(each => each.Topic != topic), (topic, index)];
        if (named.Count > MaxNamed)
        {
            named = [(AnyTopic, named[1].Index), .. named[2..]];
        }

        var row = new RecordWriter();
        row.List(named, static (to, each) =>
        {
            to.Text(each.Topic);
            to.Number(each.Index);
        });
        context.Store.Put(EventTables.LastErasure, NamesKey, row.Written.Span);
        context.Store.Put(EventTables.LastErasure, [], BitConverter.GetBytes(index));
    }

    /// <summary>The latest erasure of each topic, oldest first. An earlier release records its erasures without names.</summary>
    private static (string Topic, long Index)[] Named(IStoreReader store)
    {
        var reader = new CompactReader(store.Get(EventTables.LastErasure, NamesKey));
        var named = reader.IsAtEnd ? [] : reader.List(static (ref from) => (Topic: from.Text(), Index: from.Number()));
        return named.LastOrDefault().Index == LastIndex(store) ? named : [(AnyTopic, LastIndex(store))];
    }
}
