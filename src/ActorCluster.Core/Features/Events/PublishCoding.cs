using System.Collections.ObjectModel;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events;

/// <summary>
/// A publish as one block of protobuf: PublishRequest of the client's topics.proto, which extends Publish of events.proto. A node puts a
/// client's block into the log as it is, and the decoded events' data are slices of it.
/// </summary>
internal static class PublishCoding
{
    private const int Varint = 0;
    private const int Delimited = 2;

    /// <summary>Whether Publish of events.proto would lose a part of it.</summary>
    public static bool IsExtended(this Publish publish)
    {
        var isExtended = publish.ExpectedVersions.Count > 0 || publish.DeliverAtUnixMs != 0 || publish.DelayMs != 0;
        if (publish.Events is RawBatch batch)
        {
            return isExtended || batch.IsExtended;
        }

        for (var i = 0; i < publish.Events.Count && !isExtended; i++)
        {
            isExtended = publish.Events[i] is { IsBinary: true } or { ExpiresAfterMs: not 0 };
        }

        return isExtended;
    }

    public static ReadOnlyMemory<byte> Encode(Publish publish)
    {
        var (writer, part) = (new RecordWriter(), new RecordWriter());
        var pieces = publish.Events is RawBatch { Pieces: [{ Form: PublishedForm }, ..] encoded } ? encoded : [];
        var events = pieces.Count == 0 ? publish.Events : [];
        writer.Begin(pieces.Sum(piece => piece.Content.Length) + events.Sum(each => each.Data.Length + 64) + 256, 0);
        writer.Field(1, publish.Topic);
        foreach (var piece in pieces)
        {
            writer.Raw(piece.Content.Span);
        }

        foreach (var each in events)
        {
            // The data goes last, so that it is copied once.
            Describe(part, each);
            part.Number((3 << 3) | Delimited);
            part.Number(each.Data.Length);
            writer.Numbers((2 << 3) | Delimited, part.Length + each.Data.Length);
            writer.Raw(part.Take().Span);
            writer.Raw(each.Data.Span);
        }

        writer.Field(3, publish.Trace?.Parent ?? "");
        writer.Field(4, publish.Trace?.State ?? "");
        if (publish.ExpectedLast is { } expected)
        {
            writer.Numbers((5 << 3) | Varint, expected.Value);
        }

        writer.Field(6, (long)publish.When);
        foreach (var (key, version) in publish.ExpectedVersions)
        {
            part.Field(1, key);
            part.Field(2, version);
            writer.Field(7, part);
        }

        writer.Field(8, publish.DeliverAtUnixMs);
        writer.Field(9, publish.DelayMs);
        return writer.Written;
    }

    /// <param name="bytes">The block.</param>
    /// <param name="isExtended">False: only the fields of events.proto are known.</param>
    /// <exception cref="FormatException">The block is malformed, or has an unknown field or value.</exception>
    public static Publish Decode(ReadOnlyMemory<byte> bytes, bool isExtended = true)
    {
        var (topic, parent, state, when, deliverAt, delay) = ("", "", "", PublishWhen.Always, 0L, 0L);
        var (events, versions, expected) = (new List<NewEvent>(), (List<KeyVersionCheck>?)null, (Offset?)null);
        IReadOnlyList<NewEvent>? batch = bytes.Length < RawBatch.SmallestBytes ? null : PublishScan.Of(bytes, isExtended);
        for (var reader = new WireReader(bytes); reader.Next();)
        {
            switch (isExtended || reader.Field <= 6 ? reader.Field : 0)
            {
                case 1: topic = Text(ref reader); break;
                case 2 when batch is not null: reader.Skip(); break;
                case 2: events.Add(ReadEvent(reader.Bytes(), isExtended)); break;
                case 3: parent = Text(ref reader); break;
                case 4: state = Text(ref reader); break;
                case 5: expected = new(reader.Varint()); break;
                case 6: when = reader.Varint() is >= 0 and <= 2 and var known ? (PublishWhen)known : throw Unknown("When", 6); break;
                case 7: (versions ??= []).Add(ReadVersion(reader.Bytes())); break;
                case 8: deliverAt = reader.Varint(); break;
                case 9: delay = reader.Varint(); break;
                default: throw Unknown("Publish", reader.Field);
            }
        }

        return new(topic, batch ?? events)
        {
            Trace = parent.Length == 0 ? null : TraceContext.Parse(parent, state),
            ExpectedLast = expected,
            When = when,
            ExpectedVersions = versions ?? (IReadOnlyList<KeyVersionCheck>)[],
            DeliverAtUnixMs = deliverAt,
            DelayMs = delay,
        };
    }

