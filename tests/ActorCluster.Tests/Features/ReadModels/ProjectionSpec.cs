using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using Akka.Actor;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>A projection that follows a topic.</summary>
public sealed class ProjectionSpec : FolderTestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly ReadModelSettings Orders =
        new("orders", "orders", "orders", "id", [new("id", "$.id", "TEXT"), new("state", "@type", "TEXT")]);

    private readonly FakeReplica replica;
    private readonly TopicService topics;
    private readonly ProjectionProgress progress = new([Orders], Patience, TimeProvider.System);

    public ProjectionSpec()
        : base(SteppedNode.Dispatcher)
    {
        replica = new FakeReplica(Sys);
        topics = new TopicService(replica, new Signals(), new EventSettings(TimeSpan.FromSeconds(30), 500, 1 << 20), TimeProvider.System);
    }

    private string Database => Path.Combine(Folder, "read-models.db");

    [Fact]
    public async Task It_catches_up_goes_on_live_and_after_a_restart_misses_nothing()
    {
        await PublishAsync(1, 1200);
        var actor = Start();
        AwaitAssert(() => Assert.Equal("1200 o-1200", Ask()), Patience);
        await PublishAsync(1201, 1201);
        AwaitAssert(() => Assert.Equal("1201 o-1201", Ask()), Patience);
        Watch(actor);
        Sys.Stop(actor);
        ExpectTerminated(actor, Patience);
        await PublishAsync(1202, 1300);
        Sys.ActorOf(ReadModelsActor.Props(Parts(new([Orders], Patience, TimeProvider.System)), Database));
        AwaitAssert(() => Assert.Equal("1300 o-1300", Ask()), Patience);
    }

    [Fact]
    public async Task It_is_started_again_when_its_database_fails()
    {
        await PublishAsync(1, 1);
        Start();
        AwaitAssert(() => Assert.Equal("1 o-0001", Ask()), Patience);
        Execute("drop table orders");
        await PublishAsync(2, 2);
        Execute("create table orders (id TEXT PRIMARY KEY, state TEXT)");
        AwaitAssert(() => Assert.Equal("1 o-0002", Ask()), Patience);
    }

    [Fact]
    public async Task A_query_sees_every_event_that_was_acknowledged_before_it_began()
    {
        Start();
        var queries = new QueryService(Database, Patience, Parts(progress));
        for (var i = 1; i <= 50; i++)
        {
            await PublishAsync(i, i);
            var table = await queries.SelectAsync("select count(*) from orders", 1);
            Assert.Equal((long)i, table.Rows[0][0]);
            Assert.Equal(Consistency.Linearizable, table.Proof!.Level);
        }
    }

    [Fact]
    public async Task A_query_says_which_projection_is_behind_and_others_do_not_wait_for_it()
    {
        await PublishAsync(1, 3);
        var late = new ProjectionProgress([Orders], TimeSpan.FromMilliseconds(50), TimeProvider.System);
        var queries = new QueryService(Database, Patience, Parts(late));
        var missing = await Assert.ThrowsAsync<ReadUnavailableException>(() => queries.SelectAsync("select 1", 1));
        Assert.StartsWith("read model orders has no table yet", missing.Message);
        using var database = new SqliteDatabase(Database, [Orders]);
        var table = ReadModelTable.Create(database, Orders, 0, 0);
        table.Apply(new ChangeBatch([], new Checkpoint(2), HasMore: true));
        late.Models[0].Live.Record = table.Record;
        var behind = await Assert.ThrowsAsync<ReadUnavailableException>(() => queries.SelectAsync("select id from orders", 1));
        Assert.StartsWith("read model orders is at offset 2 of topic orders at this node, and the answer needs 3", behind.Message);
        Assert.Equal(1L, (await queries.SelectAsync("select 1", 1)).Rows[0][0]);
    }

    [Fact]
    public async Task Half_an_emoji_and_bytes_that_are_no_text_do_not_stop_it()
    {
        Start();
        byte[][] events = [Encoding.UTF8.GetBytes(@"{""id"":""Great \ud83d"",""\ude00"":1}"), [(byte)'"', 0xFC, (byte)'"'], "{\"id\":\"o\"}"u8.ToArray()];
        Assert.Null((await topics.PublishAsync("orders", events.Select(data => new NewEvent("cut", "", data)))).Failure);
        var queries = new QueryService(Database, Patience, Parts(progress));
        var table = await queries.SelectAsync("select id from orders union all select last_reason from _skipped order by 1", 9);
        Assert.Equal([@"Great \ud83d", "its data is not UTF-8", "o"], table.Rows.Select(row => (string)row[0]!));
    }

    [Fact]
    public async Task A_table_that_is_not_declared_any_more_is_dropped_and_made_again_from_the_topic_when_it_is()
    {
        const string count = "select count(*) from copies";
        var copies = Orders with { Name = "copies", Table = "copies" };
        await PublishAsync(1, 3);
        Assert.Equal("3", await AskAsync(count, Orders, copies));
        Assert.Contains("no such table: copies", await AskAsync(count, Orders));
        Assert.Equal("orders", await AskAsync("select group_concat(name) from _projections", Orders));
        Assert.Equal("3", await AskAsync("select count(*) from sales", Orders with { Table = "sales" }));
        Assert.Contains("no such table: orders", await AskAsync("select count(*) from orders", Orders with { Table = "sales" }));
        Assert.StartsWith("this node has no read models", await AskAsync("select 1"));
        Assert.Equal("3", await AskAsync(count, copies));
    }

    [Fact]
    public async Task A_damaged_database_is_made_anew()
    {
        await PublishAsync(1, 3);
        Assert.Equal("3", await AskAsync("select count(*) from orders", Orders));
        await File.WriteAllBytesAsync(Database, new byte[10_000]);
        Assert.Equal("3", await AskAsync("select count(*) from orders", Orders));
        await File.WriteAllTextAsync(Database, new string('x', 10_000));
        Assert.Equal("3", await AskAsync("select count(*) from orders", Orders));
    }

    [Fact]
    public async Task A_query_waits_for_a_table_while_the_failure_of_a_damaged_database_is_not_cleared_yet()
    {
        await AskAsync("select 1", Orders with { Name = "other", Table = "other" });
        var starting = new ProjectionProgress([Orders], TimeSpan.Zero, TimeProvider.System);
        var state = starting.Models[0];
        state.Live.Problem = new ProjectionProblem("damaged", null, null, null);
        state.Control = new ModelControl(state.Declaration, 1, false, "", "", 0);

        var queries = new QueryService(Database, Patience, Parts(starting));
        var late = await Assert.ThrowsAsync<ReadUnavailableException>(() => queries.SelectAsync("select id from orders", 1));
        Assert.Contains("has no table yet", late.Message);
    }

    [Theory]
    [InlineData("my orders")]
    [InlineData("orders/2026 ü")]
    [InlineData("$orders")]
    [InlineData("")]
    public async Task A_read_model_can_have_any_name(string name)
    {
        await PublishAsync(1, 3);
        Assert.Equal("3", await AskAsync("select count(*) from orders", Orders with { Name = name }));
    }

    /// <summary>Runs a node's read models until they have answered a query.</summary>
    private async Task<string> AskAsync(string sql, params ReadModelSettings[] models)
    {
        var heard = new ProjectionProgress(models, Patience, TimeProvider.System);
        var actor = Watch(Sys.ActorOf(ReadModelsActor.Props(Parts(heard), Database)));
        var answer = await new QueryService(Database, Patience, Parts(heard)).ValueOrRefusalAsync(sql);
        Sys.Stop(actor);
        ExpectTerminated(actor, Patience);
        return answer;
    }

    private ReadModelParts Parts(ProjectionProgress heard) => SteppedNode.PartsOf(replica, Database, heard);

    private IActorRef Start() => Sys.ActorOf(ReadModelsActor.Props(Parts(progress), Database));

    private async Task PublishAsync(int from, int to)
    {
        var events = Enumerable.Range(from, to - from + 1)
            .Select(i => new NewEvent("placed", "", Encoding.UTF8.GetBytes($$"""{"id":"o-{{i:d4}}"}""")));
        Assert.Null((await topics.PublishAsync("orders", events)).Failure);
    }

    private string Ask()
    {
        using var connection = Connect();
        using var command = connection.CreateCommand();
        command.CommandText = "select count(*) || ' ' || max(id) from orders";
        return (string)command.ExecuteScalar()!;
    }

    private void Execute(string sql)
    {
        using var connection = Connect();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    private SqliteConnection Connect() => SqliteDatabase.Connect(Database, SqliteOpenMode.ReadWriteCreate);
}
