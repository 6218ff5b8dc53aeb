using ActorCluster.Core.Records;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.Contracts;

/// <summary>Wraps the kinds of operation that have no name in machine.proto. The parser keeps them as unknown fields.</summary>
internal static class WireOperations
{
    public static Operation Of(int kind, IMessage content) => Of(kind, content.ToByteArray());

    public static Operation Of(IHandCoded operation)
    {
        var writer = new RecordWriter();
        operation.Write(writer);
        return Of(operation.Kind, writer.Written.Span);
    }

    public static Operation Of(int kind, ReadOnlySpan<byte> content)
    {
        using var bytes = new MemoryStream();
        using (var writer = new CodedOutputStream(bytes, leaveOpen: true))
        {
            writer.WriteTag(kind, WireFormat.WireType.LengthDelimited);
            writer.WriteBytes(ByteString.CopyFrom(content));
        }

        return Operation.Parser.ParseFrom(bytes.ToArray());
    }
}
