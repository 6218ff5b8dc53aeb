using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Harness;

/// <summary>The way to a test host's node, also after a restore has replaced that node.</summary>
internal sealed class CurrentNode(ActorClusterTestHost host) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var node = new HttpMessageInvoker(host.Services.GetRequiredService<ClusterNode>().CreateTransport(), disposeHandler: false);
        return await node.SendAsync(request, cancellationToken);
    }
}
