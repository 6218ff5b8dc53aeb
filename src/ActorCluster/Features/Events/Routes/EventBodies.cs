using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Events;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>
/// Events as they are published. A body is a <see cref="PublishBody"/>, or one event with the options of one. An event is a
/// <see cref="NewEventBody"/>, or any other JSON value, which is then its data.
/// Users' own data often have a "messageId" or "headers", so fields beyond "type", "key" and "data" count only if the request asks.
/// Such a request means its envelopes: a field that is not known is refused there, because it would cost the event its key and its ID.
/// </summary>
internal static class EventBodies
{
    public const string Expected = "expectedLastOffset";
    public const string Envelope = "envelope";
    public const string NoEvents = "\"events\" must be an array with at least one event";

    private static readonly string[] PlainFields = ["type", "key", "data"];
    private static readonly string[] PlainListFields = ["events"];
    private static readonly string[] EventFields = [.. PlainFields, "messageId", "headers", "encoding", "expiresAfterMs"];
    private static readonly string[] SingleFields = [.. EventFields, .. PublishOptions.Fields];
    private static readonly string[] ListFields = ["events", .. PublishOptions.Fields];
    public static readonly string[] BatchFields = [.. ListFields, "topic"];

    /// <summary>The events of a body, each with its data as it came.</summary>
    /// <exception cref="BadRequestException">There are no events in it, or a field has the wrong type.</exception>
    public static Publish Read(string topic, JsonElement body, bool isEnvelope) =>
        Is(body, "events", isEnvelope ? ListFields : PlainListFields, isEnvelope) ? List(topic, body, isEnvelope)
        : Is(body, "data", isEnvelope ? SingleFields : PlainFields, isEnvelope)
            ? PublishOptions.Read(body, new Publish(topic, [Described(body)]))
        : new Publish(topic, [new NewEvent("", "", Raw(body))]);

    public static bool IsEnvelope(HttpRequest request) => QueryParameters.Flag(request, Envelope) ?? false;

    /// <summary>Reads as the request asks, and warns of an envelope that is taken for data.</summary>
    public static (Publish Publish, string[] Warnings) Read(string topic, JsonElement body, HttpRequest request)
    {
        var read = Read(topic, body, IsEnvelope(request));
        return (read, Warnings(request, body, read.Events));
    }

    private static string[] Warnings(HttpRequest request, JsonElement body, IReadOnlyList<NewEvent> read)
    {
        if (IsEnvelope(request))
        {
            return read.Any(each => each is { Key: "", Type: "", MessageId: "" }) && EventsIn(body).Any(LacksData)
                ? ["an object with key, type, messageId or headers has no \"data\", so it was stored whole, without a key or an ID"]
                : [];
        }

        // The search spares nearly all requests a second walk through their JSON.
        var mayHaveOne = read.Any(each => each.Data.Span.IndexOf("\"data\""u8) >= 0 || each.Data.Span.IndexOf("\"events\""u8) >= 0);
        return mayHaveOne && QueryParameters.Flag(request, Envelope) is null && HasEnvelope(body)
            ? [$"an object with messageId, headers, {Expected}, expectedVersions, delayMs or another option was stored whole, "
                + "without a key or an ID: "
                + "add ?envelope=true to have its fields read, or ?envelope=false if it is your own data"]
            : [];
    }

    /// <summary>{"batches": [list, …]}, each list with its "topic".</summary>
    public static async Task<IReadOnlyList<Publish>> ReadBatchesAsync(HttpContext context) =>
        JsonBodies.Optional(await JsonBodies.ReadObjectAsync(context, "batches"), "batches") is { ValueKind: JsonValueKind.Array } all
            ? [.. all.EnumerateArray().Select(ReadBatch)]
            : throw new BadRequestException("the body needs \"batches\", an array");

    private static bool HasEnvelope(JsonElement body) => Is(body, "events", PlainListFields, isEnvelope: false)
        ? body.GetProperty("events").EnumerateArray().Any(NeedsEnvelope)
        : Is(body, "events", ListFields, isEnvelope: false) || NeedsEnvelope(body);

    private static IEnumerable<JsonElement> EventsIn(JsonElement body) =>
        Is(body, "events", ListFields, isEnvelope: false) ? body.GetProperty("events").EnumerateArray() : new[] { body };

    private static bool LacksData(JsonElement json) => json.ValueKind == JsonValueKind.Object
        && !json.EnumerateObject().Any(each => NameOf(each) == "data")
        && json.EnumerateObject().Any(each => NameOf(each) is { } name && EventFields.Contains(name));

