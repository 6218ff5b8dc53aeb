using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>Follows a marker through an application, and searches all files for it.</summary>
public sealed class ForgettingTests : ArchiveTestBase
{
    private const string Often = "actorcluster.erasure.every = 1s\n";

    /// <summary>It repeats itself, so a compressed block never has it as it is.</summary>
    private static readonly string Marker = string.Concat(Enumerable.Repeat("Vb4Tn8Rc", 10));

    private static readonly string Kept = string.Concat(Enumerable.Repeat("Lg6Wq2Zs", 10));

    private string Database => PathOf("database");

    [Fact]
    [Long]
    public async Task A_forgotten_customer_is_in_no_file_of_three_nodes_or_of_SQLite_also_after_a_restore()
    {
        var live = await StartAsync(count: 3, Often);
        using var app = await StartApplicationAsync(live.Endpoints);
        var tables = app.Services.GetRequiredService<DbProjections<PeopleDb>>();
        await RegisterAsync(app, "ann", Marker);
        await RegisterAsync(app, "bob", Kept);
        await Eventually.HoldsAsync(
            "both are dead letters", async () => await live.Client.Topics.GetGroupAsync("people", "mail") is { DeadLetters: 2 });
        Assert.Equal(0, (await live.Nodes[0].RunAsync("group", "redrive", "people", "mail", "--discard")).ExitCode);
        await tables.WaitAsync<Person>();
        await SnapshotAsync(live.Nodes);
        await WhenArchivedAsync(live);
        var before = $"{live.Nodes.Min(node => node.Node.Replica.View.Machine.Applied.Index.Value)}";
        Assert.All(live.Nodes, node => Assert.Contains(FileSearch.With(Marker, node.Folder), file => !FileSearch.HasPlainly(file, Marker)));
        Assert.NotEmpty(FileSearch.With(Marker, Database));

        var result = await live.Client.Streams.Of<Person>().ForgetAsync("ann");

        Assert.Equal(1, result.ErasedEvents);
        Assert.Equal(["welcome-ann", "check-ann"], result.PurgedWorkflows);
        Assert.InRange(result.ArchivedUntil!.Value, DateTimeOffset.UtcNow.AddDays(7), DateTimeOffset.UtcNow.AddDays(10));
        await WhenAllHaveAsync(live.Nodes, "erased");
        await tables.WaitAsync<Person>();
        await Eventually.HoldsAsync("the row has left SQLite", () => FileSearch.With(Marker, Database) is []);
        Assert.NotEmpty(FileSearch.With(Kept, Database));
        AssertOnlyKept(live.Nodes);

        await app.StopAsync();
        await WhenArchivedAsync(live);
        await Task.WhenAll(live.Nodes.Select(node => node.StopAsync()));
        var restored = await StartAsync(3, prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--index", before, "--resume"));
        await SnapshotAsync(restored.Nodes);
        AssertOnlyKept(restored.Nodes);
    }

    [Fact]
    [Long]
    public async Task A_history_that_was_purged_without_a_forgetting_leaves_with_the_next_sweep()
    {
        await using var node = await ServedNode.AloneAsync($"{Often}actorcluster.erasure.purged-every = 1s");
        using var app = await StartApplicationAsync(node.Client);
        var client = app.Services.GetRequiredService<DurableTaskClient>();
        await client.WaitForInstanceCompletionAsync(await client.ScheduleNewOrchestrationInstanceAsync("Check", Kept));
        var id = await client.ScheduleNewOrchestrationInstanceAsync("Check", Marker);
        await client.WaitForInstanceCompletionAsync(id);
        await SnapshotAsync([node]);
        Assert.NotEmpty(FileSearch.With(Marker, node.Folder));

        await client.PurgeInstanceAsync(id);

        var record = Path.Combine(node.Node.Settings.DataDirectory, "purged");
        await Eventually.HoldsAsync("the sweep has ended", () => File.Exists(record) && File.ReadAllText(record) is [not '0', ..]);
        AssertOnlyKept([node]);
    }

    [Fact]
    public async Task A_forgetting_needs_the_permission_of_each_workflow_and_the_command_prints_its_result()
    {
        await using var node = await ServedNode.AloneAsync();
        using (var app = await StartApplicationAsync(node.Client))
        {
            await RegisterAsync(app, "ann", "1");
            await RegisterAsync(app, "bob", "2");
            await app.StopAsync();
        }

        var printed = await node.RunAsync("stream", "forget", "people", "bob", "--workflow", "missing");
        Assert.StartsWith("""{"erasedEvents":1,"purgedWorkflows":["welcome-bob","check-bob"]""", printed.Output);

        string[] needed = ["+erasures/people", "+workflows/Welcome", "+workflows/Check"];
        var users = await Task.WhenAll(needed.Append("").Select(lacking =>
            node.Node.AddUserAsync(null, needed.Except([lacking]).Select(name => TestUsers.Permission($"write {name}")))));
        await node.Node.EnableAuthAsync();
        foreach (var (lacking, user) in needed.Zip(users))
        {
            await using var denied = TestUsers.ClientOf(node.Client, user);
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => denied.Streams.ForgetAsync("people", "ann"));
            Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
            Assert.Contains(lacking, refusal.Message);
        }

        await using var allowed = TestUsers.ClientOf(node.Client, users[^1]);
        Assert.Equal(2, (await allowed.Streams.ForgetAsync("people", "ann")).PurgedWorkflows.Count);
    }

