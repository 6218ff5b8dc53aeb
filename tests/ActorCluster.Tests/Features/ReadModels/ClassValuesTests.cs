using System.Text.Json.Serialization;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Ordinary .NET values on their way from an event through a table to a typed row.</summary>
[Collection(PostgresCollection.Name)]
public sealed class ClassValuesTests(PostgresServer server)
{
    private static readonly DateTimeOffset s_at = new(2030, 1, 2, 3, 4, 5, 600, TimeSpan.FromHours(2));

    [Theory, BothDatabases]
    public async Task Enums_and_times_come_back_as_they_were_written(string database)
    {
        using var bench = server.Bench(database);
        var node = Start(bench, "{'$type':'card','day':5}");
        await node.StepUntilAsync(() => node.State.Word is "running" or "failed");
        var table = await node.QueryAsync(
            "select * from m where day = $day and at = $at", values: new() { ["day"] = DayOfWeek.Friday, ["at"] = s_at });
        Assert.Equal([new Row(DayOfWeek.Friday, s_at, s_at.DateTime)], table.As<Row>());
    }

    [Theory]
    [InlineData("{'$type':'card','day':'friday'}")]
    [InlineData("{'day':5,'$type':'card'}")]
    public async Task An_event_may_have_names_of_enums_and_its_type_anywhere(string data)
    {
        using var bench = server.Bench("sqlite");
        var node = Start(bench, data);
        await node.StepUntilAsync(() => node.State.Word is "running" or "failed");
        Assert.Equal("5", await node.RowsAsync("select day from m"));
    }

    [Theory]
    [InlineData("{'day':5}")]
    [InlineData("{'$type':'card','day':5,'amounts':['many']}")]
    public async Task An_event_without_its_type_or_with_an_unfit_member_is_skipped(string data)
    {
        using var bench = server.Bench("sqlite");
        var node = Start(bench, data);
        await node.StepUntilAsync(() => node.State.Word is "running" or "failed");
        Assert.Equal(("running", 1), (node.State.Word, node.State.Live.Record!.Skipped.Count));
    }

    [Fact]
    public async Task A_key_with_an_unfit_member_stops_the_read_model()
    {
        using var bench = server.Bench("sqlite");
        bench.Put("k", "{'$type':'card','day':5,'amounts':['many']}");
        var node = bench.Start(new ProjectionClass(new("m", ProjectionSource.Keys, "k"), work => work(new Payments())));
        await node.StepUntilAsync(() => node.State.Word is "failed");
        Assert.Contains("$.amounts[0]", $"{node.Parts.Progress.Status().Single()}");
    }

    private static SteppedNode Start(ModelBench bench, string data)
    {
        bench.Publish("x", data);
        return bench.Start(new ProjectionClass(new("m", "t") { EventType = "x" }, work => work(new Payments())));
    }

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment(DayOfWeek Day);

    private sealed record Card(DayOfWeek Day) : Payment(Day)
    {
        public List<int> Amounts { get; } = [];
    }

    private sealed record Row(DayOfWeek Day, DateTimeOffset At, DateTime? Clock);

    private sealed class Payments : Projection<Payment>
    {
        protected override void Create(ProjectionTables tables) =>
            tables.Execute("CREATE TABLE m (day INTEGER, at TIMESTAMPTZ, clock TIMESTAMP)");

        protected override void Apply(ProjectedEvent<Payment> next, ProjectionTables tables) =>
            tables.Execute("INSERT INTO m VALUES ($0, $1, $2)", next.Data.Day, s_at, s_at.DateTime);
    }
}
