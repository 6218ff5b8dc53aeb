using ActorCluster.Client.Topics;
using ActorCluster.Core.Events;
using ActorCluster.ReadModels.Controls;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Read models of a topic to which an import brings lost events back.</summary>
[Collection(PostgresCollection.Name)]
public sealed class ReturnedEventsTests(PostgresServer server)
{
    private const string Counting =
        """m { topic = t, table = m, key = id, columns { id { path = "$", type = TEXT }, n.count = on } }""";

    private const string All = "select * from m order by id";

    [Theory, BothDatabases]
    public async Task A_read_model_stops_before_such_an_event_until_it_is_rebuilt_and_remembers_its_rebuild(string database)
    {
        using var bench = server.Bench(database);
        bench.Publish("x", "1", "2");
        using (var node = bench.Start(Counting))
        {
            await node.SettleAsync();
            bench.Apply(new DeleteTopic("t"));
            bench.Publish("x", "3");
            BringBack(bench, "1", lostThrough: 2);

            await node.StepUntilAsync(() => node.State.Problem is not null);
            Assert.Contains("offset 4 of topic 't' was imported", node.State.Problem!.Text);
            Assert.Equal(3, node.State.Live.Record!.At.Position);

            Assert.Null(await node.MoveAsync(ModelMove.RebuildFromRest));
            await node.StepUntilAsync(() => node.State.Live.Record!.At.Position == 4);
        }

        BringBack(bench, "2", lostThrough: 2);

        Assert.Equal("1 1; 2 1; 3 1", await bench.Start(Counting).SettledAsync(All));
    }

    [Fact]
    public async Task A_forwarded_copy_stops_nothing_in_a_topic_that_has_all_its_events()
    {
        using var bench = server.Bench("sqlite");
        var node = bench.Start(Counting);
        bench.Publish("x", "1");
        await node.SettleAsync();

        BringBack(bench, "2", lostThrough: 7);

        Assert.Equal("1 1; 2 1", await node.SettledAsync(All));
    }

    private static void BringBack(ModelBench bench, string data, long lostThrough)
    {
        var headers = new Dictionary<string, string> { [ReturnedEvents.Header] = $"{lostThrough}" };
        bench.Apply(new Publish("t", [new NewEvent("x", "", ModelBench.Bytes(data)) { Headers = headers }]));
    }
}
