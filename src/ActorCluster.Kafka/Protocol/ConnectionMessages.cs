using ActorCluster.Core.Kafka;
using Bytes = System.ReadOnlyMemory<byte>;

namespace ActorCluster.Kafka.Protocol;

internal sealed record RequestHeader(short Key, short Version, int Correlation, string ClientId);

/// <summary>A request without fields, or whose fields do not matter.</summary>
internal sealed record EmptyRequest;

internal sealed record ApiVersionsResponse(KafkaError Error, ApiRange[] Apis, [Versions(1)] int ThrottleMs = 0);

internal sealed record ApiRange(short Key, short Min, short Max);

internal sealed record SaslHandshakeRequest(string Mechanism);

internal sealed record SaslHandshakeResponse(KafkaError Error, string[] Mechanisms);

internal sealed record SaslAuthenticateRequest(Bytes Token);

internal sealed record SaslAuthenticateResponse(KafkaError Error, string? Message, Bytes Token = default, [Versions(1)] long LifeMs = 0);

internal sealed record MetadataRequest(string[]? Topics, [Versions(4)] bool CreatesTopics = true);

[Throttled(3)]
internal sealed record MetadataResponse(
    BrokerAddress[] Brokers, [Versions(2)] string? ClusterId, [Versions(1)] int Controller, TopicMetadata[] Topics,
    [Versions(8)] int Operations = int.MinValue);

internal sealed record BrokerAddress(int Id, string Host, int Port, [Versions(1)] string? Rack = null);

internal sealed record TopicMetadata(
    KafkaError Error, string Name, [Versions(1)] bool IsInternal, PartitionMetadata[] Partitions,
    [Versions(8)] int Operations = int.MinValue);

internal sealed record PartitionMetadata(
    KafkaError Error, int Index, int Leader, [Versions(7)] int LeaderEpoch, int[] Replicas, int[] InSync, [Versions(5)] int[] Offline);

internal sealed record FindCoordinatorRequest(string Key, [Versions(1)] bool IsTransaction = false);

[Throttled(1)]
internal sealed record FindCoordinatorResponse(
    KafkaError Error, [Versions(1)] string? Message, int Id = -1, string Host = "", int Port = -1);
