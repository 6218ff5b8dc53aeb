using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Journal;

/// <summary>The loads and some faults of <c>chaos</c>, with Akka.Persistence.Sql as the journal.</summary>
[Collection(nameof(RunsAlone))]
public sealed class SqlJournalChaosTests
{
    private const string Settings = $"{FaultCluster.SqlJournal}{OrderLoad.Settings}\nactorcluster.snapshot.entries = 300";

    [Fact, Long]
    public async Task Each_feature_keeps_its_promises_through_kills_and_damage()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: Settings, servesKafka: true);
        string[] names = ["kill -9 of all nodes", "a damaged journal"];
        foreach (var (round, name) in names.Index())
        {
            using var orders = await OrderLoad.StartAsync(cluster, round);
            var kafka = await KafkaLoad.StartAsync(cluster, round);
            var keys = Workload.Start(cluster, 2);
            var side = SideLoad.Start(cluster, round);
            var actor = new ActorLoad(cluster, round);

            await keys.WhenWritingAsync();
            await ProcessFaults.All.Concat(DamageFaults.All).Single(fault => fault.Name == name).StrikeAsync(new(cluster, keys, new(1)));
            await cluster.WhenServingAsync();
            await keys.WhenWritingAsync();

            Assert.Null(await keys.StopAndJudgeAsync());
            Assert.Null(await Verdicts.FirstBrokenAsync(
                side.StopAndJudgeAsync(), actor.StopAndJudgeAsync(), orders.StopAndJudgeAsync(), kafka.StopAndJudgeAsync()));
        }
    }
}
