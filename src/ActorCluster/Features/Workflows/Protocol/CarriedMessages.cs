using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Core.Workflows;
using Google.Protobuf.WellKnownTypes;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>
/// The older form of messages to entities, which a plain .NET worker uses. A request is JSON in an external event for the entity, named
/// "op", "op@TIME" or "release". The response is JSON in an external event that has the request's ID as its name.
/// </summary>
internal static class CarriedMessages
{
    private const string LockGrant = "Lock Acquisition Completed";

    /// <exception cref="FormatException">The event is not such a message.</exception>
    public static WorkflowEvent ToCore(P.SendEventAction sent)
    {
        try
        {
            var json = JsonElement.Parse(sent.Data ?? "");
            var message = new WorkflowEvent(KindOf(sent.Name, json))
            {
                Target = sent.Instance.InstanceId,
                CarrierName = sent.Name,
                RequestId = Field(json, "id")?.GetString() ?? throw new FormatException("it has no ID"),
                Name = Field(json, "op")?.GetString(),
                Data = Field(json, "input")?.GetString(),
                DueUnixMs = Field(json, "due") is { } due ? ProtocolValues.DueOf(Timestamp.FromDateTimeOffset(due.GetDateTimeOffset())) : 0,
            };
            return Field(json, "lockset") is { } entities
                ? message with { LockSet = [.. entities.EnumerateArray().Select(each => $"@{Field(each, "name")}@{Field(each, "key")}")] }
                : message;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException or FormatException)
        {
            throw new FormatException($"an event for an entity must be a message of an SDK: {cause.Message}", cause);
        }
    }

    public static P.HistoryEvent ToWire(WorkflowEvent item)
    {
        if (item.IsAction)
        {
            var request = new JsonObject { ["id"] = item.RequestId, ["op"] = item.Name, ["input"] = item.Data };
            return new() { EventSent = new() { InstanceId = item.Target, Name = item.CarrierName, Input = request.ToJsonString() } };
        }

        var response = ProtocolValues.ToWire(item.Failure) is { ErrorType: var type } failure
            ? new JsonObject { ["result"] = failure.ErrorMessage, ["exceptionType"] = type, ["failureDetails"] = JsonOf(failure) }
            : new JsonObject { ["result"] = item.Kind == Kind.LockGranted ? LockGrant : item.Data };
        return new() { EventRaised = new() { Name = item.RequestId, Input = response.ToJsonString() } };
    }

    private static Kind KindOf(string name, JsonElement json) =>
        name == "release" ? Kind.LockReleased
        : !name.StartsWith("op", StringComparison.Ordinal) ? throw new FormatException("its name is not known")
        : Field(json, "op") is null ? Kind.LockRequested
        : Field(json, "signal") is { ValueKind: JsonValueKind.True } ? Kind.EntitySignaled
        : Kind.EntityCalled;

    private static JsonElement? Field(JsonElement json, string name) => json.EnumerateObject()
        .Where(each => each.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && each.Value.ValueKind != JsonValueKind.Null)
        .Select(each => (JsonElement?)each.Value).FirstOrDefault();

    private static JsonObject JsonOf(P.TaskFailureDetails failure) => new()
    {
        ["ErrorType"] = failure.ErrorType,
        ["ErrorMessage"] = failure.ErrorMessage,
        ["StackTrace"] = failure.StackTrace,
        ["InnerFailure"] = failure.InnerFailure is { } inner ? JsonOf(inner) : null,
        ["IsNonRetriable"] = failure.IsNonRetriable,
    };
}
