using System.Text;
using ActorCluster.Breakers;
using ActorCluster.Client;
using ActorCluster.TemplateShop.Stock;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Features;

/// <summary>One call of a load.</summary>
/// <param name="Key">Its caller's own, which no other turn has.</param>
/// <param name="Text">The input.</param>
internal readonly record struct Call(string Key, string Text);

/// <summary>A row of the table: the same work through each interface that offers it.</summary>
internal sealed record FeatureLoad(string Title)
{
    public Func<Application, Call, Task>? CSharp { get; init; }

    public Func<Call, Task>? Http { get; init; }

    public Func<Call, Task>? Etcd { get; init; }

    public Func<Call, Task>? Kafka { get; init; }

    /// <summary>Stores what a caller's calls read; null for nothing.</summary>
    public Func<Call, Task>? PrepareAsync { get; init; }

    public int Callers { get; init; } = 16;

    /// <summary>How many events one call counts for.</summary>
    public int Weight { get; init; } = 1;

    public bool HasInput { get; init; } = true;

    public bool IsOnlyEmbedded { get; init; }
}

/// <summary>The loads of README's table of features. The archive has no client, and a benchmark of its own.</summary>
internal sealed class FeatureLoads(FeatureNode node, IStockroom embeddedTable, IStockroom remoteTable)
{
    private const int Page = 100;
    private const int LongStream = 1000;
    private const string SpaceHeader = "actorcluster-space";
    private const string LevelHeader = "actorcluster-consistency";

    private const string Saga = """
        {"name": "note", "steps": [{"name": "put", "action": {"keys": {"put": [{"key": "s", "value": "1"}]}}}]}
        """;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private IActorCluster Own => node.Embedded.Cluster;

    public IEnumerable<FeatureLoad> All => [.. Aggregates(), .. Events(), .. Workflows(), .. Keys(), .. Leaderless()];

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static NewEvent[] PageOf(string text, Func<int, string> keyOf) =>
        [.. Enumerable.Range(0, Page).Select(number => NewEvent.Of("text", keyOf(number), text))];

    private static Task UpdateAsync<T>(Application app, Call call, int events = 1)
        where T : class => app.Cluster.Streams.Of<T>().UpdateAsync(call.Key, _ => Enumerable.Repeat(new Noted(call.Text), events));

    private IEnumerable<FeatureLoad> Aggregates()
    {
        yield return new("Aggregates: update a stream of 1,000 events")
        {
            PrepareAsync = FillAsync,
            CSharp = (app, call) => UpdateAsync<Notebook>(app, call),
            Http = async call =>
            {
                var last = await node.SendAsync("GET", $"/v1/topics/notes/stream?key={call.Key}&backwards=true&max=1");
                var condition = new { topic = "notes", key = call.Key, version = last.GetProperty("version") };
                var batch = new { topic = "notes", events = new[] { new { type = "Noted", key = call.Key, data = new Noted(call.Text) } } };
                await node.SendAsync("POST", "/v1/commit", new { streamConditions = new[] { condition }, publish = new[] { batch } });
            },
        };
        yield return new("The same, a state with a private list")
        {
            PrepareAsync = FillAsync,
            CSharp = (app, call) => UpdateAsync<PrivateNotebook>(app, call),
        };
        yield return new("Tables: update, and wait for the row")
        {
            CSharp = async (app, call) =>
            {
                var table = app == node.Embedded ? embeddedTable : remoteTable;
                await table.MoveAsync(caller: 0, call.Key, events: 1 + (call.Text.Length / 200));
                await table.WaitForRowsAsync();
            },
        };

        Task FillAsync(Call call) => UpdateAsync<Notebook>(node.Embedded, call with { Text = "first" }, LongStream);
    }

