using ActorCluster.Core.Events;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Stores;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

[Collection(PostgresCollection.Name)]
public sealed class PositionReporterTests(PostgresServer server)
{
    private const string Model = """m { topic = t, table = m, key = id, columns.id { path = "@offset", type = INTEGER } }""";

    [Theory]
    [BothDatabases]
    public async Task Consumed_events_stay_while_a_read_model_lags_is_rebuilt_or_is_paused(string database)
    {
        using var bench = server.Bench(database);
        var node = bench.Start(Model);
        bench.Apply(new ConfigureTopic("t", new() { RemoveConsumed = true }));
        bench.Apply(new ConfigureGroup("t", "g", new()));
        await KeptAfterReportAsync(bench, node);
        PublishAndConsume(bench);
        Assert.Equal(2, await KeptAfterReportAsync(bench, node));

        await node.SettleAsync();
        Assert.Null(await node.MoveAsync(ModelMove.Rebuild));
        await node.StepUntilAsync(() => node.State.IsRebuilding, Lane.Live);
        Assert.Equal(2, await KeptAfterReportAsync(bench, node));
        await node.SettleAsync();
        await node.StepUntilAsync(() => node.State.Word == "running");
        Assert.Equal(0, await KeptAfterReportAsync(bench, node));

        await node.MoveAsync(ModelMove.Pause);
        PublishAndConsume(bench);
        await node.StepUntilAsync(() => node.State.Word == "paused");
        Assert.Equal(2, await KeptAfterReportAsync(bench, node));
        await node.MoveAsync(ModelMove.Resume);
        Assert.Equal("4", await node.SettledAsync("select count(*) from m"));

        PublishAndConsume(bench);
        Assert.Equal(0, await KeptAfterReportAsync(bench, bench.Start(models: "")));
    }

    [Fact]
    public async Task A_topic_that_keeps_consumed_events_causes_no_further_entries()
    {
        using var bench = new ModelBench(null);
        var node = bench.Start(Model);
        bench.Publish("", "1");
        await KeptAfterReportAsync(bench, node);
        await node.SettleAsync();
        var before = bench.State.Applied;

        await KeptAfterReportAsync(bench, node);

        Assert.Equal(before, bench.State.Applied);
    }

    [Fact]
    public async Task A_new_cluster_keeps_events_for_the_tables_of_a_member_that_is_down()
    {
        await using var cluster = await LocalCluster.StartAsync($"read-models.{Model}");
        var leader = await cluster.LeaderAsync();
        var absent = cluster.Nodes.First(node => node != leader);
        await leader.Topics.ConfigureAsync("t", new() { RemoveConsumed = true });
        await cluster.KillAsync(absent);
        await leader.Topics.PublishAllAsync([new("t", [new("", "", "1"u8.ToArray())])]);
        await leader.Topics.ConfigureGroupAsync("t", "g", new(), StartAt.Now);
        Assert.Equal(1, (await leader.Topics.ListAsync())[0].Events);

        await cluster.StartNodesAsync([absent.Name]);

        await Eventually.HoldsAsync("the event is removed", async () => (await leader.Topics.ListAsync())[0].Events == 0);
        var copies = cluster.Nodes.SelectMany(node => node.Queries.Status());
        Assert.All(copies, copy => Assert.Equal((1, 0), (copy.Position.Value, copy.Skipped)));
    }

    private static void PublishAndConsume(ModelBench bench)
    {
        bench.Publish("", "1", "2");
        bench.Apply(new SeekGroup("t", "g", StartAt.Now));
    }

    private static async Task<long> KeptAfterReportAsync(ModelBench bench, SteppedNode node)
    {
        await new PositionReporter(node.Parts).ReportAsync();
        return ((TopicStatuses)bench.State.Ask(new TopicStatusQuery("t")).Result!).Topics[0].Events;
    }
}
