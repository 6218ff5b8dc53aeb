using System.Text;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>Changes a topic's <see cref="GivenSettings"/>.</summary>
/// <param name="ReplacesAll">Whether the other settings are removed.</param>
/// <param name="Settings">Applied in order. A null value removes its setting.</param>
internal sealed record SettingsChange(bool ReplacesAll, IReadOnlyList<(string Name, string? Value)> Settings)
{
    /// <summary>The limit of all of a topic's names and values. Older versions of Kafka's responses cannot hold a longer value.</summary>
    public const int MaxBytes = 32_768;

    public static ReadOnlyMemory<byte> Encode(ShapeTopic shape)
    {
        var writer = new RecordWriter();
        writer.Bytes(CleanupChange.Encode(shape).Span);
        writer.Flag(shape.Given!.ReplacesAll);
        writer.List(shape.Given.Settings, static (to, each) =>
        {
            to.Text(each.Name);
            to.OptionalText(each.Value);
        });
        return writer.Written;
    }

    public static ShapeTopic Decode(ReadOnlyMemory<byte> bytes) => ChangeCoding.Whole(bytes, static (ref from) =>
        CleanupChange.Decode(from.Bytes()) with
        {
            Given = new(from.Flag(), from.List(static (ref setting) => (setting.Text(), setting.OptionalText()))),
        });

    public bool IsTooLong(IStoreReader rows, string topic) =>
        ResultFor(rows, topic).Sum(each => Encoding.UTF8.GetByteCount(each.Key + each.Value)) > MaxBytes;

    public void Apply(IStore store, string topic) => GivenSettings.Save(store, topic, ResultFor(store, topic));

    private Dictionary<string, string> ResultFor(IStoreReader rows, string topic)
    {
        var result = ReplacesAll ? [] : GivenSettings.Read(rows, topic);
        foreach (var (name, value) in Settings)
        {
            if (value is null)
            {
                result.Remove(name);
            }
            else
            {
                result[name] = value;
            }
        }

        return result;
    }
}
