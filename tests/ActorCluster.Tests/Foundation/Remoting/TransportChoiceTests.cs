using System.Net;
using System.Net.Sockets;
using ActorCluster.Core;
using ActorCluster.Settings;
using Akka.Configuration;
using Akka.Remote;
using Xunit;

namespace ActorCluster.Tests.Remoting;

public sealed class TransportChoiceTests
{
    private const string Own = "ActorCluster.Remoting.TcpTransport, ActorCluster";
    private const string DotNetty = "ActorCluster.Remoting.LimitedDotNetty, ActorCluster";

    [Theory]
    [InlineData("", Own)]
    [InlineData("akka.remote.retry-gate-closed-for = 2s", Own)]
    [InlineData("""akka.remote.dot-netty.tcp { public-hostname = "n1.example", maximum-frame-size = 90MiB }""", Own)]
    [InlineData("""akka.remote.dot-netty.tcp.applied-adapters = ["trttl"]""", Own)]
    [InlineData("""akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate.path = "n1.pfx" }""", DotNetty)]
    [InlineData("akka.remote.dot-netty.tcp.batching.enabled = off", DotNetty)]
    [InlineData("""akka.remote.enabled-transports = ["akka.remote.dot-netty.tcp"]""", DotNetty)]
    [InlineData("""akka.remote.dot-netty.tcp.transport-class = "My.Transport, My" """, "My.Transport, My")]
    public void A_deployment_that_needs_DotNetty_gets_it(string deployment, string expected) =>
        Assert.Equal(expected, ConfigOf(deployment).GetString("akka.remote.dot-netty.tcp.transport-class"));

    [Theory]
    [InlineData("")]
    [InlineData("akka.remote.dot-netty.tcp.batching.enabled = off")]
    public void An_address_that_is_taken_is_named_with_the_reason(string settings)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        var deployment = Deployment(settings, port);

        var node = NodeSettings.Read(deployment, new NodeId("n1"));

        var error = Assert.Throws<RemoteTransportException>(() => AkkaConfiguration.Create(node, deployment));

        var reason = new SocketException((int)SocketError.AddressAlreadyInUse).Message;
        Assert.Equal($"127.0.0.1:{port}: remoting cannot listen there: {reason}", error.Message);
    }

    private static Config ConfigOf(string deployment)
    {
        var config = Deployment(deployment, 4053);
        return AkkaConfiguration.Of(NodeSettings.Read(config, new NodeId("n1")), config);
    }

    private static Config Deployment(string more, int port) => ConfigurationFactory.ParseString($$"""
        actorcluster.members.n1 { client = "127.0.0.1:2379", http = "127.0.0.1:8081", remoting = "127.0.0.1:{{port}}" }
        {{more}}
        """);
}
