using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.Contracts;

/// <summary>
/// Encodes the operations on events that only nodes write. They are protobuf, but no part of the published .proto files.
/// <code>
/// message QualifiedChange {
///   TopicChange change = 1;
///   repeated int32 numbers = 2 [packed = false];  // changed options, or deliveries
///   bytes later_options = 3;                      // the options that TopicChange lacks
/// }
/// message Projections { string member = 1; repeated Position positions = 2; }
/// message Position { string model = 1; string topic = 2; int64 through = 3; bool is_shared = 4; }   // all fields are written
/// </code>
/// </summary>
internal static class EventKinds
{
    public static Operation Qualified(
        Events.Wire.TopicChange change, IEnumerable<int> numbers, byte[]? options = null, int kind = LogKind.QualifiedChange) =>
        OperationOf(
            kind,
            [Field(1, change.ToByteArray()), .. numbers.Select(each => Field(2, each)), options is null ? [] : Field(3, options)]);

    /// <exception cref="FormatException">The bytes are not such a message.</exception>
    public static (Events.Wire.TopicChange Change, List<int> Numbers, ReadOnlyMemory<byte> LaterOptions) ReadQualified(
        ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var content = Next(ref reader, 1).Bytes();
        var change = Events.Wire.TopicChange.Parser.ParseFrom(content.Span);
        if (WireSchema.Of(Events.Wire.TopicChange.Descriptor).FindUnknown(content) is { } unknown)
        {
            throw new FormatException(unknown);
        }

        var (numbers, options) = (new List<int>(), ReadOnlyMemory<byte>.Empty);
        while (reader.Next())
        {
            if (reader.Field == 3)
            {
                options = reader.Bytes();
                continue;
            }

            numbers.Add(reader.Field == 2 ? (int)reader.Varint() : throw Unknown("QualifiedChange", reader.Field));
        }

        return (change, numbers, options);
    }

    public static Operation Projections(string member, IEnumerable<ProjectedOffset> positions)
    {
        var encoded = positions.Select(each =>
            Field(2, [.. Field(1, each.Model), .. Field(2, each.Topic), .. Field(3, each.Through), .. Field(4, each.IsShared ? 1 : 0)]));
        return OperationOf(LogKind.Projections, [Field(1, member), .. encoded]);
    }

    /// <exception cref="FormatException">The bytes are not such a message.</exception>
    public static ReportProjections ReadProjections(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var member = Text(ref reader, 1);
        List<ProjectedOffset> positions = [];
        while (reader.Next())
        {
            var fields = new WireReader(reader.Field == 2 ? reader.Bytes() : throw Unknown("Projections", reader.Field));
            positions.Add(new(Text(ref fields, 1), Text(ref fields, 2), Next(ref fields, 3).Varint(), Next(ref fields, 4).Bool()));
            if (fields.Next())
            {
                throw Unknown("Position", fields.Field);
            }
        }

        return new(member, positions);
    }

    private static FormatException Unknown(string message, int field) => new($"{message} has no field {field}");

    private static string Text(ref WireReader reader, int field) => Encoding.UTF8.GetString(Next(ref reader, field).Bytes().Span);

    private static ref WireReader Next(ref WireReader reader, int field)
    {
        if (!reader.Next() || reader.Field != field)
        {
            throw new FormatException($"an operation lacks field {field}");
        }

        return ref reader;
    }

    private static Operation OperationOf(int kind, byte[][] fields) =>
        Operation.Parser.ParseFrom(Field(kind, fields.SelectMany(field => field).ToArray()));

    private static byte[] Field(int field, string text) => Field(field, Encoding.UTF8.GetBytes(text));

    private static byte[] Field(int field, byte[] content) =>
        [.. Field(field, content.Length, WireFormat.WireType.LengthDelimited), .. content];

    private static byte[] Field(int field, long number, WireFormat.WireType type = WireFormat.WireType.Varint)
    {
        var bytes = new byte[CodedOutputStream.ComputeTagSize(field) + CodedOutputStream.ComputeInt64Size(number)];
        using var writer = new CodedOutputStream(bytes);
        writer.WriteTag(field, type);
        writer.WriteInt64(number);
        return bytes;
    }
}