    /// <summary>Decodes a piece that <see cref="PublishScan"/> has cut.</summary>
    public static List<NewEvent> DecodeEvents(ReadOnlyMemory<byte> fields, int count)
    {
        List<NewEvent> events = new(count);
        for (var reader = new WireReader(fields); reader.Next();)
        {
            events.Add(ReadEvent(reader.Bytes(), isExtended: true));
        }

        return events;
    }

    private static void Describe(RecordWriter writer, NewEvent each)
    {
        writer.Field(1, each.Type);
        writer.Field(2, each.Key);
        writer.Field(4, each.MessageId);
        foreach (var (name, value) in each.Headers)
        {
            var header = new RecordWriter();
            header.Field(1, name);
            header.Field(2, value);
            writer.Field(5, header);
        }

        writer.Field(6, each.IsBinary ? 1 : 0);
        writer.Field(7, each.ExpiresAfterMs);
    }

    private static NewEvent ReadEvent(ReadOnlyMemory<byte> bytes, bool isExtended)
    {
        var (type, key, data, id, isBinary, expiresAfterMs) = ("", "", ReadOnlyMemory<byte>.Empty, "", false, 0L);
        Dictionary<string, string>? headers = null;
        for (var reader = new WireReader(bytes); reader.Next();)
        {
            switch (isExtended || reader.Field <= 5 ? reader.Field : 0)
            {
                case 1: type = Text(ref reader); break;
                case 2: key = Text(ref reader); break;
                case 3: data = reader.Bytes(); break;
                case 4: id = Text(ref reader); break;
                case 5: ReadHeader(reader.Bytes(), headers ??= []); break;
                case 6: isBinary = reader.Bool(); break;
                case 7: expiresAfterMs = reader.Varint(); break;
                default: throw Unknown("NewEvent", reader.Field);
            }
        }

        return new(type, key, data)
        {
            MessageId = id,
            Headers = headers?.AsReadOnly() ?? ReadOnlyDictionary<string, string>.Empty,
            IsBinary = isBinary,
            ExpiresAfterMs = expiresAfterMs,
        };
    }

    private static void ReadHeader(ReadOnlyMemory<byte> bytes, Dictionary<string, string> headers)
    {
        var (name, value) = ("", "");
        for (var reader = new WireReader(bytes); reader.Next();)
        {
            (name, value) = reader.Field switch
            {
                1 => (Text(ref reader), value),
                2 => (name, Text(ref reader)),
                _ => throw Unknown("Header", reader.Field),
            };
        }

        headers[name] = value;
    }

    private static KeyVersionCheck ReadVersion(ReadOnlyMemory<byte> bytes)
    {
        var check = new KeyVersionCheck("", 0);
        for (var reader = new WireReader(bytes); reader.Next();)
        {
            check = reader.Field switch
            {
                1 => check with { Key = Text(ref reader) },
                2 => check with { Version = reader.Varint() },
                _ => throw Unknown("ExpectedVersion", reader.Field),
            };
        }

        return check;
    }

    private static string Text(ref WireReader reader) => reader.Bytes().Span is var bytes && Utf8.IsValid(bytes)
        ? Encoding.UTF8.GetString(bytes)
        : throw new FormatException($"field {reader.Field} is not UTF-8");

    private static FormatException Unknown(string message, int field) => new($"{message} has no field {field}");

    private static void Field(this RecordWriter writer, int number, string text)
    {
        if (text.Length > 0)
        {
            writer.Number((number << 3) | Delimited);
            writer.Text(text);
        }
    }

    private static void Field(this RecordWriter writer, int number, long value)
    {
        if (value != 0)
        {
            writer.Numbers((number << 3) | Varint, value);
        }
    }

    /// <summary>Writes a nested message, and empties its writer.</summary>
    private static void Field(this RecordWriter writer, int number, RecordWriter nested)
    {
        writer.Number((number << 3) | Delimited);
        writer.Bytes(nested.Take().Span);
    }
}
