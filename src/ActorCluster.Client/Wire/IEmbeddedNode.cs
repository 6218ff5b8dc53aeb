using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>A node in this process, which takes the messages of unary gRPC calls as objects.</summary>
internal interface IEmbeddedNode
{
    /// <summary>
    /// Neither side changes a message that it has passed or received. The request may wrap the caller's buffers: the node has finished
    /// reading it when this ends, also after a cancellation.
    /// </summary>
    /// <returns>
    /// The response, perhaps of another class with the same fields. Null if nothing was done, and the call must be sent over HTTP.
    /// </returns>
    /// <exception cref="GrpcException">The call has failed.</exception>
    Task<IMessage?> CallAsync(string method, IMessage request, GrpcMetadata metadata, CancellationToken cancellation);
}
