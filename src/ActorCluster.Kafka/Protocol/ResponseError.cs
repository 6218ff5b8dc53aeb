using ActorCluster.Core.Kafka;

namespace ActorCluster.Kafka.Protocol;

/// <summary>An error code in a response, and the topic or group that the response names with it.</summary>
internal sealed record ResponseError(KafkaError Code, string? Name = null)
{
    public bool IsDenial =>
        Code is KafkaError.TopicAuthorizationFailed or KafkaError.GroupAuthorizationFailed or KafkaError.TransactionalIdAuthorizationFailed;

    /// <summary>The first denial stands for a response, or else its first error.</summary>
    public static ResponseError MoreImportant(ResponseError? earlier, ResponseError later) =>
        earlier is null || (later.IsDenial && !earlier.IsDenial) ? later : earlier;
}
