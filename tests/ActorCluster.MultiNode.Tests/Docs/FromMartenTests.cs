using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Hosting;
using Marten;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Marten writes a history, and the query and the commands of the guide move it.</summary>
[Collection(PostgresCollection.Name)]
public sealed class FromMartenTests(PostgresServer postgres) : IDisposable
{
    private const string Note = "Zoë's \"first\" line\nC:\\new\t😀";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly string _guide = File.ReadAllText(Manual.PathOf("guides/from-marten.md"));

    private string Query => Regex.Match(_guide, "```sql\r?\n(.*?)```", RegexOptions.Singleline).Groups[1].Value;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [TheoryNeeding("postgres")]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    public async Task States_versions_and_earlier_states_equal_those_of_Marten_and_no_handler_runs(bool hasMetadata)
    {
        var database = postgres.NewDatabase();
        await using var marten = DocumentStore.For(options =>
        {
            options.Connection(database);
            options.Events.MetadataConfig.HeadersEnabled = hasMetadata;
            options.Events.MetadataConfig.CorrelationIdEnabled = hasMetadata;
        });
        Guid[] ids = [Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid()];
        await using var node = await ServedNode.AloneAsync();
        using var client = new ActorClusterClient(node.Client);
        ConcurrentQueue<int> handled = [];
        using var host = await new HostBuilder().ConfigureServices(services => services.AddActorClusterService("billing")
            .AddSingleton<IActorCluster>(client).AddSingleton(handled).AddConsumer<Billing>("billing")).StartAsync();

        // The second round has the events that came while the first one ran.
        for (var round = 0; round < 2; round++)
        {
            await WriteAsync(marten, ids, isFirst: round == 0);
            await ExportAsync(database, Query);
            var imported = await ImportAsync(node);
            Assert.True(imported.Output == "imported 9 events\n", imported.ToString());
        }

        foreach (var id in ids)
        {
            await AssertSameAsync(marten, client, id, hasMetadata);
        }

        await client.Streams.Of<Order>("orders").UpdateAsync(ids[0], _ => [new ItemAdded(-1, "new")]);
        await Eventually.HoldsAsync("the group has no lag", async () =>
            await client.Topics.GetGroupAsync("orders", "billing") is { Lag: 0 });
        Assert.Equal([-1], handled);
        await host.StopAsync();

        await ExportAsync(database, Regex.Replace(Query, "(select.*);", "copy ($1) to stdout;", RegexOptions.Singleline));
        Assert.Contains("line 1: its backslashes are doubled", (await ImportAsync(node)).Error);
    }

    [TheoryNeeding("postgres")]
    [InlineData("Shop.Events+Added, Shop", "Added")]
    [InlineData("Shop.Undone`1[[Shop.Added, Shop, Version=1.0.0.0]], Shop", "Undone`1")]
    public async Task The_query_names_an_event_after_its_own_class(string stored, string type)
    {
        var expression = Regex.Match(Query, @"(substring[^\r\n]*) end,").Groups[1].Value;
        await ExportAsync(postgres.NewDatabase(), $"select {expression} from (select '{stored}'::text as mt_dotnet_type) e;");
        Assert.Equal(type, (await File.ReadAllTextAsync(Path.Combine(_folder, "orders.jsonl"))).Trim());
    }

    [TheoryNeeding("postgres")]
    [InlineData("'Shop.Added, Shop', '{}', '\\x0146'", "binary events: 1, such as in stream o1")]
    [InlineData("'JasperFx.Events.Compacted`1[[Shop.Order, Shop]], JasperFx.Events', '{}', null", "compacted streams: 1")]
    [InlineData("""'Shop.Added, Shop', '{"Items":{"$type":"System.String[]","$values":["tea"]}}', null""", "Newtonsoft's $values: 1")]
    public async Task The_export_refuses_events_that_it_would_misread(string values, string problem)
    {
        var run = await RunPsqlAsync(DatabaseWith($"{values}, false"), Query);
        Assert.True(run.ExitCode != 0 && run.Error.Contains(problem), run.ToString());
        Assert.Equal("", await File.ReadAllTextAsync(Path.Combine(_folder, "orders.jsonl")));
    }

    [FactNeeding("postgres")]
    public async Task A_skipped_event_keeps_only_its_version()
    {
        await ExportAsync(DatabaseWith("""'Shop.Added, Shop', '{"N":1000000}', null, true"""), Query);
        var line = JsonElement.Parse(await File.ReadAllTextAsync(Path.Combine(_folder, "orders.jsonl")));
        Assert.Equal("1 Skipped {}", $"{line.GetProperty("version")} {line.GetProperty("type")} {line.GetProperty("data")}");
    }

