using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using Google.Protobuf;
using Field = ActorCluster.Machine.Wire.Command;

namespace ActorCluster.StateMachine;

/// <summary>An operation with its declaration and its bytes.</summary>
internal readonly record struct ParsedOperation(DeclaredKind Kind, ReadOnlyMemory<byte> Content, Operation Value)
{
    /// <summary>Whether it is a further part of a <see cref="CompositeKind"/>, and so has the same bytes as the one before.</summary>
    public bool IsFurtherPart { get; init; }

    public OperationCost Cost => Kind.CostOf(Value);
}

/// <summary>Decodes a command's operations in order. The properties are complete after the last operation.</summary>
/// <param name="operations">The known kinds.</param>
/// <param name="bytes">Wire bytes of machine.proto's Command.</param>
/// <param name="isStrict">Whether to look for <see cref="Unknown"/>.</param>
internal struct CommandReader(OperationCatalog operations, ReadOnlyMemory<byte> bytes, bool isStrict)
{
    private WireReader _fields = new(bytes);
    private Queue<ParsedOperation>? _furtherParts;

    public long AtUnixMs { get; private set; }

    public RequestName Request { get; private set; }

    /// <summary>The first part that decoding has skipped or does not know.</summary>
    public string? Unknown { get; private set; }

    /// <summary>Whether an exception of this reader means that the bytes are not a command.</summary>
    public static bool IsMalformed(Exception cause) => cause is FormatException or InvalidProtocolBufferException;

    public ParsedOperation First() => Next(out var first) ? first : throw new FormatException("a command without operations");

    public bool Next(out ParsedOperation operation)
    {
        if (_furtherParts is not null && _furtherParts.TryDequeue(out operation))
        {
            return true;
        }

        while (_fields.Next())
        {
            switch (_fields.Field)
            {
                case Field.AtUnixMsFieldNumber:
                    AtUnixMs = _fields.Varint();
                    break;
                case Field.OperationsFieldNumber:
                    operation = Decode(_fields.Bytes());
                    return true;
                case Field.OriginFieldNumber:
                    Request = Request with { Origin = _fields.Fixed64() };
                    break;
                case Field.RequestFieldNumber:
                    Request = Request with { Number = _fields.Varint() };
                    break;
                default:
                    throw new FormatException($"a command has no field {_fields.Field}");
            }
        }

        operation = default;
        return false;
    }

    private ParsedOperation Decode(ReadOnlyMemory<byte> operation)
    {
        ParsedOperation? last = null;
        for (var reader = new WireReader(operation); reader.Next();)
        {
            var content = reader.Bytes();
            var kind = operations.Find(reader.Field) ?? throw new FormatException($"an operation has no kind {reader.Field}");
            if (kind is CompositeKind composite)
            {
                return last is null && !reader.Next() ? Split(composite, content) : throw new FormatException("an operation has two kinds");
            }

            var value = kind.Decode(content, isStrict, out var unknown);
            Unknown ??= isStrict && last is not null ? "an operation has two kinds" : unknown;
            last = new(kind, content, value);
        }

        return last ?? throw new FormatException("an operation without a kind");
    }

    private ParsedOperation Split(CompositeKind kind, ReadOnlyMemory<byte> content)
    {
        var parts = kind.Split(content);
        _furtherParts = new(parts.Count);
        for (var i = 1; i < parts.Count; i++)
        {
            _furtherParts.Enqueue(new(parts[i].Kind, content, parts[i].Value) { IsFurtherPart = true });
        }

        return new(parts[0].Kind, content, parts[0].Value);
    }
}
