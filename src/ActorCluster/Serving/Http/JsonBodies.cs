using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ActorCluster.Http;

/// <summary>Request bodies that are JSON, in any encoding that says what it is.</summary>
internal static class JsonBodies
{
    /// <exception cref="BadRequestException">The body is no JSON or no text; says where.</exception>
    public static async Task<JsonElement> ReadAsync(HttpContext context)
    {
        var json = await BytesAsync(context);
        try
        {
            return JsonElement.Parse(json.Span);
        }
        catch (JsonException e)
        {
            throw new BadRequestException($"the body is not JSON: {JsonText.ProblemIn(json.Span) ?? JsonText.ProblemOf(e)}");
        }
    }

    /// <summary>An object with no other fields than these.</summary>
    /// <exception cref="BadRequestException">It is none.</exception>
    public static async Task<JsonElement> ReadObjectAsync(HttpContext context, params string[] fields)
    {
        var body = await ReadAsync(context);
        return ProblemOfObject(body, "the body", fields) is { } problem ? throw new BadRequestException(problem) : body;
    }

    /// <summary>Why a value is not an object with only known fields; null if it is one.</summary>
    public static string? ProblemOfObject(JsonElement json, string what, IReadOnlyList<string> known)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            return $"{what} must be a JSON object";
        }

        return json.EnumerateObject().Select(NameOf).FirstOrDefault(name => !known.Contains(name)) is { } unknown
            ? $"{what} has \"{PlainText.OneLine(unknown)}\", which is not known; there are {string.Join(", ", known)}"
            : null;
    }

    /// <summary>The body as a text.</summary>
    /// <exception cref="BadRequestException">It is none; says where.</exception>
    public static async Task<string> TextAsync(HttpContext context) => Encoding.UTF8.GetString((await BytesAsync(context)).Span);

    /// <summary>The text under <paramref name="name"/>, which must be there.</summary>
    public static string Text(JsonElement body, string name) =>
        NotEmpty(Optional(body, name) is { ValueKind: JsonValueKind.String } value ? TextOf(value, name) : "", name);

    public static string NotEmpty(string text, string name) =>
        text.Length > 0 ? text : throw new BadRequestException($"the body needs \"{name}\", a string that is not empty");

    /// <summary>The text of a string, which stands under <paramref name="name"/>.</summary>
    public static string TextOf(JsonElement value, string name)
    {
        try
        {
            return value.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw new BadRequestException($"\"{name}\" is {value.GetRawText()}: half of a surrogate pair is no text");
        }
    }

    /// <summary>The whole number under <paramref name="name"/>; <paramref name="otherwise"/> where there is none, null: it must be there.</summary>
    public static long Number(JsonElement body, string name, long? otherwise)
    {
        var value = Optional(body, name);
        if (value is null && otherwise is not null) return otherwise.Value;
        return value is { } number && WholeOf(number) is { } whole
            ? whole
            : throw new BadRequestException($"the body needs \"{name}\", a whole number");
    }

    /// <summary>The whole number under <paramref name="name"/>, which must be there and within bounds.</summary>
    public static long Number(JsonElement body, string name, long min, long max) => Within(Number(body, name, null), name, min, max);

    public static long Within(long number, string name, long min = 0, long max = long.MaxValue) =>
        number >= min && number <= max
            ? number
            : throw new BadRequestException($"\"{name}\" is {number}; it must be from {min} to {max}");

    /// <summary>Null unless it is a whole number. 500.0 and 5e2 are: languages that compute with floats write them.</summary>
    public static long? WholeOf(JsonElement value) => value.ValueKind != JsonValueKind.Number ? null
        : value.TryGetInt64(out var whole) ? whole
        : value.TryGetDecimal(out var exact) && decimal.IsInteger(exact) && Math.Abs(exact) <= long.MaxValue ? (long)exact
        : null;

    /// <summary>What stands under <paramref name="name"/>; null where nothing does.</summary>
    public static JsonElement? Optional(JsonElement body, string name) =>
        body.ValueKind != JsonValueKind.Object ? throw new BadRequestException("the body must be a JSON object")
        : body.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value
        : null;

    /// <summary>A field's name.</summary>
    /// <exception cref="BadRequestException">It is no text.</exception>
    public static string NameOf(JsonProperty property)
    {
        try
        {
            return property.Name;
        }
        catch (InvalidOperationException)
        {
            throw new BadRequestException("the body has a name with half of a surrogate pair, which is no text");
        }
    }

    /// <exception cref="BadRequestException">The body is compressed.</exception>
    public static void RefusePacked(HttpRequest request)
    {
        if (request.Headers.ContentEncoding.ToString().ToLowerInvariant() is not ("" or "identity") and var packed)
        {
            throw new BadRequestException($"the body is packed with {packed}; send it as it is", StatusCodes.Status415UnsupportedMediaType);
        }
    }

    /// <summary>The body in UTF-8.</summary>
    private static async Task<ReadOnlyMemory<byte>> BytesAsync(HttpContext context)
    {
        RefusePacked(context.Request);
        var body = await RequestBodies.ReadAsync(context);
        var charset = MediaTypeHeaderValue.TryParse(context.Request.ContentType, out var type) ? type.Charset.Value?.Trim('"') : null;
        var declared = charset?.ToUpperInvariant() is null or "UTF-8" or "UTF8" ? null : EncodingOf(charset);

        // Nearly every body is plain UTF-8, and is not copied.
        if (declared is null && Utf8.IsValid(body.Span) && !body.Span.StartsWith(Encoding.UTF8.Preamble))
        {
            return body;
        }

        try
        {
            return Encoding.UTF8.GetBytes(TextInput.ReadAll(new MemoryStream(body.ToArray()), declared));
        }
        catch (FormatException e)
        {
            throw new BadRequestException(
                $"the body cannot be read: {e.Message}. Send UTF-8, or name the encoding in Content-Type, like charset=windows-1252");
        }
    }

    private static Encoding EncodingOf(string charset)
    {
        try
        {
            var (encoder, decoder) = (EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
            return CodePagesEncodingProvider.Instance.GetEncoding(charset, encoder, decoder)
                ?? Encoding.GetEncoding(charset, encoder, decoder);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new BadRequestException($"the encoding '{charset}' is not known; send UTF-8", StatusCodes.Status415UnsupportedMediaType);
        }
    }
}
