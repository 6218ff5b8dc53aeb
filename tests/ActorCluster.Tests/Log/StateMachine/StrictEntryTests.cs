using ActorCluster.Core.Formats;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;
using static ActorCluster.Tests.Admitted;

namespace ActorCluster.Tests.StateMachine;

public sealed class StrictEntryTests
{
    private const int Unknown = 99;

    public static TheoryData<int> Kinds =>
        [.. Admitted.Operations.Kinds.Where(kind => kind.Parser is not null).Select(kind => kind.Number)];

    [Fact]
    public void Every_published_operation_is_declared_with_its_schema() =>
        Assert.All(Operation.Descriptor.Fields.InDeclarationOrder(), each => Assert.Same(each.MessageType, SchemaOf(each.FieldNumber)));

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_unknown_part_at_any_depth_stops_a_node_but_no_client_can_write_one(int kind)
    {
        var schema = SchemaOf(kind);
        foreach (var (content, isEnum) in Mutations(schema, []))
        {
            // A later case of a oneof replaces an earlier one, so the operation stays complete.
            byte[] whole = [.. content, .. Minimal(schema)];
            var isQualified = kind == LogKind.QualifiedChange;
            var command = CommandBytes.Join(7, [(kind, isQualified ? Nested(1, whole) : whole)]);
            Assert.Contains(
                $"has no {(isEnum ? "value" : "field")} {Unknown}", Admitted.Operations.WhyNotSkipped(Entry(command, isStrict: true)));
            Assert.Equal(!isQualified, CommandCodec.TryDecode(Entry(command, isStrict: false), out _, out _));
            if (ParsedCommand.TryParse(Admitted.Operations, command, out var admitted, out _))
            {
                Assert.True(CommandCodec.TryDecode(Entry(admitted.Bytes, isStrict: true), out var decoded, out var error), error);
                Assert.Equal(7, decoded.AtUnixMs);
            }
            else
            {
                Assert.True(isEnum || isQualified);
            }
        }
    }

    [Theory]
    [InlineData(Operation.TopicChangeFieldNumber, "7A00")] // a new case of a oneof
    [InlineData(Operation.AdvanceSagaFieldNumber, "7A020863")] // a new kind of wait
    [InlineData(1530, "000007")]
    [InlineData(1531, "0007")]
    [InlineData(LogKind.Projections, "0A007A00")]
    [InlineData(LogKind.Projections, "0A00120A0A001200180020007801")]
    [InlineData(LogKind.QualifiedChange, "0A0252007801")]
    [InlineData(LogKind.QualifiedChange, "0A021A00108080808004")] // a new option
    [InlineData(Unknown, "")]
    [InlineData(18_999, "")] // a later kind, with a tag of three bytes
    public void An_unknown_case_is_refused_before_the_log_and_stops_a_node_only_in_a_strict_entry(int kind, string hex)
    {
        var command = CommandBytes.Join(7, [(kind, Convert.FromHexString(hex))]);
        Assert.False(ParsedCommand.TryParse(Admitted.Operations, command, out _, out _));
        Assert.NotNull(Admitted.Operations.WhyNotSkipped(Entry(command, isStrict: true)));
        Assert.Null(Admitted.Operations.WhyNotSkipped(Entry(command, isStrict: false)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(long.MaxValue)]
    [InlineData(-1)]
    public void The_mark_is_invisible_to_protobuf_and_cannot_be_forged_through_an_earlier_release(long number)
    {
        var (put, name) = (CommandBytes.Put([]), new Core.Machine.RequestName(ulong.MaxValue, number));
        var strict = CommandBytes.Named(put, name, isStrict: true);
        Assert.Equal(Command.Parser.ParseFrom(CommandBytes.Named(put, name, isStrict: false).Span), Command.Parser.ParseFrom(strict.Span));
        Assert.Equal((true, name), (CommandBytes.IsStrict(strict.Span), CommandBytes.NameOf(strict.Span)));
        Assert.False(CommandBytes.IsStrict(CommandBytes.Named(strict, name, isStrict: false).Span));
    }

    private static ReadOnlyMemory<byte> Entry(ReadOnlyMemory<byte> command, bool isStrict) =>
        CommandBytes.Named(command, new(1, 2), isStrict);

    private static MessageDescriptor SchemaOf(int kind) => kind == LogKind.QualifiedChange
        ? ActorCluster.Events.Wire.TopicChange.Descriptor
        : Admitted.Operations.Find(kind)!.Parser!.ParseFrom(ByteString.Empty).Descriptor;

    /// <summary>One encoding for each message and enum below a message, with an unknown field or value there.</summary>
    private static IEnumerable<(byte[] Content, bool IsEnum)> Mutations(MessageDescriptor message, FieldDescriptor[] path)
    {
        yield return (Number(Unknown, 1), false);
        foreach (var each in message.Fields.InDeclarationOrder().Except(path))
        {
            if (each.FieldType == FieldType.Enum)
            {
                yield return (Number(each.FieldNumber, Unknown), true);
            }
            else if (each.FieldType == FieldType.Message)
            {
                foreach (var (content, isEnum) in Mutations(each.MessageType, [.. path, each]))
                {
                    yield return (Nested(each.FieldNumber, [.. content, .. Minimal(each.MessageType)]), isEnum);
                }
            }
        }
    }

    /// <summary>The fields without which a message cannot be decoded.</summary>
    private static byte[] Minimal(MessageDescriptor message) => message.Name switch
    {
        "RequestOp" or "ChangeLeases" or "StartWithBaseline" => Nested(1, []),
        "Change" => Nested(4, []),
        "AdvanceSaga" => Nested(5, []),
        "TopicChange" => Nested(9, []),
        "ChangeAuth" => Number(1, 1),
        _ => [],
    };

    private static byte[] Number(int number, int value) => [.. Varint(number << 3), .. Varint(value)];

    private static byte[] Nested(int number, byte[] content) => [.. Varint((number << 3) | 2), .. Varint(content.Length), .. content];

    private static byte[] Varint(int value) => value < 0x80 ? [(byte)value] : [(byte)((value & 0x7F) | 0x80), .. Varint(value >> 7)];
}
