using System.Buffers;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>The bodies of requests that publish.</summary>
internal static class PublishBodies
{
    /// <summary>Events that all have IDs are stored once, however often they are sent.</summary>
    public static Repetition RepetitionOf(IEnumerable<EventBatch> batches) =>
        batches.All(batch => batch.Events.All(each => each.MessageId is { Length: > 0 }))
            ? Repetition.Idempotent
            : Repetition.OnlyIfNotDone;

    public static ReadOnlyMemory<byte> Of(EventBatch batch) => Json.Write(writer => Write(writer, batch));

    public static ReadOnlyMemory<byte> Of(IEnumerable<EventBatch> batches) => Json.Write(writer =>
    {
        writer.WriteStartArray("batches");
        foreach (var batch in batches)
        {
            writer.WriteStartObject();
            writer.WriteText("topic", batch.Topic);
            Write(writer, batch);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    });

    /// <summary>One body with the events of several, none of which expects an offset.</summary>
    public static ReadOnlyMemory<byte> Join(IReadOnlyList<ReadOnlyMemory<byte>> bodies)
    {
        var head = "{\"events\":["u8;
        var tail = "]}"u8;
        var joined = new ArrayBufferWriter<byte>(bodies.Sum(body => body.Length));
        foreach (var body in bodies)
        {
            joined.Write(joined.WrittenCount == 0 ? head : ","u8);
            joined.Write(body.Span[head.Length..^tail.Length]);
        }

        joined.Write(tail);
        return joined.WrittenMemory;
    }

    /// <summary>A command in protobuf's JSON form: a put if the key has a version (null: any), and publishes in that branch.</summary>
    public static object Transaction(Bytes key, Bytes value, long? version, IEnumerable<EventBatch> batches)
    {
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

    public static void Write(Utf8JsonWriter writer, EventBatch batch)
    {
        if (batch.ExpectedLastOffset is { } expected)
        {
            writer.WriteNumber("expectedLastOffset", expected);
        }

        writer.WriteStartArray("events");
        foreach (var each in batch.Events)
        {
            writer.WriteStartObject();
            writer.WriteText("type", each.Type ?? "");
            writer.WriteText("key", each.Key ?? "");
            writer.WriteJson("data", each.Data);
            if (each.MessageId is { } id)
            {
                writer.WriteText("messageId", id);
            }

            if (HeadersOf(each) is { } headers)
            {
                writer.WriteStartObject("headers");
                foreach (var (name, value) in headers)
                {
                    writer.WriteText(name, value);
                }

                writer.WriteEndObject();
            }

            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }
}
