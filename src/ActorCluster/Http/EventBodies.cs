using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Core.Events;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>
/// Events as they are published. A body is {"events": [event, …], "expectedLastOffset"?}, or one event. An event is
/// {"data", "type"?, "key"?, "messageId"?, "headers"?}, or any other JSON value, which is then its data.
/// Users' own data often have a "messageId" or "headers", so these and "expectedLastOffset" count only if the request asks for that.
/// </summary>
internal static class EventBodies
{
    public const string Expected = "expectedLastOffset";
    public const string Envelope = "envelope";

    private static readonly string[] PlainFields = ["type", "key", "data"];
    private static readonly string[] PlainListFields = ["events"];
    private static readonly string[] EventFields = [.. PlainFields, "messageId", "headers"];
    private static readonly string[] SingleFields = [.. EventFields, Expected];
    private static readonly string[] ListFields = ["events", Expected];
    private static readonly string[] BatchFields = [.. ListFields, "topic"];

    /// <summary>The events of a body, each with its data as it came.</summary>
    /// <exception cref="BadRequestException">There are no events in it, or a field has the wrong type.</exception>
    public static Publish Read(string topic, JsonElement body, bool isEnvelope) =>
        Is(body, "events", isEnvelope ? ListFields : PlainListFields) ? List(topic, body, isEnvelope ? EventFields : PlainFields)
        : Is(body, "data", isEnvelope ? SingleFields : PlainFields)
            ? new Publish(topic, [Described(body)]) { ExpectedLast = ExpectedOf(body) }
        : new Publish(topic, [new NewEvent("", "", Raw(body))]);

    public static bool IsEnvelope(HttpRequest request) => QueryParameters.Flag(request, Envelope) ?? false;

    /// <summary>{"batches": [list, …]}, each list with its "topic".</summary>
    public static async Task<IReadOnlyList<Publish>> ReadBatchesAsync(HttpContext context) =>
        JsonBodies.Optional(await JsonBodies.ReadObjectAsync(context, "batches"), "batches") is { ValueKind: JsonValueKind.Array } all
            ? [.. all.EnumerateArray().Select(ReadBatch)]
            : throw new BadRequestException("the body needs \"batches\", an array");

    private static Publish ReadBatch(JsonElement batch) => Is(batch, "events", BatchFields)
        ? List(EventRequests.Addressable(JsonBodies.Text(batch, "topic")), batch, EventFields)
        : throw new BadRequestException($"a batch must be an object with \"topic\", \"events\" and nothing else but \"{Expected}\"");

    private static Publish List(string topic, JsonElement body, string[] fields) =>
        body.GetProperty("events") is { ValueKind: JsonValueKind.Array } events && events.GetArrayLength() > 0
            ? new Publish(topic, [.. events.EnumerateArray().Select(each => One(each, fields))]) { ExpectedLast = ExpectedOf(body) }
            : throw new BadRequestException("\"events\" must be an array with at least one event");

    private static Offset? ExpectedOf(JsonElement body) =>
        JsonBodies.Optional(body, Expected) is null ? null : new Offset(JsonBodies.Number(body, Expected, null));

    private static NewEvent One(JsonElement json, string[] fields) =>
        Is(json, "data", fields) ? Described(json) : new NewEvent("", "", Raw(json));

    private static NewEvent Described(JsonElement json)
    {
        var described = new NewEvent(TextAt(json, "type"), TextAt(json, "key"), Raw(json.GetProperty("data")))
        {
            MessageId = TextAt(json, "messageId"),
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

    private static byte[] Raw(JsonElement json) => JsonMarshal.GetRawUtf8Value(json).ToArray();

    private static string TextAt(JsonElement json, string name) => JsonBodies.Optional(json, name) is { } value ? TextOf(value, name) : "";

    private static string TextOf(JsonElement value, string name) => value.ValueKind == JsonValueKind.String
        ? JsonBodies.TextOf(value, name)
        : throw new BadRequestException($"an event's \"{name}\" must be a string");

    /// <summary>Whether it is an object with one field, and no others than some.</summary>
    private static bool Is(JsonElement json, string required, string[] allowed)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            return false;
        }

        foreach (var property in json.EnumerateObject())
        {
            if (NameOf(property) is not { } name || !allowed.Contains(name))
            {
                return false;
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