    private static void AssertOnlyKept(IEnumerable<ServedNode> nodes) => Assert.All(nodes, node =>
    {
        Assert.Empty(FileSearch.With(Marker, node.Folder));
        Assert.NotEmpty(FileSearch.With(Kept, node.Folder));
    });

    private static async Task SnapshotAsync(IEnumerable<ServedNode> nodes) =>
        Assert.All(await Task.WhenAll(nodes.Select(node => node.Node.Replica.Maintenance.SnapshotAsync())), Assert.True);

    private static Task WhenAllHaveAsync(IEnumerable<ServedNode> nodes, string file) => Eventually.HoldsAsync(
        "every node has finished", () => nodes.All(node => File.Exists(Path.Combine(node.Node.Settings.DataDirectory, file))));

    private static async Task RegisterAsync(IHost app, string id, string passport)
    {
        await app.Services.GetRequiredService<IActorCluster>().CommitAsync(async commit =>
        {
            await commit.UpdateAsync<Person>(id, _ => [new Registered(passport)]);
            commit.StartWorkflow("Welcome", passport, $"welcome-{id}");
        });
        await app.Services.GetRequiredService<DurableTaskClient>().WaitForInstanceCompletionAsync($"welcome-{id}");
    }

    private static Task<string> WelcomeAsync(TaskOrchestrationContext context, string? passport) => context
        .CallSubOrchestratorAsync<string>("Check", passport, new SubOrchestrationOptions(instanceId: $"check-{context.InstanceId[^3..]}"));

    private async Task<IHost> StartApplicationAsync(string endpoints)
    {
        var file = Path.Combine(Directory.CreateDirectory(Database).FullName, "people.db");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(endpoints).AddActorClusterService("people")
            .AddAggregate<Person>()
            .AddConsumer<Mail>("mail")
            .AddDbContext<PeopleDb>(db => db.UseSqlite($"Data Source={file};Pooling=false"))
            .AddAggregateTables<PeopleDb>()
            .AddWorkflows(tasks => tasks
                .AddOrchestratorFunc<string, string>("Welcome", WelcomeAsync)
                .AddOrchestratorFunc<string, string>("Check", (context, passport) => context.CallActivityAsync<string>("Echo", passport))
                .AddActivityFunc<string, string>("Echo", (_, passport) => Task.FromResult(passport)));
        var app = builder.Build();
        await using (var scope = app.Services.CreateAsyncScope())
        {
            await scope.ServiceProvider.GetRequiredService<PeopleDb>().Database.EnsureCreatedAsync();
        }

        await app.StartAsync();
        return app;
    }

    [Topic("people")]
    internal sealed record Registered(string Passport);

    internal sealed record Person(string Id, string Passport)
    {
        public static Person Create(Registered registered) => new("", registered.Passport);
    }

    private sealed class PeopleDb(DbContextOptions<PeopleDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Person>();
    }

    private sealed class Mail : ITopicHandler<Registered>
    {
        public Task HandleAsync(TopicEvent<Registered> received, CancellationToken cancellationToken) =>
            throw new UnprocessableEventException($"{received.Data.Passport} has no address");
    }
}
