using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <summary>Writes <see cref="Bytes"/> as a string, or as <c>{"base64": "…"}</c>. It is public for source-generated serializers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BytesConverter : JsonConverter<Bytes>
{
    private const string Base64 = "base64";

    /// <inheritdoc />
    public override Bytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String)
        {
            return reader.GetString()!;
        }

        var json = JsonElement.ParseValue(ref reader);
        return json.ValueKind == JsonValueKind.Object && json.TryGetProperty(Base64, out var encoded)
            && encoded.ValueKind == JsonValueKind.String && encoded.TryGetBytesFromBase64(out var bytes)
                ? bytes
                : throw new JsonException($"bytes are a string, or an object with \"{Base64}\"");
    }

    /// <inheritdoc />
    public override void Write(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        if (Utf8.IsValid(value.Span))
        {
            writer.WriteStringValue(value.Span);
            return;
        }

        writer.WriteStartObject();
        writer.WriteBase64String(Base64, value.Span);
        writer.WriteEndObject();
    }

    /// <inheritdoc />
    public override Bytes ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString()!;

    /// <inheritdoc />
    public override void WriteAsPropertyName(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        if (!Utf8.IsValid(value.Span))
        {
            throw new JsonException("bytes that are not UTF-8 cannot be the name of a property");
        }

        writer.WritePropertyName(value.Span);
    }
}

/// <summary>Writes <see cref="Bytes"/> that hold JSON as that JSON. It is public for source-generated serializers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EmbeddedJsonConverter : JsonConverter<Bytes>
{
    /// <inheritdoc />
    public override Bytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Json.Raw(JsonElement.ParseValue(ref reader));

    /// <inheritdoc />
    public override void Write(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        if (Utf8.IsValid(value.Span) && JsonSyntax.ProblemOf(value.Span) is null)
        {
            writer.WriteRawValue(value.Span, skipInputValidation: true);
        }
        else
        {
            new BytesConverter().Write(writer, value, options);
        }
    }
}