    private static bool NeedsEnvelope(JsonElement json) =>
        Is(json, "data", SingleFields, isEnvelope: false) && !Is(json, "data", PlainFields, isEnvelope: false);

    public static Publish ReadBatch(JsonElement batch, int index)
    {
        if (Is(batch, "events", BatchFields, isEnvelope: false))
        {
            return List(EventRequests.Addressable(JsonBodies.Text(batch, "topic")), batch, isEnvelope: true);
        }

        var names = batch.ValueKind == JsonValueKind.Object ? batch.EnumerateObject().Select(JsonBodies.NameOf) : [];
        var problem = names.Except(BatchFields).FirstOrDefault() is { } unknown ? $"has '{PlainText.OneLine(unknown)}'" : "is wrong";
        throw new BadRequestException(
            $"batch {index + 1} {problem}: a batch must be an object with \"topic\", \"events\" and nothing else but "
            + string.Join(", ", PublishOptions.Fields.Select(field => $"\"{field}\"")));
    }

    private static Publish List(string topic, JsonElement body, bool isEnvelope) =>
        body.GetProperty("events") is { ValueKind: JsonValueKind.Array } events && events.GetArrayLength() > 0
            ? PublishOptions.Read(body, new Publish(topic, [.. events.EnumerateArray().Select(each => One(each, isEnvelope))]))
            : throw new BadRequestException(NoEvents);

    private static NewEvent One(JsonElement json, bool isEnvelope) =>
        Is(json, "data", isEnvelope ? EventFields : PlainFields, isEnvelope) ? Described(json) : new NewEvent("", "", Raw(json));

    private static NewEvent Described(JsonElement json)
    {
        var (data, encoding) = (json.GetProperty("data"), TextAt(json, "encoding"));
        var described = new NewEvent(TextAt(json, "type"), TextAt(json, "key"), encoding == "" ? Raw(data) : Decoded(data, encoding))
        {
            MessageId = TextAt(json, "messageId"),
            IsBinary = encoding != "",
            ExpiresAfterMs = JsonBodies.Number(json, "expiresAfterMs", 0),
        };
        if (JsonBodies.Optional(json, "headers") is not { } given)
        {
            return described;
        }

        if (given.ValueKind != JsonValueKind.Object)
        {
            throw new BadRequestException("an event's \"headers\" must be an object of strings");
        }

        Dictionary<string, string> headers = [];
        foreach (var header in given.EnumerateObject().Where(header => header.Value.ValueKind != JsonValueKind.Null))
        {
            headers[JsonBodies.NameOf(header)] = TextOf(header.Value, $"headers.{header.Name}");
        }

        return described with { Headers = headers };
    }

    private static byte[] Decoded(JsonElement data, string encoding) =>
        encoding != "base64" ? throw new BadRequestException("an event's \"encoding\" can only be \"base64\"")
        : data.ValueKind == JsonValueKind.String && data.TryGetBytesFromBase64(out var bytes) ? bytes
        : throw new BadRequestException("with \"encoding\", an event's \"data\" must be a string in base64");

    private static byte[] Raw(JsonElement json) => JsonMarshal.GetRawUtf8Value(json).ToArray();

    private static string TextAt(JsonElement json, string name) => JsonBodies.Optional(json, name) is { } value ? TextOf(value, name) : "";

    private static string TextOf(JsonElement value, string name) => value.ValueKind == JsonValueKind.String
        ? JsonBodies.TextOf(value, name)
        : throw new BadRequestException($"an event's \"{name}\" must be a string");

    /// <summary>Whether it is an object with one field, and no others than some.</summary>
    /// <exception cref="BadRequestException">It is meant as an envelope, and has another field.</exception>
    private static bool Is(JsonElement json, string required, string[] allowed, bool isEnvelope)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            return false;
        }

        foreach (var property in json.EnumerateObject())
        {
            if (NameOf(property) is not { } name || !allowed.Contains(name))
            {
                return isEnvelope && json.EnumerateObject().Any(each => NameOf(each) == required)
                    ? throw new BadRequestException(
                        $"an object with \"{required}\" has \"{NameOf(property)}\", which is not known; "
                        + $"there are {string.Join(", ", allowed)}. If it is your own data, send it as {{\"data\": …}}")
                    : false;
            }
        }

        return json.TryGetProperty(required, out _);
    }

    /// <summary>A name with half of a surrogate pair is no text, and none of ours.</summary>
    private static string? NameOf(JsonProperty property)
    {
        try
        {
            return property.Name;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }
}
