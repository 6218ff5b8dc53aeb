using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Core.Events;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ActorCluster.Events.Routes;

/// <summary>Reads CloudEvents 1.0 in the three modes of their HTTP binding: binary, structured and batched.</summary>
internal static class CloudEventBodies
{
    public const string BatchType = "application/cloudevents-batch+json";

    private static readonly string[] Required = ["specversion", "id", "source", "type"];
    private static readonly string[] AsciiLookalikes = ["utf-16", "utf16", "ucs-2", "utf-7", "iso-2022"];

    /// <summary>The headers that the binary mode needs.</summary>
    public static IEnumerable<QueryParameter> Headers => Required.Select(name => new QueryParameter($"ce-{name}", typeof(string))
    {
        Description = "For a CloudEvent in binary mode: the body is its data, and each attribute is a header ce-NAME",
    });

    /// <summary>
    /// How the server is to read a header; null: as always. Attributes should be percent-encoded, but the SDK for JavaScript sends
    /// "Müller" in Latin-1, which the server would refuse without a reason.
    /// </summary>
    public static Encoding? EncodingOf(string header) =>
        header.StartsWith(CloudEventJson.Prefix, StringComparison.OrdinalIgnoreCase) ? Encoding.Latin1 : null;

    public static bool Takes(HttpRequest request) => IsStructured(request) || request.Headers.ContainsKey("ce-specversion");

    /// <exception cref="BadRequestException">They are no CloudEvents.</exception>
    public static async Task<IReadOnlyList<NewEvent>> ReadAsync(HttpContext context)
    {
        if (!IsStructured(context.Request))
        {
            return [await BinaryAsync(context)];
        }

        return context.Request.ContentType!.Split(';')[0].Trim().ToLowerInvariant() switch
        {
            CloudEventJson.MediaType => [Structured(await JsonBodies.ReadAsync(context))],
            BatchType => await JsonBodies.ReadAsync(context) is { ValueKind: JsonValueKind.Array } batch
                ? [.. batch.EnumerateArray().Select(Structured)]
                : throw new BadRequestException("a batch of CloudEvents must be a JSON array"),
            var other => throw new BadRequestException(
                $"{other} is not served: send {CloudEventJson.MediaType} or {BatchType}", StatusCodes.Status415UnsupportedMediaType),
        };
    }

