using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using CloudEventJson = ActorCluster.Events.CloudEventJson;
using EventRules = ActorCluster.Core.Events.EventRules;

namespace ActorCluster.Server.Cli.Events;

/// <summary>The input of <c>publish --envelope</c>: events with their own keys and types, as <c>subscribe</c> prints them.</summary>
internal static class EventEnvelopes
{
    private static readonly string[] Fields = ["data", "key", "type", "messageId", "headers", "encoding", "expiresAfterMs"];
    private static readonly string[] OfStoredEvents = ["offset", "at", "delivery", "version", "traceparent", "tracestate"];

    /// <param name="text">The envelope.</param>
    /// <param name="number">Which event of the input it is, from 1.</param>
    /// <param name="defaults">Has the fields that the envelope lacks.</param>
    /// <exception cref="FormatException">The text is no envelope.</exception>
    public static NewEvent Read(string text, long number, NewEvent defaults)
    {
        try
        {
            return Read(JsonElement.Parse(text, new() { MaxDepth = JsonText.MaxDepth }), defaults);
        }
        catch (Exception cause) when (cause is JsonException or FormatException or InvalidOperationException)
        {
            var syntax = JsonText.ProblemIn(Encoding.UTF8.GetBytes(text), JsonText.MaxDepth);
            var why = syntax is null ? cause.Message : $"it is not JSON: {syntax}";
            throw new FormatException($"--envelope: event {number} is refused: {why}", cause);
        }
    }

    private static NewEvent Read(JsonElement json, NewEvent defaults)
    {
        if (json.ValueKind != JsonValueKind.Object || !json.TryGetProperty("data", out var data))
        {
            var hint = json.ValueKind == JsonValueKind.Array ? "; jq -c '.[]' makes an event of each item of an array" : ", in lower case";
            throw new FormatException($"it must be an object with \"data\"{hint}");
        }

        if (json.EnumerateObject().CountBy(each => each.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
        {
            throw new FormatException($"it has \"{PlainText.OneLine(twice)}\" twice");
        }

        if (json.EnumerateObject().Select(each => each.Name).Except([.. Fields, .. OfStoredEvents]).FirstOrDefault() is { } unknown)
        {
            throw new FormatException($"\"{PlainText.OneLine(unknown)}\" is not known; there are {string.Join(", ", Fields)}");
        }

        var encoding = TextAt(json, "encoding");
        var bytes = encoding switch
        {
            null => (Bytes)data.GetRawText(),
            "base64" => data.GetBytesFromBase64(),
            _ => throw new FormatException("\"encoding\" can only be \"base64\""),
        };
        var read = new NewEvent(TextAt(json, "type") ?? defaults.Type, TextAt(json, "key") ?? defaults.Key, bytes)
        {
            IsBinary = encoding is not null,
            ExpiresAfter = TextAt(json, "expiresAfterMs") is { } ms ? Expiry(ms) : defaults.ExpiresAfter,
            MessageId = TextAt(json, "messageId") ?? defaults.MessageId,
            Headers = json.TryGetProperty("headers", out var headers) && headers.ValueKind != JsonValueKind.Null
                ? HeadersOf(headers, defaults.Headers)
                : defaults.Headers,
        };

        // An earlier release printed its data as base64 without saying so, and the copy would take that text for the content.
        return read.IsBinary || CloudEventJson.IsJson(read.Headers?.GetValueOrDefault(CloudEventJson.ContentTypeHeader))
            ? read
            : throw new FormatException("it is a CloudEvent whose data is not JSON: read and post it as a CloudEvent over HTTP");
    }

    private static TimeSpan Expiry(string text) => long.TryParse(text, out var ms) && ms is > 0 and <= EventRules.CenturyMs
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

    private static string? TextAt(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && TextOf(value, name) is { Length: > 0 } text ? text : null;

    /// <summary>Exports of databases often have numbers as keys.</summary>
    private static string? TextOf(JsonElement value, string name) => value.ValueKind switch
    {
        JsonValueKind.String or JsonValueKind.Null => value.GetString(),
        JsonValueKind.Number => value.GetRawText(),
        _ => throw new FormatException($"\"{PlainText.OneLine(name)}\" must be a string"),
    };
}
