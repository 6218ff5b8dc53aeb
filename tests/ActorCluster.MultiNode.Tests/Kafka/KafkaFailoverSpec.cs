using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Long]
public sealed class KafkaFailoverSpec
{
    [Fact]
    public async Task Nothing_is_lost_duplicated_or_reordered_while_leaders_are_killed()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: FaultCluster.FewEntries, servesKafka: true);
        var load = await KafkaLoad.StartAsync(cluster, round: 0);
        for (var kills = 0; kills < 2; kills++)
        {
            var before = load.Consumed;
            await Eventually.HoldsAsync("the group goes on", () => load.Consumed > before + 100);
            var leader = await cluster.LeaderAsync();
            await leader.KillAsync();
            leader.Start();
            await cluster.WhenServingAsync();
        }

        Assert.Null(await load.StopAndJudgeAsync());
    }
}
