using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Cleanup;

/// <summary>Records erased keys, deleted topics and purged histories, whose bytes each node then removes from its files.</summary>
internal static class Erasures
{
    private const int MaxNamed = 128;

    /// <summary>Stands for topics whose names are no longer known.</summary>
    private const string AnyTopic = "";

    /// <summary>Stands among the topics for the histories that a forgetting has purged.</summary>
    private const string Histories = "+workflows";

    private static ReadOnlySpan<byte> NamesKey => "topics"u8;

    private static ReadOnlySpan<byte> PurgeKey => "purge"u8;

    /// <summary>The index of the last entry that erased something; 0 if there is none.</summary>
    public static long LastIndex(IStoreReader store) => store.Get(EventTables.LastErasure, []) is { } row ? BitConverter.ToInt64(row) : 0;

    /// <summary>The index of the last entry that may have erased something of a topic; 0 if there is none.</summary>
    public static long LastIndexOf(IStoreReader store, string topic) =>
        Named(store).LastOrDefault(each => each.Topic == topic || each.Topic == AnyTopic).Index;

    /// <summary>The topics with an erasure after an entry; null if they could be any, or if histories were erased too.</summary>
    public static List<string>? TopicsAfter(IStoreReader store, long index)
    {
        List<string> topics = [.. Named(store).Where(each => each.Index > index).Select(each => each.Topic)];
        return topics.Count == 0 || topics.Contains(AnyTopic) || topics.Contains(Histories) ? null : topics;
    }

    /// <summary>Call it before the operation is applied.</summary>
    public static void NoteDeletion(RuleContext context, EventOperation operation)
    {
        if (operation is DeleteTopic(var name) && context.Get<EventStore>() is { Earlier.DeletesWithoutRows: false } events
            && events.TopicOf(name) is { Log.Last: > 0 } or { Delayed.Totals.Count: > 0 })
        {
            events.OnlyDeletionsAfter ??= LastIndex(context.Store);
            foreach (var table in ErasedRows.Tables)
            {
                events.ErasedRows.Add(RowRange.WithPrefix(table, new StoreKey().Text(name)));
            }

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

    /// <summary>Records that a forgetting has removed these rows of workflows.</summary>
    public static void NoteHistories(RuleContext context, List<RowRange> ranges)
    {
        if (ranges.Count > 0)
        {
            ranges.ForEach(context.Get<EventStore>().ErasedRows.Add);
            Note(context, Histories);
        }
    }

    /// <summary>The index of the last entry with a forgetting that may have removed histories; 0 if there is none.</summary>
    public static long LastOfHistories(IStoreReader store) => LastIndexOf(store, Histories);

    /// <summary>Records a purge, whose bytes can wait for a node's next sweep of all histories.</summary>
    public static void NotePurge(RuleContext context)
    {
        if (!context.Earlier.OmitsLastPurge)
        {
            context.Store.SetCount(EventTables.LastErasure, PurgeKey, context.Entry.Index.Value);
        }
    }

    /// <summary>The index of the last entry that purged an instance; 0 if there is none.</summary>
    public static long LastPurge(IStoreReader store) => store.Count(EventTables.LastErasure, PurgeKey);

    private static void Record(RuleContext context, string topic)
    {
        var index = context.Entry.Index.Value;
        context.Get<EventStore>().ErasedRows.Seal(index, previous: LastIndex(context.Store));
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
