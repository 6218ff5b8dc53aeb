using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Read models that are classes of an application's.</summary>
public sealed class ProjectionClassSpec : FolderTestKit
{
    private const string Totals = "select group_concat(item || ' ' || total, ', ') from (select * from sales order by item)";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly ProjectionAttribute Declared = new("sales", "orders") { EventType = "sold" };

    private readonly FakeReplica _replica;
    private readonly TopicService _topics;
    private readonly Shelf _shelf = new();
    private ProjectionProgress _progress = null!;
    private ReadModelParts _parts = null!;
    private IActorRef? _running;

    public ProjectionClassSpec()
        : base(SteppedNode.Dispatcher)
    {
        _replica = new FakeReplica(Sys);
        _topics = new TopicService(_replica, new Signals(), new EventSettings(TimeSpan.FromSeconds(30), 500, 1 << 20), TimeProvider.System);
    }

    [Fact]
    public async Task Each_event_counts_once_also_after_a_restart()
    {
        await SellAsync([.. Enumerable.Repeat("""{"item": "tea", "total": 2}""", 700)]);
        Start(Sales());
        Assert.Equal("tea 1400", await AskAsync(Totals));
        await SellAsync("""{"item": "cake", "total": 5}""");
        Assert.Equal("cake 5, tea 1400", await AskAsync(Totals));
        await StopAsync();
        await SellAsync("""{"item": "cake", "total": 6}""");
        Start(Sales());
        Assert.Equal("cake 11, tea 1400", await AskAsync(Totals));
        Assert.Equal(1, _shelf.Created);
    }

    [Fact]
    public async Task An_event_that_cannot_be_read_is_skipped_and_told_with_its_offset()
    {
        await SellAsync("""{"item": "tea", "total": 2}""", """{"item": "tea", "total": "many"}""", "{", """{"item": "tea", "total": 3}""", "null");
        await PublishAsync("other", """{"total": "no matter"}""");
        Start(Sales());
        Assert.Equal("tea 5", await AskAsync(Totals));
        var status = Assert.Single(_progress.Status());
        Assert.Equal((6, 3, "offset 5: its data is null", null), (status.Position.Value, status.Skipped, status.LastSkipped, status.Problem));
        await StopAsync();
        Start(Sales());
        Assert.Equal("3", await AskAsync("select events from _skipped"));
        Assert.Equal(3, Assert.Single(_progress.Status()).Skipped);
    }

    [Fact]
    public async Task A_class_that_throws_stands_still_at_that_event_until_it_does_not_and_others_go_on()
    {
        await SellAsync("""{"item": "tea", "total": 2}""", """{"item": "cake", "total": 1}""", """{"item": "tea", "total": 3}""");
        _shelf.Refused = "cake";
        var keys = new ReadModelSettings("keys", "orders", "keys", "at", [new("at", "@offset", "INTEGER")]);
        Start(Sales(), keys);
        AwaitAssert(() => Assert.NotNull(_progress.Status().First().Problem), Patience);
        const string problem = "it cannot take the event at offset 2 of topic orders: InvalidOperationException: no cake";
        Assert.Equal((1, problem), (_progress.Status().First().Position.Value, _progress.Status().First().Problem));
        Assert.Equal("3", await AskAsync("select count(*) from keys"));
        Assert.Equal("2", await AskAsync("select count(*) from _projections"));
        var unavailable = await Assert.ThrowsAsync<ReadUnavailableException>(() => AskAsync(Totals));
        Assert.Equal($"read model sales stands still at this node: {problem}", unavailable.Message);
        _shelf.Refused = null;
        AwaitAssert(() => Assert.Null(_progress.Status().First().Problem), Patience);
        Assert.Equal("cake 1, tea 5", await AskAsync(Totals));
    }

    [Theory]
    [InlineData("COMMIT")]
    [InlineData("ROLLBACK")]
    [InlineData("UPDATE _projections SET position = 0")]
    [InlineData("CREATE TABLE more (a)")]
    public async Task A_class_cannot_break_the_promise_that_each_event_counts_once(string sql)
    {
        await SellAsync("""{"item": "tea", "total": 2}""");
        _shelf.Extra = sql;
        Start(Sales());
        AwaitAssert(() => Assert.NotNull(_progress.Status().First().Problem), Patience);
        Assert.Contains("A projection makes its tables in Create, and the node alone commits", _progress.Status().First().Problem, StringComparison.Ordinal);
        _shelf.Extra = null;
        AwaitAssert(() => Assert.Null(_progress.Status().First().Problem), Patience);
        Assert.Equal("tea 2", await AskAsync(Totals));
    }

