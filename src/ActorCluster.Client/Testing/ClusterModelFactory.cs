using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Client.Testing;

/// <summary>
/// Creates the results of <see cref="IActorCluster"/> that have no public constructor, for unit tests and fakes. Values are serialized as
/// by a client with the JSON options that each method takes; null stands for the defaults.
/// </summary>
public static class ClusterModelFactory
{
    private const string Member = "test";
    private const long HoldMs = 30_000;

    /// <summary>A published event as a subscriber gets it.</summary>
    public static Event Event(NewEvent published, long offset = 1, DateTimeOffset at = default, JsonSerializerOptions? json = null)
    {
        var stored = Client.Event.Of(JsonOf(published, offset, at, delivery: 1, json));
        stored.Values = ValueSerializer.For(json);
        return stored;
    }

    /// <summary>An event as a reader of its stream gets it.</summary>
    public static StreamEvent StreamEvent(
        NewEvent published, long version = 1, long offset = 1, DateTimeOffset at = default, JsonSerializerOptions? json = null) =>
        new(EventWire.EventOf(JsonOf(published, offset, at, delivery: 1, json)), version) { Values = ValueSerializer.For(json) };

    /// <summary>An event as <c>ReceiveAsync</c> gives it. The calls that settle or extend it go to <paramref name="settled"/>.</summary>
    public static ReceivedEvent ReceivedEvent(
        NewEvent published, Action<EventSettlement>? settled = null, long offset = 1, int delivery = 1, DateTimeOffset at = default,
        JsonSerializerOptions? json = null)
    {
        var answer = new Wire.Topics.ReceiveResponse { Generation = 1, RedeliverAfterMs = HoldMs };
        answer.Events.Add(EventWire.EventOf(JsonOf(published, offset, at, delivery, json)));
        var receiver = new GroupReceiver(CallsTo(settled, json), TimeProvider.System, () => 1);
        return new GroupReceiver.Batch(receiver, answer).Events().Single();
    }

    /// <summary>An event as <c>ConsumeAsync</c> gives it. Its acknowledgement goes to <paramref name="settled"/>.</summary>
    public static ConsumedEvent ConsumedEvent(
        NewEvent published, Action<EventSettlement>? settled = null, long offset = 1, DateTimeOffset at = default,
        JsonSerializerOptions? json = null)
    {
        var member = new GroupMember(CallsTo(settled, json), TimeSpan.FromMilliseconds(HoldMs), TimeProvider.System);
        return new ConsumedEvent(EventWire.EventOf(JsonOf(published, offset, at, delivery: 1, json)), member);
    }

    /// <summary>A saga. Each parameter gives the property of the same name.</summary>
    public static Saga Saga(
        string id, string definition, SagaStatus status = SagaStatus.Completed, object? input = null,
        IReadOnlyDictionary<string, object?>? outputs = null, string? error = null, string? stuckReason = null,
        DateTimeOffset startedAt = default, IEnumerable<SagaAttempt>? history = null, IEnumerable<SagaNext>? next = null, int version = 1,
        string? parent = null, IEnumerable<string>? children = null, JsonSerializerOptions? json = null)
    {
        var values = ValueSerializer.For(json);
        var saga = new
        {
            id,
            definition,
            status = status.ToString(),
            input = input is null ? new JsonObject() : NodeOf(input),
            outputs = outputs?.ToDictionary(output => output.Key, output => NodeOf(output.Value)) ?? [],
            error,
            stuck = stuckReason,
            startedUnixMs = startedAt.ToUnixTimeMilliseconds(),
            history = (history ?? []).Select(JsonOf),
            next = (next ?? []).Select(JsonOf),
            version,
            parent,
            children = children ?? [],
        };
        return new Saga(JsonSerializer.SerializeToElement(saga, JsonSerializerOptions.Web)) { Values = values };

        JsonNode? NodeOf(object? value) => JsonNode.Parse(values.WriteInput(value).Span);
    }

    /// <summary>The result of a query, for example <c>QueryTable(["item", "total"], [["lamp", 42]])</c>.</summary>
    /// <exception cref="ArgumentException">A row does not have one value for each column.</exception>
    public static QueryTable QueryTable(
        IReadOnlyList<string> columns, IReadOnlyList<IReadOnlyList<object?>> rows, bool isTruncated = false,
        IReadOnlyList<string>? stale = null, IReadOnlyDictionary<string, long>? skipped = null, JsonSerializerOptions? json = null)
    {
        if (rows.Any(row => row.Count != columns.Count))
        {
            throw new ArgumentException($"each row needs {columns.Count} values, one for each column", nameof(rows));
        }

        var table = new
        {
            columns,
            rows = rows.Select(row => row.Select(cell => cell is bool flag ? Convert.ToInt64(flag) : cell)),
            truncated = isTruncated,
            stale = stale ?? [],
            skipped = skipped ?? new Dictionary<string, long>(),
        };
        return new QueryTable(JsonSerializer.SerializeToElement(table)) { Values = ValueSerializer.For(json) };
    }

    private static GroupCalls CallsTo(Action<EventSettlement>? settled, JsonSerializerOptions? json) =>
        new(new(new SettlementRecorder(settled), TimeSpan.Zero) { Values = ValueSerializer.For(json) }, "topic", "group", Member);

    private static JsonElement JsonOf(NewEvent published, long offset, DateTimeOffset at, int delivery, JsonSerializerOptions? json) =>
        JsonElement.Parse(Json.Write(writer =>
        {
            writer.WriteNumber("offset", offset);
            writer.WriteNumber("delivery", delivery);
            writer.WriteString("at", at);
            writer.WriteString("type", published.Type);
            writer.WriteString("key", published.Key);
            writer.WriteString("messageId", published.MessageId);
            if (published.IsBinary)
            {
                writer.WriteBase64String("data", published.Data.Span);
                writer.WriteString("encoding", "base64");
            }
            else
            {
                writer.WriteJson("data", published.With(ValueSerializer.For(json)).Data);
            }

            writer.WriteJson("headers", JsonSerializer.SerializeToUtf8Bytes(published.Headers ?? new Dictionary<string, string>()));
        }).Span);

    private static object JsonOf(SagaAttempt attempt) => new
    {
        atUnixMs = attempt.At.ToUnixTimeMilliseconds(),
        attempt.Step,
        attempt.Attempt,
        compensating = attempt.IsCompensation,
        attempt.Outcome,
        attempt.Error,
    };

    private static object JsonOf(SagaNext next) => new
    {
        next.Step,
        next.Attempt,
        compensating = next.IsCompensation,
        dueUnixMs = next.Due?.ToUnixTimeMilliseconds() ?? 0,
        next.Waiting,
        next.Subject,
    };
}
