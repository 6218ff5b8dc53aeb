using System.Globalization;
using System.Text.Json;

namespace ActorCluster.Client.Topics.Files;

/// <summary>Reads an event from an object with its data and its other fields, as a node prints it.</summary>
internal static class EventEnvelope
{
    private const long CenturyMs = 36_500 * TimeSpan.TicksPerDay / TimeSpan.TicksPerMillisecond;

    private static readonly string[] Fields = ["data", "key", "type", "messageId", "headers", "encoding", "expiresAfterMs"];

    private static readonly string[] OfStoredEvents =
        ["offset", "at", "delivery", "version", "traceparent", "tracestate", "kafka", "afterErasure", "pendingFor", "backslash"];

    /// <param name="json">The envelope.</param>
    /// <param name="defaults">Has the fields that the envelope lacks.</param>
    /// <param name="alsoRead">The fields of stored events that the caller reads, for the error about an unknown field.</param>
    /// <exception cref="FormatException">It is no envelope.</exception>
    /// <exception cref="InvalidOperationException">A text has half of a surrogate pair.</exception>
    public static NewEvent Read(JsonElement json, NewEvent defaults, params string[] alsoRead)
    {
        if (json.ValueKind != JsonValueKind.Object || !json.TryGetProperty("data", out var data))
        {
            var hint = json.ValueKind == JsonValueKind.Array ? "; jq -c '.[]' makes an event of each item of an array" : ", in lower case";
            throw new FormatException($"it must be an object with \"data\"{hint}");
        }

        CheckNames(json, alsoRead);
        var encoding = TextAt(json, "encoding");
        var bytes = encoding switch
        {
            null => (Bytes)data.GetRawText(),
            "base64" when data.ValueKind == JsonValueKind.String && data.TryGetBytesFromBase64(out var decoded) => (Bytes)decoded,
            "base64" => throw new FormatException("with \"encoding\", \"data\" must be a string in base64"),
            _ => throw new FormatException("\"encoding\" can only be \"base64\""),
        };
        return new(TextAt(json, "type") ?? defaults.Type, TextAt(json, "key") ?? defaults.Key, bytes)
        {
            IsBinary = encoding is not null,
            ExpiresAfter = TextAt(json, "expiresAfterMs") is { } ms ? Expiry(ms) : defaults.ExpiresAfter,
            MessageId = TextAt(json, "messageId") ?? defaults.MessageId,
            Headers = json.TryGetProperty("headers", out var headers) && headers.ValueKind != JsonValueKind.Null
                ? HeadersOf(headers, defaults.Headers)
                : defaults.Headers,
        };
    }

    /// <summary>Null if the field is missing, null or empty.</summary>
    public static string? TextAt(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && TextOf(value, name) is { Length: > 0 } text ? text : null;

    private static void CheckNames(JsonElement json, string[] alsoRead)
    {
        HashSet<string> names = [];
        foreach (var name in json.EnumerateObject().Select(each => each.Name))
        {
            if (!names.Add(name))
            {
                throw new FormatException($"it has \"{name}\" twice");
            }

            if (!Fields.Contains(name) && !OfStoredEvents.Contains(name))
            {
                throw new FormatException($"\"{name}\" is not known; there are {string.Join(", ", Fields.Concat(alsoRead))}");
            }
        }
    }

    private static TimeSpan Expiry(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var ms) && ms is > 0 and <= CenturyMs
            ? TimeSpan.FromMilliseconds(ms)
            : throw new FormatException("\"expiresAfterMs\" must be a whole number from 1 to a century");

    private static Dictionary<string, string> HeadersOf(JsonElement json, IReadOnlyDictionary<string, string>? defaults)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException("\"headers\" must be an object of strings");
        }

        var headers = defaults?.ToDictionary() ?? [];
        foreach (var header in json.EnumerateObject())
        {
            if (TextOf(header.Value, header.Name) is { } value)
            {
                headers[header.Name] = value;
            }
        }

        return headers;
    }

    /// <summary>Exports of databases often have numbers as keys.</summary>
    private static string? TextOf(JsonElement value, string name) => value.ValueKind switch
    {
        JsonValueKind.String or JsonValueKind.Null => value.GetString(),
        JsonValueKind.Number => value.GetRawText(),
        _ => throw new FormatException($"\"{name}\" must be a string"),
    };
}