    private IEnumerable<FeatureLoad> Events()
    {
        yield return new("Events: publish one")
        {
            PrepareAsync = call => Own.Topics.PublishAsync("texts", NewEvent.Of("text", call.Key, "")),
            CSharp = (app, call) => app.Cluster.Topics.PublishAsync("texts", NewEvent.Of("text", call.Key, call.Text)),
            Http = call => node.SendAsync("POST", "/v1/topics/texts/events", new { type = "text", key = call.Key, data = call.Text }),
            Kafka = call => node.Producer.ProduceAsync("texts", new() { Key = call.Key, Value = $"\"{call.Text}\"" }),
        };
        yield return new("Events: read, in pages of 100")
        {
            Callers = 4,
            Weight = Page,
            PrepareAsync = async call =>
            {
                foreach (var half in PageOf(call.Text, number => $"{number}").Chunk(Page / 2))
                {
                    await Own.Topics.PublishAsync(call.Key, half);
                }
            },
            CSharp = async (app, call) => await app.Cluster.Topics.ReadAsync(call.Key).CountAsync(),
            Http = async call =>
            {
                for (var read = 0; read < Page;)
                {
                    var page = await node.SendAsync("GET", $"/v1/topics/{call.Key}/events?stream=false&from={read + 1}");
                    read += page.GetProperty("events").GetArrayLength();
                }
            },
        };
        yield return Handlers("Handlers: events of many keys", number => $"{number}");
        yield return Handlers("Handlers: events of one key", _ => "one");
    }

    /// <summary>Each call publishes a page, and waits until a group has got it.</summary>
    private FeatureLoad Handlers(string title, Func<int, string> keyOf)
    {
        return new(title)
        {
            Callers = 1,
            Weight = Page,
            CSharp = async (app, call) =>
            {
                await PublishAsync($"backlog-{app.Name}", call);
                await app.Services.GetRequiredService<Backlog>().WhenHandledAsync(Page);
            },
            Http = async call =>
            {
                await PublishAsync(call.Key, call);
                var group = $"/v1/topics/{call.Key}/groups/handlers";
                for (var handled = 0; handled < Page;)
                {
                    var batch = await node.SendAsync("POST", $"{group}/receive", new { member = "m", waitMs = 20_000 });
                    var all = new { member = "m", generation = batch.GetProperty("generation"), upTo = long.MaxValue };
                    await node.SendAsync("POST", $"{group}/complete", all);
                    handled += batch.GetProperty("events").GetArrayLength();
                }
            },
            Kafka = async call =>
            {
                await PublishAsync(FeatureNode.KafkaTopic, call);
                await Task.Factory.StartNew(() => node.Consume(Page), TaskCreationOptions.LongRunning);
            },
        };

        Task PublishAsync(string topic, Call call) =>
            Task.WhenAll(PageOf(call.Text, keyOf).Chunk(Page / 2).Select(half => Own.Topics.PublishAsync(topic, half)));
    }

    private IEnumerable<FeatureLoad> Workflows()
    {
        yield return new("Workflows: run one with an activity")
        {
            CSharp = async (app, call) =>
            {
                var client = app.Services.GetRequiredService<DurableTaskClient>();
                var id = await client.ScheduleNewOrchestrationInstanceAsync($"flow-{app.Name}", input: call.Text);
                await client.WaitForInstanceCompletionAsync(id);
            },
            Http = async call =>
            {
                // HTTP has no route that waits for the end.
                var started = await node.SendAsync("POST", "/v1/workflows", new { name = "flow-embedded", input = call.Text });
                await node.Embedded.Services.GetRequiredService<DurableTaskClient>()
                    .WaitForInstanceCompletionAsync(started.GetProperty("id").GetString()!);
            },
        };
        yield return new("Schedules: replace one")
        {
            CSharp = (app, call) =>
                app.Cluster.Schedules.PutAsync(call.Key, new(ScheduleTarget.Event("due", data: call.Text)) { Every = Day }),
            Http = call => node.SendAsync(
                "PUT", $"/v1/schedules/{call.Key}",
                new { everyMs = Day.TotalMilliseconds, publish = new { topic = "due", data = call.Text } }),
        };
        yield return new("Sagas: run one with a step")
        {
            CSharp = async (app, call) => await app.Cluster.Sagas.WaitForEndAsync(await app.Cluster.Sagas.StartAsync(Saga, call.Text)),
            Http = call => node.SendAsync("POST", "/v1/sagas?wait=1m", $$"""{"definition": {{Saga}}, "input": "{{call.Text}}"}"""),
        };
        yield return new("Circuit breakers: pass a call")
        {
            HasInput = false,
            IsOnlyEmbedded = true,
            CSharp = (app, _) => app.Services.GetRequiredService<ICircuitBreakers>().CallAsync("bank", _ => Task.FromResult(1), default),
        };
        yield return new("Services: list them") { HasInput = false, Http = _ => node.SendAsync("GET", "/v1/services") };
    }

