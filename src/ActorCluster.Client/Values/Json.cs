using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ActorCluster.Client;

/// <summary>Writes the bodies of requests. An application's values pass through <see cref="ValueSerializer"/> first.</summary>
internal static class Json
{
    private const int MaxDepth = 1000;

    private static readonly JsonWriterOptions Writing = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = MaxDepth,
    };

    /// <summary>The JSON of a part, byte for byte.</summary>
    public static Bytes Raw(JsonElement part) => JsonMarshal.GetRawUtf8Value(part).ToArray();

    /// <summary>JSON without the byte order mark that a saved file can begin with.</summary>
    public static ReadOnlySpan<byte> WithoutMark(Bytes json) => json.Span is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : json.Span;

    /// <summary>Writes a body.</summary>
    public static ReadOnlyMemory<byte> Write(Action<Utf8JsonWriter> write)
    {
        var body = new ArrayBufferWriter<byte>(initialCapacity: 512);
        using (var writer = new Utf8JsonWriter(body, Writing))
        {
            writer.WriteStartObject();
            write(writer);
            writer.WriteEndObject();
        }

        return body.WrittenMemory;
    }

    /// <summary>Writes a property that is a text.</summary>
    /// <exception cref="ArgumentException">The text has half of a surrogate pair.</exception>
    public static void WriteText(this Utf8JsonWriter writer, string name, string text) => writer.WriteString(name, ((Bytes)text).Span);

    /// <summary>Writes a property that is a list of texts.</summary>
    /// <exception cref="ArgumentException">A text has half of a surrogate pair.</exception>
    public static void WriteTexts(this Utf8JsonWriter writer, string name, IReadOnlyList<string> texts)
    {
        writer.WriteStartArray(name);
        foreach (var text in texts)
        {
            writer.WriteStringValue(((Bytes)text).Span);
        }

        writer.WriteEndArray();
    }

    /// <summary>Writes a property that is JSON.</summary>
    /// <exception cref="ActorClusterException">It is none.</exception>
    public static void WriteJson(this Utf8JsonWriter writer, string name, Bytes json)
    {
        writer.WritePropertyName(name);
        try
        {
            writer.WriteRawValue(WithoutMark(json));
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            throw new ActorClusterException(ErrorCodes.Invalid, $"the {name} is not JSON: {e.Message}");
        }
    }
}
