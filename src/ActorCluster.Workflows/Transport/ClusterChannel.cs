using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Values;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows.Transport;

/// <summary>A gRPC channel over the connections of the host's <see cref="IActorCluster"/>, shared by its worker and its client.</summary>
internal sealed class ClusterChannel : IDisposable
{
    private readonly GrpcChannel? _channel;
    private readonly CancellationTokenSource _closed = new();

    /// <exception cref="InvalidOperationException">The host has no cluster, or only a mock.</exception>
    public ClusterChannel(IServiceProvider services)
        : this(services, ClusterOf(services))
    {
    }

    internal ClusterChannel(IServiceProvider services, ActorClusterClient cluster)
    {
        var failover = new Failover(cluster.Calls);

        // The handler chooses the node, so this address is never resolved. The nodes limit the size of messages.
        _channel = GrpcChannel.ForAddress(
            "http://actorcluster.invalid", new() { HttpHandler = new FailoverHandler(failover), MaxReceiveMessageSize = null });
        Invoker = _channel.Intercept(new FrequentCalls(failover, _closed.Token));
        Calls = cluster.Calls;
        Values = ConverterOf(services, new ClusterDataConverter(cluster.Calls.Values));
    }

    /// <summary>A channel whose calls reach no cluster, for a replay.</summary>
    internal ClusterChannel(IServiceProvider services, CallInvoker invoker, DataConverter values)
    {
        Invoker = invoker;
        Values = ConverterOf(services, values);
    }

    public CallInvoker Invoker { get; init; }

    /// <summary>Null in a replay.</summary>
    public ClusterCalls? Calls { get; }

    public DataConverter Values { get; init; }

    public void Dispose()
    {
        _closed.Cancel();
        _channel?.Dispose();
    }

    private static ActorClusterClient ClusterOf(IServiceProvider services) => HostCluster.In(services)?.Client
        ?? throw new InvalidOperationException("workflows need a cluster: call AddActorCluster() or AddActorClusterClient()");

    private static DataConverter ConverterOf(IServiceProvider services, DataConverter fallback) =>
        services.GetService<DataConverter>() ?? fallback;
}
