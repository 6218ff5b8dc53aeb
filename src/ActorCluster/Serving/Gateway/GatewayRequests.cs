using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Gateway;

/// <summary>
/// Reads a request of the JSON gateway as etcd does. Protobuf's parser alone rounds 64-bit numbers that have no quotes, such as the IDs of
/// leases; and if it is told to pass over unknown fields, it also takes a mistyped comparison for the default one.
/// </summary>
internal static class GatewayRequests
{
    /// <exception cref="InvalidProtocolBufferException">The JSON is no such message.</exception>
    public static IMessage Parse(JsonElement json, MessageDescriptor type) =>
        JsonParser.Default.Parse(Known(json, type)?.ToJsonString() ?? "{}", type);

    private static JsonNode? Known(JsonElement json, MessageDescriptor type)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            return JsonSerializer.SerializeToNode(json);
        }

        var known = new JsonObject();
        foreach (var given in json.EnumerateObject().Where(given => given.Value.ValueKind != JsonValueKind.Null))
        {
            if (type.Fields.InDeclarationOrder().FirstOrDefault(one => given.Name == one.Name || given.Name == one.JsonName) is { } field)
            {
                known[field.Name] = ValueOf(given.Value, field);
            }
        }

        return known;
    }

    private static JsonNode? ValueOf(JsonElement json, FieldDescriptor field) => (json.ValueKind, field.FieldType) switch
    {
        (JsonValueKind.Array, _) => new JsonArray([.. json.EnumerateArray().Select(item => ValueOf(item, field))]),
        (JsonValueKind.Number, FieldType.Int64 or FieldType.UInt64) => json.GetRawText(),
        (JsonValueKind.String, FieldType.Bytes) => StandardBase64(json.GetString()!, field),
        (_, FieldType.Message) => Known(json, field.MessageType),
        _ => JsonSerializer.SerializeToNode(json),
    };

    /// <summary>etcd also takes the alphabet for URLs, and needs no padding.</summary>
    private static string StandardBase64(string text, FieldDescriptor field)
    {
        if (Base64.IsValid(text))
        {
            return text;
        }

        var digits = text.ReplaceLineEndings("").Replace('-', '+').Replace('_', '/');
        var padded = digits.PadRight((digits.Length + 3) / 4 * 4, '=');
        return Convert.TryFromBase64String(padded, new byte[padded.Length], out _)
            ? padded
            : throw new JsonException($"'{field.Name}' is not base64");
    }
}