    /// <summary>Mistakes that are not refused, because earlier releases took such requests.</summary>
    public static IEnumerable<string> Warnings(HttpRequest request, IReadOnlyList<NewEvent> events)
    {
        if (!Takes(request))
        {
            return request.Headers.ContainsKey("ce-id") || request.Headers.ContainsKey("ce-type")
                ? ["the headers ce-… are ignored: a CloudEvent needs ce-specversion"]
                : [];
        }

        return from each in events
               let time = each.Headers.GetValueOrDefault("ce-time")
               where time is not null && !DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out _)
               select $"the CloudEvent's time is '{PlainText.OneLine(time)}'; its readers expect one like 2030-01-31T12:00:00Z";
    }

    private static bool IsStructured(HttpRequest request) =>
        request.ContentType?.StartsWith("application/cloudevents", StringComparison.OrdinalIgnoreCase) == true;

    private static async Task<NewEvent> BinaryAsync(HttpContext context)
    {
        var request = context.Request;
        JsonBodies.RefusePacked(request);
        var attributes = request.Headers.Where(header => header.Key.StartsWith(CloudEventJson.Prefix, StringComparison.OrdinalIgnoreCase))
            .ToDictionary(each => each.Key[CloudEventJson.Prefix.Length..].ToLowerInvariant(), each => Decode(AsSent($"{each.Value}")));
        var body = (await RequestBodies.ReadAsync(context)).ToArray();
        if (request.ContentType is not { Length: > 0 } type)
        {
            return EventOf(attributes, body);
        }

        var isJson = CloudEventJson.IsJson(type) && body.Length > 0;
        attributes["datacontenttype"] = isJson ? WithoutCharset(type) : type;
        request.Body = new MemoryStream(body);
        var read = EventOf(attributes, isJson ? JsonMarshal.GetRawUtf8Value(await JsonBodies.ReadAsync(context)).ToArray() : body);
        return !isJson && MayLookLikeAscii(type) ? AsBinary(read) : read;
    }

    /// <summary>JSON is stored in UTF-8, however it came.</summary>
    private static string WithoutCharset(string type) =>
        string.Join(';', type.Split(';').Where(part => !part.Trim().StartsWith("charset=", StringComparison.OrdinalIgnoreCase))).Trim();

    /// <summary>For example, 你好 in UTF-16 has the bytes of <c>`O}Y</c>.</summary>
    private static bool MayLookLikeAscii(string type) => MediaTypeHeaderValue.TryParse(type, out var parsed)
        && AsciiLookalikes.Any(name => HeaderUtilities.RemoveQuotes(parsed.Charset).StartsWith(name, StringComparison.OrdinalIgnoreCase));

    private static NewEvent AsBinary(NewEvent read) =>
        read with { Headers = new Dictionary<string, string>(read.Headers) { [CloudEventJson.BinaryHeader] = "true" } };

    /// <summary>Reads a header as UTF-8 if its bytes are that.</summary>
    private static string AsSent(string header) =>
        header.All(letter => letter <= byte.MaxValue) && Encoding.Latin1.GetBytes(header) is var bytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : header;

    private static string Decode(string header) =>
        Uri.UnescapeDataString(HeaderUtilities.IsQuoted(header) ? HeaderUtilities.UnescapeAsQuotedString(header).ToString() : header);

    private static NewEvent Structured(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw new BadRequestException("a CloudEvent must be a JSON object");
        }

        Dictionary<string, string> attributes = [];
        foreach (var property in json.EnumerateObject())
        {
            if (JsonBodies.NameOf(property) is not ("data" or "data_base64") and var name && property.Value.ValueKind != JsonValueKind.Null)
            {
                attributes[name] = property.Value.ValueKind switch
                {
                    JsonValueKind.String => JsonBodies.TextOf(property.Value, name),
                    JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => property.Value.GetRawText(),
                    _ => throw new BadRequestException($"the attribute \"{name}\" of a CloudEvent must be a string, number or boolean"),
                };
            }
        }

        var contentType = attributes.GetValueOrDefault("datacontenttype");
        var read = EventOf(attributes, DataOf(json, contentType));
        return JsonBodies.Optional(json, "data_base64") is not null && (string.IsNullOrEmpty(contentType) || MayLookLikeAscii(contentType))
            ? AsBinary(read)
            : read;
    }

    private static byte[] DataOf(JsonElement json, string? contentType)
    {
        if (JsonBodies.Optional(json, "data_base64") is { } encoded)
        {
            return JsonBodies.Optional(json, "data") is null && encoded.ValueKind == JsonValueKind.String
                && System.Buffers.Text.Base64.IsValid(JsonBodies.TextOf(encoded, "data_base64"))
                ? Convert.FromBase64String(encoded.GetString()!)
                : throw new BadRequestException("\"data_base64\" must be a string in base64, and there must be no \"data\" beside it");
        }

        return !json.TryGetProperty("data", out var data) || (data.ValueKind == JsonValueKind.Null && !CloudEventJson.IsJson(contentType))
            ? []
            : data.ValueKind == JsonValueKind.String && !CloudEventJson.IsJson(contentType)
            ? Encoding.UTF8.GetBytes(JsonBodies.TextOf(data, "data"))
            : JsonMarshal.GetRawUtf8Value(data).ToArray();
    }

    /// <summary>A CloudEvent is named by its source and its ID together.</summary>
    private static NewEvent EventOf(Dictionary<string, string> attributes, byte[] data)
    {
        if (Required.FirstOrDefault(name => attributes.GetValueOrDefault(name, "").Length == 0) is { } missing)
        {
            throw new BadRequestException($"a CloudEvent needs the attribute \"{missing}\"");
        }

        if (attributes["specversion"] != "1.0")
        {
            throw new BadRequestException($"the CloudEvent's specversion is '{attributes["specversion"]}'; 1.0 is served");
        }

        if (attributes.Keys.FirstOrDefault(name => !CloudEventJson.IsAttribute(name)) is { } wrong)
        {
            throw new BadRequestException(
                $"\"{wrong}\" cannot be an attribute of a CloudEvent: use lower-case letters and digits, and not the name \"data\"");
        }

        var key = attributes.GetValueOrDefault("partitionkey") is { Length: > 0 } own ? own : attributes.GetValueOrDefault("subject", "");
        return new NewEvent(attributes["type"], key, data)
        {
            MessageId = $"{attributes["source"].Replace(" ", "%20", StringComparison.Ordinal)} {attributes["id"]}",
            Headers = attributes.Where(each => each.Key != "type")
                .ToDictionary(each => CloudEventJson.Prefix + each.Key, each => each.Value),
        };
    }
}
