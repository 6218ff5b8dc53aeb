using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Values;

/// <summary>Writes requests and reads responses. An application's values pass through <see cref="ValueSerializer"/> first.</summary>
internal static class Json
{
    /// <summary>Data of an event can be 1000 levels deep, and stand in a few levels of the answer's own.</summary>
    public const int MaxDepth = 1010;

    /// <summary>A null is left out. It gets the cluster's default, and an earlier release refuses fields that it does not know.</summary>
    private static readonly JsonSerializerOptions Plain = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = MaxDepth,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
        Converters = { new JsonStringEnumConverter() },
    };

    private static readonly JsonSerializerOptions Exact = new(Plain)
    {
        Converters = { new StrictText(), new Verbatim<Bytes>(json => json), new Verbatim<JsonElement>(Raw) },
    };

    /// <summary>The JSON of a part, byte for byte.</summary>
    public static Bytes Raw(JsonElement part) => JsonMarshal.GetRawUtf8Value(part).ToArray();

    /// <summary>JSON without the byte order mark that a saved file can begin with.</summary>
    public static ReadOnlySpan<byte> WithoutMark(Bytes json) => json.Span is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : json.Span;

    /// <summary>Writes a body. Its <see cref="JsonElement"/> and <see cref="Bytes"/> members are JSON, and are copied unchecked.</summary>
    /// <exception cref="ArgumentException">A string has half of a surrogate pair.</exception>
    public static ReadOnlyMemory<byte> Of(object body) => JsonSerializer.SerializeToUtf8Bytes(body, Exact);

    /// <summary>Writes a body, and replaces half of a surrogate pair, such as a shortened error message can have.</summary>
    public static ReadOnlyMemory<byte> Lenient(object body) => JsonSerializer.SerializeToUtf8Bytes(body, Plain);

    /// <summary>An application's JSON as the member of a body.</summary>
    /// <exception cref="ActorClusterException">It is not JSON.</exception>
    public static JsonElement Parse(string name, Bytes json)
    {
        try
        {
            return JsonElement.Parse(WithoutMark(json));
        }
        catch (JsonException e)
        {
            throw new ActorClusterException(ErrorCodes.Invalid, $"the {name} is not JSON: {e.Message}");
        }
    }

    public static string WordOf(Enum value) => value.ToString().ToLowerInvariant();

    public static T ParseWord<T>(string? word)
        where T : struct, Enum => Enum.Parse<T>(word!, ignoreCase: true);

    public static T Read<T>(this JsonElement json) => json.Deserialize<T>(Plain)!;

    public static T Read<T>(this JsonElement json, string name) => json.GetProperty(name).Read<T>();

    /// <summary>Returns null if the field is absent or null.</summary>
    public static JsonElement? Optional(this JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string? Text(this JsonElement json, string name) => json.Optional(name)?.GetString();

    private sealed class Verbatim<T>(Func<T, Bytes> jsonOf) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteRawValue(jsonOf(value).Span, skipInputValidation: true);
    }

    private sealed class StrictText : JsonConverter<string>
    {
        /// <summary>A null in a list or a map is refused too.</summary>
        public override bool HandleNull => true;

        public override string? Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(((Bytes)value).Span);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WritePropertyName(((Bytes)value).Span);
    }
}
