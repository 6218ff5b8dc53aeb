using System.Text.Json;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client;

/// <summary>The JSON bodies of requests that publish.</summary>
internal static class PublishBodies
{
    /// <summary>Events that all have IDs are stored once, however often they are sent.</summary>
    public static Repetition RepetitionOf(IEnumerable<EventBatch> batches) =>
        batches.All(batch => batch.Events.All(each => each.MessageId is { Length: > 0 }))
            ? Repetition.Idempotent
            : Repetition.OnlyIfNotDone;

    public static ReadOnlyMemory<byte> Of(P.PublishRequest request) => Json.Write(writer => Write(writer, request));

    /// <summary>Without the list around a single event, which would count as two levels of its data's depth.</summary>
    public static ReadOnlyMemory<byte> Shallow(P.PublishRequest request) => request.Events.Count != 1
        ? Of(request)
        : Json.Write(writer =>
        {
            WriteOptions(writer, request);
            WriteFields(writer, request.Events[0]);
        });

    public static ReadOnlyMemory<byte> Of(IEnumerable<EventBatch> batches) => Json.Write(writer =>
    {
        writer.WriteStartArray("batches");
        foreach (var batch in batches)
        {
            writer.WriteStartObject();
            writer.WriteText("topic", batch.Topic);
            Write(writer, EventWire.RequestOf(batch));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    });

    /// <summary>A command in protobuf's JSON form: a put if the key has a version (null: any), and publishes in that branch.</summary>
    public static object Transaction(Bytes key, Bytes value, long? version, IEnumerable<EventBatch> batches)
    {
        if (batches.Any(batch => batch is not { ExpectedVersions: null, DeliverAt: null, Delay: null }
            || batch.Events.Any(each => each.IsBinary || each.ExpiresAfter is not null)))
        {
            throw new ActorClusterException(ErrorCodes.Invalid, "versions, delays, expiry and binary data need an atomic commit here");
        }

        var txn = new
        {
            compare = version is null ? null : new[] { new { key = key.Span.ToArray(), version } },
            success = new[] { new { requestPut = new { key = key.Span.ToArray(), value = value.Span.ToArray() } } },
        };
        var publishes = batches.Select(batch => new
        {
            batch.Topic,
            batch.ExpectedLastOffset,
            when = "TXN_SUCCEEDED",
            events = batch.Events.Select(each => new
            {
                each.Type,
                each.Key,
                data = Json.WithoutMark(each.Data).ToArray(),
                each.MessageId,
                headers = HeadersOf(each)?.ToDictionary(),
            }),
        });
        return new { operations = publishes.Select(publish => (object)new { publish }).Prepend(new { txn }) };
    }

    /// <summary>Whether the comparison of a <see cref="Transaction"/> held. That form leaves out what is false.</summary>
    public static bool HasSucceeded(JsonElement answer) =>
        answer.GetProperty("results")[0].GetProperty("txn").TryGetProperty("succeeded", out var succeeded) && succeeded.GetBoolean();

    private static IEnumerable<KeyValuePair<string, string>>? HeadersOf(NewEvent each) =>
        each.Headers?.Where(header => header.Value is not null);

    public static void Write(Utf8JsonWriter writer, P.PublishRequest request)
    {
        WriteOptions(writer, request);
        writer.WriteStartArray("events");
        foreach (var each in request.Events)
        {
            writer.WriteStartObject();
            WriteFields(writer, each);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    /// <summary>Leaves out what is not set, because a node of an earlier release refuses fields that it does not know.</summary>
    private static void WriteOptions(Utf8JsonWriter writer, P.PublishRequest request)
    {
        if (request.HasExpectedLastOffset)
        {
            writer.WriteNumber("expectedLastOffset", request.ExpectedLastOffset);
        }

        if (request.ExpectedVersions.Count > 0)
        {
            writer.WriteStartObject("expectedVersions");
            foreach (var expected in request.ExpectedVersions)
            {
                writer.WriteNumber(expected.Key, expected.Version);
            }

            writer.WriteEndObject();
        }

        if (request.DeliverAtUnixMs != 0)
        {
            writer.WriteString("deliverAt", DateTimeOffset.FromUnixTimeMilliseconds(request.DeliverAtUnixMs));
        }

        WriteUnlessZero(writer, "delayMs", request.DelayMs);
    }

    private static void WriteFields(Utf8JsonWriter writer, P.NewEvent each)
    {
        writer.WriteString("type", each.Type);
        writer.WriteString("key", each.Key);
        if (each.MessageId.Length > 0)
        {
            writer.WriteString("messageId", each.MessageId);
        }

        if (each.Headers.Count > 0)
        {
            writer.WriteStartObject("headers");
            foreach (var header in each.Headers)
            {
                writer.WriteString(header.Name, header.Value);
            }

            writer.WriteEndObject();
        }

        WriteUnlessZero(writer, "expiresAfterMs", each.ExpiresAfterMs);
        writer.WritePropertyName("data");
        if (each.IsBinary)
        {
            writer.WriteBase64StringValue(each.Data.Span);
            writer.WriteString("encoding", "base64");
        }
        else
        {
            writer.WriteRawValue(each.Data.Span, skipInputValidation: true);
        }
    }

    private static void WriteUnlessZero(Utf8JsonWriter writer, string name, long number)
    {
        if (number != 0)
        {
            writer.WriteNumber(name, number);
        }
    }
}
