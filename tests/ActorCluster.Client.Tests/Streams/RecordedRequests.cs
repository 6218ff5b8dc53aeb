using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Client.Streams;

/// <summary>The way to a test host's node. It notes the last part of each request's path.</summary>
internal sealed class RecordedRequests(ActorClusterTestHost host)
    : DelegatingHandler(host.Services.GetRequiredService<ClusterNode>().CreateTransport())
{
    public ConcurrentQueue<string> Names { get; } = new();

    /// <summary>Gets a request's name when the node has responded. It can delay the response, or throw to lose it.</summary>
    public Func<string, Task> Responding { get; init; } = _ => Task.CompletedTask;

    public ActorClusterClient NewClient() => new(new ClusterCalls(this, LocalCluster.Patience));

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var name = request.RequestUri!.Segments[^1];
        Names.Enqueue(name);
        var response = await base.SendAsync(request, cancellationToken);
        await Responding(name);
        return response;
    }
}
