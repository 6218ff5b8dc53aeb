using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Topics;

/// <summary>
/// The log's form of the changes that events.proto lacks. Each reader throws a <see cref="FormatException"/> for other bytes.
/// <code>
/// later-options := index-by-key [cleanup-options] | filter
/// stream        := topic key (0 | 1 offset name version tag data)    an erasure, or a snapshot
/// delivery      := topic group member generation offset delivery
/// interest      := topic group member (0 | 1 filter) type… may-create [ignored-type…]
/// </code>
/// </summary>
internal static class ChangeCoding
{
    /// <summary>Null if the change has no option that events.proto lacks.</summary>
    public static byte[]? LaterOptionsOf(TopicChange change)
    {
        var writer = new RecordWriter();
        switch (change)
        {
            case ConfigureTopic topic when CleanupCoding.IsNeeded(topic):
                writer.Flag(topic.Options.IndexByKey);
                writer.Numbers(CleanupCoding.NumbersOf(topic.Options));
                break;
            case ConfigureTopic { Options.IndexByKey: true }:
                writer.Number(1);
                break;
            case ConfigureGroup { Options.Filter: { } filter }:
                GroupFilter.Write(writer, filter);
                break;
        }

        return writer.Length > 0 ? writer.Written.ToArray() : null;
    }

    public static TopicChange WithLaterOptions(TopicChange change, ReadOnlyMemory<byte> bytes) => Whole(bytes, (ref from) => change switch
    {
        _ when bytes.IsEmpty => change,
        ConfigureTopic topic => topic with { Options = ReadLater(ref from, topic.Options) },
        ConfigureGroup group => group with { Options = group.Options with { Filter = GroupFilter.Read(ref from) } },
        _ => change,
    });

    public static RequireDelivery DecodeDelivery(ReadOnlyMemory<byte> bytes) => Whole(bytes, (ref from) =>
        new RequireDelivery(from.Text(), from.Text(), from.Text(), from.Number(), from.Number(), (int)from.Number()));

    public static ReadOnlyMemory<byte> Encode(DeclareInterest declare)
    {
        var writer = new RecordWriter();
        Array.ForEach([declare.Topic, declare.Group, declare.Member], writer.Text);
        writer.Optional(declare.Filter, GroupFilter.Write);
        writer.Texts(declare.HandledTypes);
        writer.Flag(declare.MayCreate);
        if (declare.IgnoredTypes.Length > 0)
        {
            writer.Texts(declare.IgnoredTypes);
        }

        return writer.Written;
    }

    public static DeclareInterest DecodeInterest(ReadOnlyMemory<byte> bytes) => Whole(bytes, ReadInterest);

    public static DeclareInterest DecodeIgnoredTypes(ReadOnlyMemory<byte> bytes) =>
        Whole(bytes, (ref from) => ReadInterest(ref from) with { IgnoredTypes = from.Texts() });

    private static DeclareInterest ReadInterest(ref CompactReader from) =>
        new(from.Text(), from.Text(), from.Text(), GroupFilter.ReadOptional(ref from), from.Texts()) { MayCreate = from.Flag() };

    public static ReadOnlyMemory<byte> Encode(StreamOperation operation)
    {
        var writer = new RecordWriter();
        Array.ForEach([operation.Topic, operation.Key], writer.Text);
        writer.Flag(operation is SaveStreamSnapshot);
        if (operation is SaveStreamSnapshot(_, _, var offset, var (name, version, tag, data)))
        {
            writer.Number(offset);
            writer.Text(name);
            writer.Number(version);
            writer.Text(tag);
            writer.Bytes(data.Span);
        }

        return writer.Written;
    }

    public static StreamOperation DecodeStream(ReadOnlyMemory<byte> bytes) => Whole<StreamOperation>(bytes, (ref from) =>
    {
        var (topic, key) = (from.Text(), from.Text());
        return from.Number() switch
        {
            0 => new EraseStream(topic, key),
            1 => new SaveStreamSnapshot(topic, key, from.Number(), new(from.Text(), from.Number(), from.Text(), from.Bytes())),
            var verb => throw new FormatException($"a change of a stream has no verb {verb}"),
        };
    });

    public static T Whole<T>(ReadOnlyMemory<byte> bytes, FieldReader<T> read)
    {
        var reader = new CompactReader(bytes);
        var decoded = read(ref reader);
        return reader.IsAtEnd ? decoded : throw new FormatException($"a {typeof(T).Name} has an unknown part");
    }

    private static TopicOptions ReadLater(ref CompactReader reader, TopicOptions options)
    {
        options = options with { IndexByKey = reader.Flag() };
        return reader.IsAtEnd ? options : CleanupCoding.Read(ref reader, options);
    }
}
