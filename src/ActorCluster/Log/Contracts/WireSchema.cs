using System.Collections.Concurrent;
using ActorCluster.Core.Records;
using Google.Protobuf.Reflection;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorCluster.Contracts;

/// <summary>Finds the fields and enum values that a generated parser accepts without knowing them. Thread-safe.</summary>
internal sealed class WireSchema
{
    private static readonly ConcurrentDictionary<MessageDescriptor, WireSchema> Schemas = [];

    private readonly string _name;
    private readonly Dictionary<int, KnownField> _fields;

    private WireSchema(MessageDescriptor message)
    {
        _name = message.Name;
        _fields = message.Fields.InDeclarationOrder().ToDictionary(each => each.FieldNumber, each => new KnownField(each));
    }

    public static WireSchema Of(MessageDescriptor message) => Schemas.GetOrAdd(message, each => new WireSchema(each));

    /// <summary>Names the first unknown part at any depth; null if there is none.</summary>
    /// <param name="message">Bytes that the generated parser has accepted, which limits their depth.</param>
    public string? FindUnknown(ReadOnlyMemory<byte> message)
    {
        for (var reader = new WireReader(message); reader.Next();)
        {
            if (!_fields.TryGetValue(reader.Field, out var known) || !known.Accepts((WireType)reader.WireType))
            {
                return $"{_name} has no field {reader.Field}";
            }

            if (known.FindUnknown(ref reader) is { } unknown)
            {
                return unknown;
            }
        }

        return null;
    }

    private sealed class KnownField(FieldDescriptor descriptor)
    {
        private readonly WireType _wireType = descriptor.FieldType switch
        {
            FieldType.Message or FieldType.String or FieldType.Bytes => WireType.LengthDelimited,
            FieldType.Fixed64 or FieldType.SFixed64 or FieldType.Double => WireType.Fixed64,
            FieldType.Fixed32 or FieldType.SFixed32 or FieldType.Float => WireType.Fixed32,
            _ => WireType.Varint,
        };

        private WireSchema? _nested;

        public bool Accepts(WireType type) => type == _wireType || (descriptor.IsRepeated && type == WireType.LengthDelimited);

        public string? FindUnknown(ref WireReader reader)
        {
            switch (descriptor.FieldType)
            {
                case FieldType.Message:
                    return (_nested ??= Of(descriptor.MessageType)).FindUnknown(reader.Bytes());
                case FieldType.Enum:
                    var value = (int)reader.Varint();
                    return descriptor.EnumType.FindValueByNumber(value) is null
                        ? $"{descriptor.ContainingType.Name}.{descriptor.Name} has no value {value}"
                        : null;
                default:
                    reader.Skip();
                    return null;
            }
        }
    }
}
