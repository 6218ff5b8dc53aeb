using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Client.Streams.Caching;

/// <summary>An address behind which one cluster can replace another.</summary>
internal sealed class SwitchedRequests(ActorClusterTestHost first) : HttpMessageHandler
{
    private HttpMessageInvoker _target = InvokerOf(first);

    public ActorClusterClient NewClient() => new(new ClusterCalls(this, LocalCluster.Patience));

    public void SwitchTo(ActorClusterTestHost next) => Interlocked.Exchange(ref _target, InvokerOf(next)).Dispose();

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _target.SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        _target.Dispose();
        base.Dispose(disposing);
    }

    private static HttpMessageInvoker InvokerOf(ActorClusterTestHost host) =>
        new(host.Services.GetRequiredService<ClusterNode>().CreateTransport());
}
