using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Http;

/// <summary>Finds the field at which protobuf's JSON parser has failed. The parser's own message does not name it.</summary>
internal static class WrongFields
{
    /// <summary>Deeper than any command that people write. Each level is parsed again.</summary>
    private const int MaxDepth = 12;

    /// <summary>The first wrong field with its path, such as <c>operations[1].put.key is not base64</c>; null if there is none.</summary>
    public static string? Describe(JsonElement json, MessageDescriptor type) => InMessage(json, type, "", MaxDepth);

    private static string? InMessage(JsonElement json, MessageDescriptor type, string path, int depth)
    {
        if (json.ValueKind != JsonValueKind.Object || depth == 0)
        {
            return null;
        }

        foreach (var given in json.EnumerateObject())
        {
            if (ProblemOf($"{{{given}}}", type) is not { } problem)
            {
                continue;
            }

            var field = type.Fields.InDeclarationOrder()
                .FirstOrDefault(one => given.NameEquals(one.Name) || given.NameEquals(one.JsonName));
            if (field is null)
            {
                return path.Length == 0 ? problem : $"{path}: {problem}";
            }

            var place = path.Length == 0 ? given.Name : $"{path}.{given.Name}";
            return InField(given.Value, field, place, depth - 1) ?? $"{place}: {problem}";
        }

        return null;
    }

    private static string? InField(JsonElement json, FieldDescriptor field, string path, int depth) => field switch
    {
        { FieldType: FieldType.Bytes, IsRepeated: false } => $"{path} is not base64",
        { FieldType: FieldType.Message, IsRepeated: false } => InMessage(json, field.MessageType, path, depth),
        { FieldType: FieldType.Message, IsMap: false } when json.ValueKind == JsonValueKind.Array => json.EnumerateArray()
            .Select((item, index) => InMessage(item, field.MessageType, $"{path}[{index}]", depth))
            .FirstOrDefault(problem => problem is not null),
        _ => null,
    };

    private static string? ProblemOf(string json, MessageDescriptor type)
    {
        try
        {
            JsonParser.Default.Parse(json, type);
            return null;
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidJsonException)
        {
            return e.Message;
        }
    }
}
