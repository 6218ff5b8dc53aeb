using System.Net.Sockets;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

public sealed class ListenHostTests
{
    [Fact]
    public async Task A_node_listens_at_its_listen_host_and_tells_others_its_own_address()
    {
        var ports = FreePorts.Take(3);
        await using var node = new ServedNode("n1", $$"""
            actorcluster.listen-host = "127.0.0.1"
            actorcluster.members.n1 {
              client = "127.0.0.2:{{ports[0]}}", http = "127.0.0.2:{{ports[1]}}", remoting = "127.0.0.2:{{ports[2]}}"
            }
            """);
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        foreach (var port in ports)
        {
            using var connection = new TcpClient("127.0.0.1", port);
        }

        await MemberCommands.PutAsync($"127.0.0.1:{ports[0]}", "k", "v");
        Assert.Equal("127.0.0.2", ((Akka.Actor.ExtendedActorSystem)node.Node.System).Provider.DefaultAddress.Host);
    }
}
