using ActorCluster.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;
using Xunit;

namespace ActorCluster.Tests.Kafka;

public sealed class BrokersTests
{
    [Fact]
    public void Brokers_have_equal_shares_and_only_that_of_a_failed_one_moves()
    {
        var before = LeadersAmong(1, 2, 3);
        var after = LeadersAmong(2, 3);

        Assert.Equal([4, 4, 4], before.CountBy(id => id).Select(each => each.Value));
        Assert.Equal([6, 6], after.CountBy(id => id).Select(each => each.Value));
        Assert.All(before.Zip(after).Where(each => each.First != 1), each => Assert.Equal(each.First, each.Second));
    }

    [Fact, Long]
    public async Task A_member_is_listed_before_it_listens_and_after_it_stops_but_has_no_partitions_then()
    {
        var ports = LocalCluster.FreePorts(2);
        var settings = $"members.n1.kafka = \"127.0.0.1:{ports[0]}\"\nmembers.n2.kafka = \"127.0.0.1:{ports[1]}\"";
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1"), new("n2")], settings);
        await using var first = await KafkaListener.StartAsync(cluster.Nodes[0]);
        using var socket = new KafkaSocket(ports[0]);
        await WhenReplicasAreAsync(1);
        await using (await KafkaListener.StartAsync(cluster.Nodes[1]))
        {
            await WhenReplicasAreAsync(2);
        }

        await WhenReplicasAreAsync(1);

        Task WhenReplicasAreAsync(int count) => Eventually.HoldsAsync($"the topic has {count} replicas", async () =>
        {
            var metadata = await socket.CallAsync<MetadataResponse>(3, 12, new MetadataRequest([new(default, "t")]));
            Assert.Equal(ports, metadata.Brokers.Select(each => each.Port));
            return metadata.Topics[0].Partitions is [var only] && only.Replicas.Length == count;
        });
    }

    private static int[] LeadersAmong(params int[] ids)
    {
        var healthy = Array.ConvertAll(ids, id => new BrokerAddress(id, "host", 9092));
        var brokers = new Brokers(healthy, healthy, [1, 2, 3], healthy, Controller: ids[0]);
        return [.. Enumerable.Range(0, 12).Select(partition => brokers.ReplicasOf("orders", partition)[0])];
    }
}