    private static async Task WriteAsync(DocumentStore marten, Guid[] ids, bool isFirst)
    {
        for (var step = 0; step < 3; step++)
        {
            foreach (var id in ids)
            {
                await using var session = marten.LightweightSession();
                session.CorrelationId = "request-7";
                session.SetHeader("isAdmin", true);
                _ = isFirst && step == 0
                    ? session.Events.StartStream<Order>(id, new OrderPlaced(Note))
                    : session.Events.Append(id, new ItemAdded(step + 1, Note));
                session.Events.StartStream(Guid.NewGuid(), new OrderPlaced("a stream of another type"));
                await session.SaveChangesAsync();
            }
        }
    }

    private static async Task AssertSameAsync(DocumentStore marten, ActorClusterClient client, Guid id, bool hasMetadata)
    {
        await using var session = marten.QuerySession();
        var theirs = await session.Events.FetchStreamAsync(id);
        var ours = await AsyncEnumerable.ToListAsync(client.Streams.ReadAsync("orders", $"{id}"));
        Assert.Equal(
            theirs.Select(each => (each.Version, each.Timestamp, (string?)$"{each.Id}")),
            ours.Select(each => (each.Version, each.OriginalAt, each.MessageId)));
        Assert.Equal(hasMetadata ? "true" : null, ours[0].Headers.GetValueOrDefault("isAdmin"));
        Assert.Equal(hasMetadata ? theirs[0].CorrelationId : null, ours[0].Headers.GetValueOrDefault("correlation-id"));

        var loaded = await client.Streams.Of<Order>("orders").LoadAsync($"{id}");
        Assert.Equal((await session.Events.AggregateStreamAsync<Order>(id))!.Text, loaded.State!.Text);
        Assert.Equal(theirs[^1].Version, loaded.Version);
        foreach (var time in theirs.Skip(1).SelectMany(each => new[] { each.Timestamp, each.Timestamp.AddMicroseconds(-1) }))
        {
            var earlier = await session.Events.AggregateStreamAsync<Order>(id, timestamp: time.ToUniversalTime());
            Assert.Equal(earlier!.Text, (await client.Streams.Of<Order>("orders").LoadAtAsync($"{id}", time)).State!.Text);
        }
    }

    private string[] ArgumentsOf(string program) =>
        Regex.Match(_guide, $@"^{program} ([^\r\n]*)", RegexOptions.Multiline).Groups[1].Value.Split(' ');

    /// <summary>Marten's tables with one event, which has the given type, data, binary data and mark.</summary>
    private string DatabaseWith(string values)
    {
        var database = postgres.NewDatabase();
        PostgresServer.Execute(database, $"""
            create table mt_streams as select 'o1' as id, 'order' as type, 'a' as tenant_id;
            create table mt_events (
              mt_dotnet_type text, data jsonb, bdata bytea, is_skipped bool, seq_id bigint default 1, version bigint default 1,
              id uuid default gen_random_uuid(), stream_id text default 'o1',
              timestamp timestamptz default now(), tenant_id text default 'a');
            insert into mt_events values ({values});
            """);
        return database;
    }

    private async Task ExportAsync(string database, string query)
    {
        var run = await RunPsqlAsync(database, query);
        Assert.True(run.ExitCode == 0, run.ToString());
    }

    private async Task<ToolResult> RunPsqlAsync(string database, string query)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "export.sql"), query);
        var server = new NpgsqlConnectionStringBuilder(database);
        var address = $"postgresql://{server.Username}@{server.Host}:{server.Port}/{server.Database}";
        var psql = ForeignProgram.Command("psql", ArgumentsOf("psql").Select(word => word == "shop" ? address : word));
        psql.WorkingDirectory = _folder;
        return await Tool.RunAsync(psql);
    }

    private Task<ToolResult> ImportAsync(ServedNode node) =>
        node.RunAsync([.. ArgumentsOf("actorcluster").Select(word => word == "orders.jsonl" ? Path.Combine(_folder, word) : word)]);

    private sealed class Billing(ConcurrentQueue<int> handled) : ITopicHandler<ItemAdded>
    {
        public Task HandleAsync(TopicEvent<ItemAdded> received, CancellationToken cancellationToken)
        {
            handled.Enqueue(received.Data.Cents);
            return Task.CompletedTask;
        }
    }
}

// Marten generates code that calls these types, so they are public.
[Topic("orders")]
public interface IOrderEvent;

public sealed record OrderPlaced(string Customer) : IOrderEvent;

public sealed record ItemAdded(int Cents, string Note) : IOrderEvent;

public sealed partial class Order
{
    public Guid Id { get; set; }

    public string Text { get; set; } = "";

    public void Apply(OrderPlaced placed) => Text = placed.Customer;

    public void Apply(ItemAdded added) => Text += $"; {added.Cents} {added.Note}";
}
