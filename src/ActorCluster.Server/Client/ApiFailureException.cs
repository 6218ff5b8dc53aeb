using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Client;

/// <summary>A call of the HTTP interface was answered with a failure.</summary>
internal sealed class ApiFailureException(GrpcStatusCode code, string message) : GrpcException(code, message)
{
    /// <summary>Whether a write may have taken effect despite this answer, as after a 504.</summary>
    public bool MayBeDone { get; init; }
}
