using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>Any event as a structured CloudEvent 1.0. Its headers <c>ce-NAME</c> are attributes; required ones are filled in.</summary>
internal static class CloudEventJson
{
    public const string MediaType = "application/cloudevents+json";
    public const string Prefix = "ce-";
    public const string ContentTypeHeader = Prefix + "datacontenttype";

    /// <summary>Marks bytes that leave as <c>data_base64</c>, even if they look like JSON or UTF-8.</summary>
    public const string BinaryHeader = Prefix + "data_base64";

    /// <summary>Data without a media type are JSON.</summary>
    public static bool IsJson(string? contentType) => contentType?.Split(';')[0].Trim() is not { Length: > 0 } type
        || type.EndsWith("/json", StringComparison.OrdinalIgnoreCase) || type.EndsWith("+json", StringComparison.OrdinalIgnoreCase);

    public static bool IsAttribute(string name) =>
        name is not ("" or "data") && name.All(each => char.IsAsciiLetterLower(each) || char.IsAsciiDigit(each));

    public static void Write(Utf8JsonWriter writer, string topic, Event each)
    {
        var attributes = AttributesOf(topic, each);
        writer.WriteStartObject();
        foreach (var (name, value) in attributes.Where(attribute => attribute.Value.Length > 0))
        {
            writer.WriteString(name, value);
        }

        var isBinary = each.Headers.ContainsKey(BinaryHeader);
        var isText = !isBinary && attributes.GetValueOrDefault("datacontenttype") is { } type && !IsJson(type)
            && (type.StartsWith("text/", StringComparison.OrdinalIgnoreCase) || type.Contains("xml", StringComparison.OrdinalIgnoreCase));
        if (!isBinary && EventJson.JsonOf(each) is { } json)
        {
            writer.WritePropertyName("data");
            writer.WriteRawValue(json.Span, skipInputValidation: true);
        }
        else if (isText && Utf8.IsValid(each.Data.Span) && !each.Data.Span.Contains((byte)0)) // UTF-16 has such bytes.
        {
            writer.WriteString("data", each.Data.Span);
        }
        else if (!each.Data.IsEmpty)
        {
            writer.WriteBase64String("data_base64", each.Data.Span);
        }

        writer.WriteEndObject();
    }

    private static Dictionary<string, string> AttributesOf(string topic, Event each)
    {
        Dictionary<string, string> attributes = new()
        {
            ["specversion"] = "1.0",
            ["id"] = each.Offset.ToString(),
            ["source"] = $"/v1/topics/{topic}",
            ["type"] = each.Type.Length > 0 ? each.Type : "actorcluster.event",
            ["time"] = DateTimeOffset.FromUnixTimeMilliseconds(each.AtUnixMs).UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
            ["partitionkey"] = each.Key,
            ["offset"] = each.Offset.ToString(),
            ["traceparent"] = each.Trace?.Parent ?? "",
            ["tracestate"] = each.Trace?.State ?? "",
        };
        foreach (var (name, value) in each.Headers)
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && IsAttribute(name[Prefix.Length..]) && value.Length > 0)
            {
                attributes[name[Prefix.Length..]] = value;
            }
        }

        return attributes;
    }
}