    [Fact]
    public async Task A_statement_without_one_of_its_values_does_not_take_that_of_the_call_before()
    {
        await SellAsync("""{"item": "tea", "total": 2}""");
        _shelf.Extra = "INSERT INTO sold VALUES ($0)"; // As the class runs it with a value.
        Start(Sales());
        AwaitAssert(() => Assert.NotNull(_progress.Status().First().Problem), Patience);
        Assert.StartsWith(
            "it cannot take the event at offset 1 of topic orders: InvalidOperationException: Must add values", _progress.Status().First().Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_only_the_commit_finds_wrong_is_told_with_its_event_too()
    {
        await SellAsync([.. Enumerable.Repeat("""{"item": "tea", "total": 2}""", 9), """{"item": "cake", "total": 1}""", """{"item": "tea", "total": 3}"""]);
        _shelf.Unlisted = "cake";
        Start(Sales());
        AwaitAssert(() => Assert.NotNull(_progress.Status().First().Problem), Patience);
        Assert.Equal(9, _progress.Status().First().Position.Value);
        Assert.Contains("offset 10 of topic orders: SqliteException", _progress.Status().First().Problem, StringComparison.Ordinal);
        _shelf.Unlisted = null;
        AwaitAssert(() => Assert.Null(_progress.Status().First().Problem), Patience);
        Assert.Equal("cake 1, tea 21", await AskAsync(Totals));
    }

    [Fact]
    public async Task Tables_are_built_anew_for_another_version_and_dropped_with_the_projection()
    {
        await SellAsync("""{"item": "tea", "total": 2}""");
        Start(Sales());
        Assert.Equal("tea 2", await AskAsync(Totals));
        await StopAsync();
        _shelf.Factor = 10;
        Start(Sales(version: 2));
        await AwaitAssertAsync(async () => Assert.Equal("tea 20", await AskAsync(Totals)), Patience);
        Assert.Equal("1", await AskAsync("select count(*) from best"));
        await StopAsync();
        Start(new ReadModelSettings("keys", "orders", "keys", "at", [new("at", "@offset", "INTEGER")]));
        Assert.Equal("keys", await AskAsync("select group_concat(name) from sqlite_master where type in ('table', 'view') and name not like '\\_%' escape '\\'"));
    }

    [Fact]
    public async Task Tables_that_cannot_be_made_are_told_and_others_go_on()
    {
        await SellAsync("""{"item": "tea", "total": 2}""");
        Start(new ReadModelSettings("first", "orders", "sales", "at", [new("at", "@offset", "INTEGER")]));
        Assert.Equal("1", await AskAsync("select count(*) from sales"));
        await StopAsync();
        Start(new ReadModelSettings("first", "orders", "sales", "at", [new("at", "@offset", "INTEGER")]), Sales());
        AwaitAssert(() => Assert.Contains("it cannot make its tables", _progress.Status().Last().Problem, StringComparison.Ordinal), Patience);
        Assert.Equal("1", await AskAsync("select count(*) from sales"));
    }

    private ProjectionClass Sales(int version = 1) =>
        new(new ProjectionAttribute(Declared.Name, Declared.Topic) { EventType = Declared.EventType, Version = version }, work => work(new SalesPerItem(_shelf)));

    private void Start(params IReadModel[] models)
    {
        _progress = new ProjectionProgress(models, Patience, TimeProvider.System);
        _parts = SteppedNode.PartsOf(_replica, Path.Combine(Folder, "read-models.db"), _progress);
        _running = Watch(Sys.ActorOf(ReadModelsActor.Props(_parts, Path.Combine(Folder, "read-models.db"))));
    }

    private async Task StopAsync()
    {
        Sys.Stop(_running);
        await ExpectTerminatedAsync(_running, Patience);
    }

    private Task SellAsync(params string[] orders) => PublishAsync("sold", orders);

    private async Task PublishAsync(string type, params string[] data) =>
        Assert.Null((await _topics.PublishAsync("orders", data.Select(each => new NewEvent(type, "", Encoding.UTF8.GetBytes(each))))).Failure);

    private Task<string> AskAsync(string sql) =>
        new QueryService(Path.Combine(Folder, "read-models.db"), Patience, _parts).ValueOrRefusalAsync(sql);

    private sealed record Order(string Item, int Total);

    /// <summary>What the class depends on.</summary>
    private sealed class Shelf
    {
        public int Created { get; set; }

        public int Factor { get; set; } = 1;

        public volatile string? Refused;

        public volatile string? Extra;

        public volatile string? Unlisted;
    }

    private sealed class SalesPerItem(Shelf shelf) : Projection<Order>
    {
        protected override void Create(ProjectionTables tables)
        {
            shelf.Created++;

            // As the settings' own tables look, which are dropped if no settings declare them.
            tables.Execute("""CREATE TABLE "sales" ("item" TEXT NOT NULL PRIMARY KEY, "total" INTEGER)""");
            tables.Execute("CREATE TABLE listed (item TEXT PRIMARY KEY)");
            tables.Execute("CREATE TABLE sold (item TEXT REFERENCES listed DEFERRABLE INITIALLY DEFERRED)");
            tables.Execute("CREATE VIEW best AS SELECT item FROM sales ORDER BY total DESC LIMIT 1");
        }

        protected override void Apply(ProjectedEvent<Order> next, ProjectionTables tables)
        {
            tables.Execute(
                "INSERT INTO sales VALUES ($0, $1) ON CONFLICT DO UPDATE SET total = total + excluded.total", next.Data.Item, next.Data.Total * shelf.Factor);
            if (next.Data.Item == shelf.Refused)
            {
                throw new InvalidOperationException($"no {shelf.Refused}");
            }

            tables.Execute("INSERT INTO sold VALUES ($0)", next.Data.Item);
            if (next.Data.Item != shelf.Unlisted)
            {
                tables.Execute("INSERT OR IGNORE INTO listed VALUES ($0)", next.Data.Item);
            }

            if (shelf.Extra is { } sql)
            {
                tables.Execute(sql);
            }
        }
    }
}
