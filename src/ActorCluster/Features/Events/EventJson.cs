using System.Text.Encodings.Web;
using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Search;
using OriginalTime = ActorCluster.Client.Topics.OriginalTime;
using ReturnedEvents = ActorCluster.Client.Topics.ReturnedEvents;

namespace ActorCluster.Events;

/// <summary>An event as it goes out: JSON data as they came, on one line; other data as base64 text.</summary>
internal static class EventJson
{
    public static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="writer">Where to.</param>
    /// <param name="each">The event.</param>
    /// <param name="delivery">How often its group was handed it; 0 without a group.</param>
    /// <param name="version">Its place in its key's stream; 0 if that is not known.</param>
    /// <param name="kafka">Its place for Kafka's clients; null if that is not known.</param>
    public static void Write(Utf8JsonWriter writer, Event each, int delivery = 0, long version = 0, KafkaPlace? kafka = null)
    {
        writer.WriteStartObject();
        WriteFields(writer, each, DateTimeOffset.FromUnixTimeMilliseconds(each.AtUnixMs), version, kafka);
        if (delivery > 0)
        {
            writer.WriteNumber("delivery", delivery);
        }

        writer.WriteEndObject();
    }

    /// <summary>Writes a line of an export. Its time is the original one, so an imported event looks as it did before the import.</summary>
    public static void Write(Utf8JsonWriter writer, ExportedEvent exported)
    {
        var each = exported.Event;
        var original = OriginalTime.In(each.Headers);
        if (original is not null)
        {
            var given = each.Headers.Where(header => header.Key is not (OriginalTime.Header or ReturnedEvents.Header));
            each = each with { Headers = given.ToDictionary() };
        }

        writer.WriteStartObject();
        WriteFields(writer, each, original ?? DateTimeOffset.FromUnixTimeMilliseconds(each.AtUnixMs), exported.Version, kafka: null);
        if (exported.IsAfterErasure)
        {
            writer.WriteBoolean("afterErasure", true);
        }

        if (exported.PendingFor.Length > 0)
        {
            writer.WriteStartArray("pendingFor");
            Array.ForEach(exported.PendingFor, writer.WriteStringValue);
            writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }

    private static void WriteFields(Utf8JsonWriter writer, Event each, DateTimeOffset at, long version, KafkaPlace? kafka)
    {
        writer.WriteNumber("offset"u8, each.Offset.Value);
        writer.WriteString("at"u8, at);
        writer.WriteString("type"u8, each.Type);
        writer.WriteString("key"u8, each.Key);
        writer.WritePropertyName("data"u8);
        if (JsonOf(each) is { } json)
        {
            writer.WriteRawValue(json.Span, skipInputValidation: true);
        }
        else
        {
            writer.WriteBase64StringValue(each.Data.Span);
            writer.WriteString("encoding"u8, "base64"u8);
        }

        WriteUnlessEmpty(writer, "messageId", each.MessageId);
        if (each.Headers.Count > 0)
        {
            writer.WriteStartObject("headers");
            foreach (var (name, value) in each.Headers)
            {
                writer.WriteString(name, value);
            }

            writer.WriteEndObject();
        }

        if (each.ExpiresAfterMs > 0)
        {
            writer.WriteNumber("expiresAfterMs", each.ExpiresAfterMs);
        }

        if (version > 0)
        {
            writer.WriteNumber("version", version);
        }

        if (kafka is not null)
        {
            writer.WritePropertyName("kafka");
            JsonSerializer.Serialize(writer, kafka, JsonSerializerOptions.Web);
        }

        WriteUnlessEmpty(writer, "traceparent", each.Trace?.Parent);
        WriteUnlessEmpty(writer, "tracestate", each.Trace?.State);
    }

    /// <summary>The data on one line; null if they are not JSON, or only look like it.</summary>
    public static ReadOnlyMemory<byte>? JsonOf(Event each) => IsBinary(each) ? null : JsonText.OneLine(each.Data);

    /// <summary>Whether the publisher, or a CloudEvent's media type, says that the data is not JSON.</summary>
    public static bool IsBinary(Event each) =>
        each.IsBinary || !CloudEventJson.IsJson(each.Headers.GetValueOrDefault(CloudEventJson.ContentTypeHeader));

    private static void WriteUnlessEmpty(Utf8JsonWriter writer, string name, string? value)
    {
        if (!string.IsNullOrEmpty(value))
        {
            writer.WriteString(name, value);
        }
    }

    /// <summary>About what an event takes of the heap while it is sent: its JSON, in a buffer that may be twice as large.</summary>
    public static long BytesInTransfer(Event each) => 2L * (100 + each.Data.Length + each.Type.Length + each.Key.Length
        + each.MessageId.Length + (each.Headers.Count == 0 ? 0 : each.Headers.Sum(header => header.Key.Length + header.Value.Length)));
}
