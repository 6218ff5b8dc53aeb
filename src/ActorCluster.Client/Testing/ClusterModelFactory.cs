using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values.Serialization;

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
    public static Event Event(NewEvent published, long offset = 1, DateTimeOffset at = default, JsonSerializerOptions? json = null) =>
        new(WireOf(published, offset, at, delivery: 1, json)) { Values = ValueSerializer.For(json) };

    /// <summary>An event as a reader of its stream gets it.</summary>
    public static StreamEvent StreamEvent(
        NewEvent published, long version = 1, long offset = 1, DateTimeOffset at = default, JsonSerializerOptions? json = null) =>
        new(WireOf(published, offset, at, delivery: 1, json), version) { Values = ValueSerializer.For(json) };

    /// <summary>An event as a search finds it in a topic without partitions.</summary>
    public static FoundEvent FoundEvent(
        NewEvent published, long offset = 1, DateTimeOffset at = default, JsonSerializerOptions? json = null) =>
        new(WireOf(published, offset, at, delivery: 1, json)) { Values = ValueSerializer.For(json) };

    /// <summary>An event as <c>ReceiveAsync</c> gives it. The calls that settle or extend it go to <paramref name="settled"/>.</summary>
    public static ReceivedEvent ReceivedEvent(
        NewEvent published, Action<EventSettlement>? settled = null, long offset = 1, int delivery = 1, DateTimeOffset at = default,
        JsonSerializerOptions? json = null)
    {
        var answer = new Wire.Topics.ReceiveResponse { Generation = 1, RedeliverAfterMs = HoldMs };
        answer.Events.Add(WireOf(published, offset, at, delivery, json));
        var receiver = new GroupReceiver(CallsTo(settled, json), TimeProvider.System, () => 1);
        return new GroupReceiver.Batch(receiver, answer).Events().Single();
    }

    /// <summary>An event as <c>ConsumeAsync</c> gives it. Its acknowledgement goes to <paramref name="settled"/>.</summary>
    public static ConsumedEvent ConsumedEvent(
        NewEvent published, Action<EventSettlement>? settled = null, long offset = 1, DateTimeOffset at = default,
        JsonSerializerOptions? json = null)
    {
        var member = new GroupMember(CallsTo(settled, json), TimeSpan.FromMilliseconds(HoldMs), TimeProvider.System);
        return new ConsumedEvent(WireOf(published, offset, at, delivery: 1, json), member);
    }

    /// <summary>A saga. Each parameter gives the property of the same name.</summary>
    public static Saga Saga(
        string id, string definition, SagaStatus status = SagaStatus.Completed, object? input = null,
        IReadOnlyDictionary<string, object?>? outputs = null, string? error = null, string? stuckReason = null,
        DateTimeOffset startedAt = default, IEnumerable<SagaAttempt>? history = null, IEnumerable<SagaNext>? next = null, int version = 1,
        string? parent = null, IEnumerable<string>? children = null, JsonSerializerOptions? json = null)
    {
        var values = ValueSerializer.For(json);
        var saga = new SagaMessages.Saga(
            id, definition, status.ToString(), JsonOf(input ?? "{}"),
            outputs?.ToDictionary(output => output.Key, output => JsonOf(output.Value)) ?? [], error,
            Steps: [], Step: "", Attempt: 0, DueUnixMs: 0, startedAt.ToUnixTimeMilliseconds(), ChangedUnixMs: 0,
            [.. (history ?? []).Select(WireOf)], version, parent, stuckReason, next?.Select(WireOf).ToArray(), children?.ToArray());
        return new Saga(saga) { Values = values };

        JsonElement JsonOf(object? value) => JsonElement.Parse(values.WriteInput(value).Span);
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

    private static Wire.Topics.Event WireOf(NewEvent published, long offset, DateTimeOffset at, int delivery, JsonSerializerOptions? json)
    {
        var stored = EventWire.StoredOf(EventWire.WireOf(published.With(ValueSerializer.For(json)), copies: true), at);
        stored.Offset = offset;
        stored.Delivery = delivery;
        return stored;
    }

    private static SagaMessages.SagaAttempt WireOf(SagaAttempt attempt) =>
        new(attempt.At.ToUnixTimeMilliseconds(), attempt.Step, attempt.Attempt, attempt.IsCompensation, attempt.Outcome, attempt.Error);

    private static SagaMessages.SagaOpenStep WireOf(SagaNext next) =>
        new(next.Step, next.Attempt, next.IsCompensation, next.Due?.ToUnixTimeMilliseconds() ?? 0, next.Waiting, next.Subject);
}
