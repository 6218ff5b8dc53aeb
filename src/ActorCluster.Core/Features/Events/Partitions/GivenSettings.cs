using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>A topic's settings as Kafka clients gave them. Tools compare them as strings. No rule depends on them.</summary>
internal static class GivenSettings
{
    /// <summary>Topic → names and values.</summary>
    private static readonly Table Rows = new(233);

    public static Dictionary<string, string> Read(IStoreReader rows, string topic) =>
        rows.Get(Rows, KeyOf(topic)) is { } row ? FieldCoding.Decode(row, static (ref from) => from.Map()) : [];

    public static void Save(IStore store, string topic, Dictionary<string, string> settings)
    {
        var row = new RecordWriter();
        row.Map(settings);
        store.Put(Rows, KeyOf(topic), row.Written.Span);
    }

    public static void Clear(IStore store, string topic)
    {
        if (store.Get(Rows, KeyOf(topic)) is not null)
        {
            store.Delete(Rows, KeyOf(topic));
        }
    }

    private static StoreKey KeyOf(string topic) => new StoreKey().Text(topic);
}
