using ActorCluster.Auth.Wire;
using ActorCluster.Server.Client;
using Google.Protobuf;

namespace ActorCluster.Server.Cli;

/// <summary>Calls the method of etcd's Auth service that takes a request.</summary>
internal sealed class AuthCalls(ClusterClient client, CancellationToken cancellation)
{
    public Task<TResponse> CallAsync<TResponse>(IMessage request)
        where TResponse : IMessage<TResponse>, new()
    {
        var method = AuthReflection.Descriptor.Services[0].Methods.Single(method => method.InputType == request.Descriptor);
        return client.FirstAsync($"/etcdserverpb.Auth/{method.Name}", request, new MessageParser<TResponse>(() => new()), cancellation);
    }
}
