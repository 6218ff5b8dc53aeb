using System.Net;
using System.Net.Sockets;
using ActorCluster.Sagas.HttpCalls;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class ServiceClientTests
{
    [Fact]
    public async Task A_refusal_of_the_proxy_does_not_quote_its_password()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        using var client = ServiceClient.Create(new WebProxy($"http://bob:sesame@{proxy.LocalEndpoint}"));
        var calling = client.GetAsync("https://service.invalid/");
        using var tunnel = await proxy.AcceptSocketAsync();
        await tunnel.ReceiveAsync(new byte[4096]);
        await tunnel.SendAsync("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"u8.ToArray());

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => calling);

        Assert.Equal("the proxy answered 403 Forbidden", failure.GetBaseException().Message);
        Assert.Equal(HttpRequestError.ProxyTunnelError, failure.HttpRequestError);
    }
}
