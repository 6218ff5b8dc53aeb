using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.Server.Nodes;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

public sealed class KafkaHostingTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_embedded_node_tells_clients_its_advertised_address()
    {
        var ports = FreePorts.Take(4);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ActorCluster:Members:n1:Client"] = $"127.0.0.1:{ports[0]}",
            ["ActorCluster:Members:n1:Http"] = $"127.0.0.1:{ports[1]}",
            ["ActorCluster:Members:n1:Remoting"] = $"127.0.0.1:{ports[2]}",
            ["ActorCluster:Members:n1:Kafka"] = $"127.0.0.1:{ports[3]}",
            ["ActorCluster:Members:n1:KafkaAdvertised"] = $"localhost:{ports[3]}",
            ["ActorCluster:DataDirectory"] = _folder,
        });
        builder.Services.AddActorCluster().AddKafkaListener();
        using var host = builder.Build();
        await host.StartAsync();

        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = $"127.0.0.1:{ports[3]}" }).Build();
        var broker = Assert.Single((await KafkaReading.BlockAsync(() => admin.GetMetadata(ServedNode.Patience))).Brokers);
        Assert.Equal((1, "localhost", ports[3]), (broker.BrokerId, broker.Host, broker.Port));
        await host.StopAsync();
    }
}