    private IEnumerable<FeatureLoad> Keys()
    {
        yield return Puts("Keys: put", space: null);
        yield return Gets("Keys: get, linearizable", level: null, header: null);
        yield return Gets("The same by a lease", ReadLevel.Lease, "lease");
        yield return Gets("The same, local", ReadLevel.Local, "local");
        yield return new("Locks: acquire and release, with a lease")
        {
            HasInput = false,
            CSharp = async (app, call) => await (await app.Cluster.Locks.AcquireAsync(call.Key)).DisposeAsync(),
            Http = async call =>
            {
                var lease = (await node.SendAsync("POST", "/v3/lease/grant", """{"TTL": 10}""")).GetProperty("ID");
                await node.SendAsync("POST", "/v3/lock/lock", new { name = Base64(call.Key), lease });
                await node.SendAsync("POST", "/v3/lease/revoke", $$"""{"ID": "{{lease}}"}""");
            },
            Etcd = async call =>
            {
                var lease = (await node.Etcd.LeaseGrantAsync(new() { TTL = 10 })).ID;
                await node.Etcd.LockAsync(new V3Lockpb.LockRequest { Name = ByteString.CopyFromUtf8(call.Key), Lease = lease });
                await node.Etcd.LeaseRevokeAsync(new() { ID = lease });
            },
        };
        yield return Puts("Tenants: put a key in a space", FeatureNode.Tenant);
    }

    private FeatureLoad Puts(string title, string? space) => new(title)
    {
        CSharp = (app, call) => (space is null ? app.Cluster : app.Cluster.InSpace(space)).Keys.PutAsync(call.Key, call.Text),
        Http = call => node.SendAsync(
            "POST", "/v3/kv/put", new { key = Base64(call.Key), value = Base64(call.Text) },
            space is null ? null : (SpaceHeader, space)),
        Etcd = call => node.Etcd.PutAsync(call.Key, call.Text, space is null ? null : new Metadata { { SpaceHeader, space } }),
    };

    private FeatureLoad Gets(string title, ReadLevel? level, string? header) => new(title)
    {
        PrepareAsync = call => Own.Keys.PutAsync(call.Key, call.Text),
        CSharp = (app, call) => app.Cluster.Keys.GetAsync(call.Key, level),
        Http = call => node.SendAsync(
            "POST", "/v3/kv/range", new { key = Base64(call.Key) }, header is null ? null : (LevelHeader, header)),
        Etcd = call => node.Etcd.GetAsync(call.Key, header is null ? null : new Metadata { { LevelHeader, header } }),
    };

    private IEnumerable<FeatureLoad> Leaderless()
    {
        yield return new("Registers: set")
        {
            CSharp = (app, call) => app.Cluster.Registers.SetAsync(call.Key, call.Text),
            Http = call => node.SendAsync("PUT", $"/v1/registers/{call.Key}", call.Text),
        };
        yield return new("Shared data: increment a counter")
        {
            HasInput = false,
            CSharp = (app, call) => app.Cluster.Shared.Counter(call.Key).IncrementAsync(),
            Http = call => node.SendAsync("POST", $"/v1/shared/counters/{call.Key}", new { add = 1 }),
        };
    }
}
