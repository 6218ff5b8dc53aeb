using System.Text;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A projection of a topic that has lost events, and then takes an import.</summary>
public sealed class ImportedAgainTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_projection_stops_at_events_that_an_import_brings_back_until_it_is_rebuilt()
    {
        var app = await StartAfterTwoOrdersAsync();
        using var export = new MemoryStream();
        await Cluster.Topics.ExportAsync(Topic, export);
        await Cluster.Topics.DeleteAsync(Topic);

        await Cluster.Topics.ImportAsync(Topic, new MemoryStream(export.ToArray()));

        await Log.WaitForAsync("the rows may have counted it already: rebuild the projection from offset 3");
        Assert.Equal(2, await CountOrdersAsync(app));
        await app.Projections.StartRebuildAsync("sales", from: 3);
        await Eventually.HoldsAsync("the projection has replayed", async () => await app.Projections.GetPositionAsync("sales") == 4);
        Assert.Equal(2, await CountOrdersAsync(app));

        // The header has an offset of this topic, which would mean nothing in another one.
        using var second = new MemoryStream();
        await Cluster.Topics.ExportAsync(Topic, second);
        Assert.DoesNotContain("actorcluster-", Encoding.UTF8.GetString(second.ToArray()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("""
        , "at": "2100-01-01T00:00:00Z"
        """)]
    public async Task A_projection_takes_imported_events_that_are_newer_than_the_lost_ones(string time)
    {
        var app = await StartAfterTwoOrdersAsync();
        await Cluster.Topics.DeleteAsync(Topic);
        await Cluster.Topics.PublishAsync(Topic, [Placed(3)]);
        var line = $$"""{"type": "placed", "data": {"id": "4", "customer": "ann", "total": 4}{{time}}}""";

        await ImportAsync(line);

        await app.Projections.WaitAsync("sales");
        Assert.Equal(4, await CountOrdersAsync(app));
    }

    [Fact]
    public async Task A_projection_stops_if_lines_without_a_time_are_imported_again_after_a_deletion()
    {
        const string Line = """{"type": "placed", "data": {"id": "1", "customer": "ann", "total": 1}}""";
        await ImportAsync(Line);
        var app = await StartAsync(services => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic));
        await app.Projections.WaitAsync("sales");
        await Cluster.Topics.DeleteAsync(Topic);

        await ImportAsync(Line);

        var imported = await Cluster.Topics.ReadAsync(Topic).SingleAsync();
        Assert.Equal("1", imported.Headers.GetValueOrDefault("actorcluster-lost-through"));
        await Log.WaitForAsync($"offset 2 of topic '{Topic}' was imported");
        Assert.Equal(1, await CountOrdersAsync(app));
    }

    [Fact]
    public async Task A_projection_stops_at_an_old_event_behind_new_ones_in_a_topic_with_retention()
    {
        await StartAfterTwoOrdersAsync();
        await Cluster.Topics.UpdateAsync(Topic, new() { MaxEvents = 1 });
        await Cluster.Topics.UpdateAsync(Topic, new() { MaxEvents = 100 });

        await ImportAsync(LineOf(3, year: 2100), LineOf(1, year: 2020));

        await Log.WaitForAsync($"offset 4 of topic '{Topic}' was imported");
    }

    [Fact]
    public async Task A_projection_takes_later_lines_of_a_history_whose_first_events_are_removed()
    {
        await ImportAsync(LineOf(1, year: 2020), LineOf(2, year: 2021));
        var app = await StartAsync(services => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic));
        await app.Projections.WaitAsync("sales");
        await Cluster.Topics.UpdateAsync(Topic, new() { MaxEvents = 1 });
        await Cluster.Topics.UpdateAsync(Topic, new() { MaxEvents = 100 });

        await ImportAsync(LineOf(1, year: 2020), LineOf(2, year: 2021), LineOf(3, year: 2021));
        await ImportAsync(LineOf(4, year: 2022).Replace("{\"type\"", """{"headers": {"actorcluster-lost-through": "1"}, "type" """));

        await app.Projections.WaitAsync("sales");
        Assert.Equal(4, await CountOrdersAsync(app));
    }

    private static string LineOf(int number, int year) =>
        $$"""{"type": "placed", "data": {"id": "{{number}}", "customer": "ann", "total": 1}, "at": "{{year}}-01-01T00:00:00Z"}""";

    private static async Task<int> CountOrdersAsync(Instance app)
    {
        await using var db = app.NewContext<ShopDb>();
        return await db.Sales.SumAsync(sales => sales.Orders);
    }

    private Task<TopicImportResult> ImportAsync(params string[] lines) =>
        Cluster.Topics.ImportAsync(Topic, new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines))));

    private async Task<Instance> StartAfterTwoOrdersAsync()
    {
        await Cluster.Topics.PublishAsync(Topic, [Placed(1), Placed(2)]);
        var app = await StartAsync(services => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic));
        await app.Projections.WaitAsync("sales");
        return app;
    }
}
