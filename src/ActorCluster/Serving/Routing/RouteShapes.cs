using System.Text.Json;
using System.Text.Json.Serialization;
using static ActorCluster.Client.Messages.SagaMessages;
using RegisterProof = ActorCluster.Client.RegisterProof;

namespace ActorCluster.Routing;

/// <summary>
/// Bodies for the OpenAPI document. A parameter with a default is an optional field. Most routes read or write these field by field, so
/// <c>OpenApiSpec</c> holds them against real answers.
/// </summary>
internal static class RouteShapes
{
    /// <summary>A value of one of two types.</summary>
    internal sealed record Either<TFirst, TSecond>;

    /// <summary>Stands for saga.schema.json.</summary>
    internal sealed record SagaDefinition;

    internal sealed record Event(
        long Offset, DateTimeOffset At, string Type, string Key, JsonElement Data, string? MessageId = null,
        Dictionary<string, string>? Headers = null, string? Traceparent = null, string? Tracestate = null, int? Delivery = null,
        string? Encoding = null, long? ExpiresAfterMs = null, long? Version = null, Core.Events.Search.KafkaPlace? Kafka = null);

    internal sealed record ExportedEvent(
        long Offset, DateTimeOffset At, string Type, string Key, JsonElement Data, string? MessageId = null,
        Dictionary<string, string>? Headers = null, string? Traceparent = null, string? Tracestate = null, string? Encoding = null,
        long? ExpiresAfterMs = null, long? Version = null, bool? AfterErasure = null, string[]? PendingFor = null);

    internal sealed record CloudEventPage(
        CloudEvent[] Events, long LastOffset, long FirstOffset, long NextOffset, string[]? Warnings = null);

    internal sealed record StatusReply(
        string Name, string Role, long Term, string? Leader, long Last, long Commit, long Applied, long Revision, long Base, long Snapshot,
        string[] Voters, string[] Outgoing, string[] Learners, string ClusterId, string MemberId, string[] Warnings, Breaker[] Breakers,
        ReadModelPosition[] ReadModels);

    internal sealed record ReadModelPosition(string Name, string Topic, long Position, long Skipped, string? LastSkipped, string? Problem);

    internal sealed record HealthReply(string Health, string Reason);

    internal sealed record VersionReply(string Etcdserver, string Etcdcluster);

    internal sealed record GatewayError(string Error, int Code, string Message);

    internal sealed record GatewayStreamError(
        int Code, [property: JsonPropertyName("grpc_code")] int GrpcCode, [property: JsonPropertyName("http_code")] int HttpCode,
        string Message);

    internal sealed record BreakersReply(string Node, Breaker[] Breakers);

    internal sealed record Breaker(
        string Name, string State, string? Reason, long? RetryAtUnixMs, long Openings, long Active, long Succeeded, long Failed, long Slow,
        long Refused);

    internal sealed record StartSagaBody(
        string? Id = null, Either<string, SagaDefinition>? Definition = null, string? Like = null, JsonElement? Input = null,
        int? Version = null, string? Delay = null, DateTimeOffset? StartAt = null);

    internal sealed record MendSagaBody(string? Step = null, string? Url = null, JsonElement? Input = null);

    internal sealed record SagaStarted(string Id, string[]? Warnings = null);

    internal sealed record SagaMoved(string Id, string Status, string[]? Warnings = null);

    internal sealed record SagaPage(Saga[] Sagas, string? Next, string[]? Warnings = null);

    internal sealed record QueryBody(string Sql, Dictionary<string, JsonElement>? Parameters = null, int? MaxRows = null);

    internal sealed record RegisterReply(string Key, long Version, RegisterProof Proof, string? Value = null, string? Base64 = null);

    internal sealed record RegisterError(
        string Error, string Code, string? Key = null, long? Version = null, string? Value = null, string? Base64 = null,
        RegisterProof? Proof = null);

    internal sealed record SharedNames(SharedName[] Names);

    internal sealed record SharedName(string Kind, string Name);

    internal sealed record SharedProof(string Level, string Reached, string[] Nodes, int Members);

    internal sealed record CounterBody(long Add);

    internal sealed record SetBody(string[]? Add = null, string[]? Remove = null);

    internal sealed record MapBody(Dictionary<string, string>? Set = null, string[]? Remove = null);

    internal sealed record CounterReply(long Value, SharedProof Proof, string? Note = null);

    internal sealed record FlagReply(bool Value, SharedProof Proof, string? Note = null);

    internal sealed record SetReply(string[] Value, SharedProof Proof, string? Note = null);

    internal sealed record MapReply(Dictionary<string, string> Value, SharedProof Proof, string? Note = null);

    internal sealed record CloudEvent(string Specversion, string Id, string Source, string Type, string Time, JsonElement? Data = null)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement> Attributes { get; set; } = [];
    }

    /// <summary>A CloudEvent that is published needs no time.</summary>
    internal sealed record NewCloudEvent(string Specversion, string Id, string Source, string Type, JsonElement? Data = null)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement> Attributes { get; set; } = [];
    }
}
