using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Grpc;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>One application serves the tenants t-a and t-b, which are created after its start.</summary>
public sealed class TenantHostTests(TenantHostTests.Application application) : IClassFixture<TenantHostTests.Application>
{
    private static readonly string[] Tenants = ["t-a", "t-b"];

    private ActorClusterTestHost Host => application.Host;

    private IActorCluster Cluster => Host.Cluster;

    [Fact]
    public async Task A_saga_step_writes_to_its_own_space_through_any_injected_service()
    {
        await Task.WhenAll(Tenants.Select(tenant => Cluster.InSpace(tenant).Sagas.StartAsync("note")));
        await Host.Clock.SettleAsync();

        await AssertEachHasOwnAsync("step");
    }

    [Fact]
    public async Task The_clock_runs_each_tenants_delayed_event_handler_workflow_activity_and_projection()
    {
        var paid = NewEvent.For("k", new Paid(1));
        await Task.WhenAll(Tenants.Select(tenant => Cluster.InSpace(tenant).Topics.PublishLaterAsync("paid", paid, TimeSpan.FromHours(1))));

        await Host.Clock.AdvanceAsync(TimeSpan.FromHours(3));

        await AssertEachHasOwnAsync("handler");
        await AssertEachHasOwnAsync("activity");
        Assert.Equal(Tenants, Host.Services.GetRequiredService<Notes>().Projected.Distinct().Order());
    }

    [Fact]
    public async Task Concurrent_publishes_in_different_scopes_share_no_batch()
    {
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async number =>
        {
            using var scope = SpaceScope.Enter(Tenants[number % 2]);
            await Cluster.Topics.PublishAsync("mixed", NewEvent.Of("type", Tenants[number % 2], number));
        }));

        foreach (var tenant in Tenants)
        {
            var keys = await Cluster.InSpace(tenant).Topics.ReadAsync("mixed").Select(each => each.Key).ToListAsync();
            Assert.Equal(Enumerable.Repeat(tenant, 50), keys);
        }
    }

    [Fact]
    public async Task A_lock_and_a_client_of_a_space_stay_there_in_another_scope()
    {
        IHeldLock held;
        using (SpaceScope.Enter("t-a"))
        {
            held = await Cluster.Locks.AcquireAsync("pinned lock");
            await Cluster.InSpace("t-b").Keys.PutAsync("pinned", "t-b");
            Assert.True(await held.PutIfHeldAsync("in scope", ""));
        }

        Assert.True(await held.PutIfHeldAsync("pinned", "t-a"));
        await held.DisposeAsync();

        await AssertEachHasOwnAsync("pinned");
        Assert.Equal(0, await Cluster.InSpace("t-a").Keys.CountAsync("pinned lock"));
    }

    [Fact]
    public async Task A_sequence_reads_the_space_in_which_it_was_asked_for()
    {
        foreach (var tenant in Tenants)
        {
            await Cluster.InSpace(tenant).Topics.UpdateAsync("lazy", new() { IndexByKey = true });
            var commit = new AtomicCommit().Put("lazy/1", tenant).Publish("lazy", NewEvent.Of(tenant, "k", 1));
            await Cluster.InSpace(tenant).CommitAsync(commit);
        }

        IAsyncEnumerable<string>[] sequences;
        using (SpaceScope.Enter("t-a"))
        {
            sequences =
            [
                Cluster.Keys.ListAsync("lazy/").Select(each => $"{each.Value}"),
                Cluster.Keys.WatchAsync("lazy/1", new() { WithExisting = true }).Select(each => $"{each.Current?.Value}"),
                Cluster.Elections.ObserveAsync("lazy").Select(each => $"{each?.Value}"),
                Cluster.Streams.ReadAsync("lazy", "k").Select(each => each.Type),
                Cluster.Topics.ReadAsync("lazy").Select(each => each.Type),
                Cluster.Topics.SubscribeAsync("lazy").Select(each => each.Type),
                Cluster.Topics.SubscribeFromAsync("lazy", TopicStart.First).Select(each => each.Type),
                Cluster.Topics.ReceiveAsync("lazy", "received").Select(each => each.Type),
                Cluster.Topics.ConsumeAsync("lazy", "consumed").Select(each => each.Type),
            ];
        }

        using var other = SpaceScope.Enter("t-b");
        await Assert.AllAsync(sequences, async sequence => Assert.Equal("t-a", await sequence.FirstAsync()));
    }

    [Fact]
    public async Task A_list_that_an_iterator_passes_on_has_all_its_pages()
    {
        await Task.WhenAll(Enumerable.Range(0, 210).Select(number => Cluster.InSpace("t-a").Keys.PutAsync($"paged/{number}", "")));

        Assert.Equal(210, await ListAsync().CountAsync());

        // After its first item, an iterator runs in the scope of its caller.
        async IAsyncEnumerable<Bytes> ListAsync()
        {
            using var scope = SpaceScope.Enter("t-a");
            await foreach (var each in Cluster.Keys.ListAsync("paged/"))
            {
                yield return each.Key;
            }
        }
    }

    [Fact]
    public async Task A_query_of_workflows_or_entities_reads_all_pages_in_the_space_in_which_it_was_made()
    {
        var workflows = Host.Services.GetRequiredService<DurableTaskClient>();
        string[] ids = ["paged-1", "paged-2"];
        IAsyncEnumerable<string>[] queries;
        using (SpaceScope.Enter("t-a"))
        {
            foreach (var id in ids)
            {
                await workflows.ScheduleNewOrchestrationInstanceAsync("Empty", new StartOrchestrationOptions(id));
                await workflows.Entities.SignalEntityAsync(new(nameof(Counter), id), nameof(Counter.Add));
            }

            queries =
            [
                workflows.GetAllInstancesAsync(new(InstanceIdPrefix: "paged-", PageSize: 1)).Select(each => each.InstanceId),
                workflows.Entities.GetAllEntitiesAsync(new() { PageSize = 1 }).Select(each => each.Id.Key),
                workflows.Entities.GetAllEntitiesAsync<int>(new() { PageSize = 1 }).Select(each => each.Id.Key),
                Cluster.ExportWorkflowHistoriesAsync("Empty").Select(each => each.InstanceId),
            ];
        }

        await Host.Clock.SettleAsync();
        using var other = SpaceScope.Enter("t-b");
        await Assert.AllAsync(queries, async query => Assert.Equal(ids, await query.Order().ToArrayAsync()));
    }

    [Fact]
    public async Task The_workflow_client_passes_on_every_call_that_the_SDKs_client_implements()
    {
        var ours = Host.Services.GetRequiredService<DurableTaskClient>();
        await using var sdks = ActivatorUtilities.CreateInstance<GrpcDurableTaskClient>(Host.Services, ours.Name);

        Assert.Equal(OverridesOf(sdks), OverridesOf(ours));
        Assert.Equal(OverridesOf(sdks.Entities), OverridesOf(ours.Entities));

        static IEnumerable<string> OverridesOf(object client) =>
            client.GetType().GetMethods().Where(method => method.DeclaringType == client.GetType()).Select(method => method.Name).Order();
    }

    [Fact]
    public async Task Disposing_of_a_spaces_client_leaves_the_shared_one_working()
    {
        await ((IAsyncDisposable)Cluster.InSpace("t-a")).DisposeAsync();

        Assert.Null(await Cluster.InSpace("default").Keys.GetAsync("any"));
    }

    [Theory]
    [InlineData("t-a", "t-b")]
    [InlineData(null, "t-b")]
    [InlineData("t-a", null)]
    public async Task Something_loaded_in_one_space_cannot_be_committed_in_another(string? from, string? to)
    {
        using var scope = SpaceScope.Enter("default");
        var source = from is null ? Cluster : Cluster.InSpace(from);
        var target = to is null ? Cluster : Cluster.InSpace(to);
        await source.Keys.PutAsync("loaded", "");
        await using var held = await source.Locks.AcquireAsync("lock");
        await using var lease = await source.Leases.GrantAsync(TimeSpan.FromMinutes(1));
        AtomicCommit[] commits =
        [
            new AtomicCommit().IfUnchanged((await source.Keys.GetAsync("loaded"))!).Put("x", ""),
            new AtomicCommit().IfHeld(held).Put("x", ""),
            new AtomicCommit().Put("x", "", lease),
        ];

        foreach (var commit in commits)
        {
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => target.CommitAsync(commit));
            Assert.Contains($"is from space '{from ?? "default"}'", refusal.Message);
            await Cluster.InSpace(from ?? "default").CommitAsync(commit);
        }
    }

    [Fact]
    [Long]
    public async Task A_workflow_in_a_space_that_no_worker_serves_is_reported()
    {
        await Cluster.Spaces.CreateAsync("other");
        await Cluster.InSpace("other").CommitAsync(new AtomicCommit().StartWorkflow("Later"));

        await application.Log.WaitForAsync("InSpaces(\"other\")");
    }

    [Fact]
    public void Two_consumers_of_a_group_may_not_share_a_space()
    {
        var services = new ServiceCollection().AddConsumer<Handler>("t", "g").AddConsumer<Handler>("t", "g", each => each.Spaces = "t-*");

        Assert.Throws<InvalidOperationException>(() => services.AddConsumer<Handler>("t", "g", each => each.Spaces = "t-a"));
    }

    private async Task AssertEachHasOwnAsync(string key)
    {
        Assert.Equal("", string.Concat(application.Log.Lines.Where(line => line.Contains("no longer waits"))));
        Assert.Null(await Cluster.InSpace("default").Keys.GetAsync(key));
        foreach (var tenant in Tenants)
        {
            Assert.Equal(tenant, $"{(await Cluster.InSpace(tenant).Keys.GetAsync(key))?.Value}");
        }
    }

    public sealed record Paid(int Amount);

    public sealed class Account
    {
        public int Balance { get; set; }

        public void Apply(Paid paid) => Balance += paid.Amount;
    }

    public sealed class Application : IAsyncLifetime
    {
        public ActorClusterTestHost Host { get; private set; } = null!;

        internal RecordedLog Log { get; } = new();

        public async Task InitializeAsync()
        {
            Host = await ActorClusterTestHost.StartAsync(services => services
                .AddLogging(logging => logging.AddProvider(Log))
                .AddSingleton<Notes>()
                .AddActorCluster(node => node.AddProjection<Model>().AddSaga<Steps>("note", saga => saga.Step("s", each => each.NoteAsync)))
                .AddConsumer<Handler>("paid", "g", consumer => consumer.Spaces = "t-*")
                .AddWorkflows(tasks => tasks.AddActivity<Note>().AddOrchestratorFunc("Later", async context =>
                {
                    await context.CreateTimer(TimeSpan.FromHours(1), default);
                    await context.CallActivityAsync(nameof(Note), "activity");
                }).AddOrchestratorFunc("Empty", _ => Task.CompletedTask).AddEntity<Counter>())
                .InSpaces("t-*"));
            Host.Clock.BlockedAfter = TimeSpan.FromSeconds(30);
            await Task.WhenAll(Tenants.Select(tenant => Host.Cluster.Spaces.CreateAsync(tenant)));
        }

        public Task DisposeAsync() => Host.DisposeAsync().AsTask();
    }

    /// <summary>A singleton that all tenants share.</summary>
    private sealed class Notes(IServiceProvider services)
    {
        public ConcurrentQueue<string?> Projected { get; } = new();

        public IKeysClient Keys => field ??= services.GetRequiredService<IKeysClient>();
    }

    private sealed class Steps(Notes notes)
    {
        public async Task<string> NoteAsync(SagaStepContext step, CancellationToken stop)
        {
            await notes.Keys.PutAsync("step", step.Space!, stop);
            return "{}";
        }
    }

    private sealed class Handler(IActorCluster cluster, DurableTaskClient workflows) : ITopicHandler<Paid>
    {
        public async Task HandleAsync(TopicEvent<Paid> received, CancellationToken cancellationToken)
        {
            await cluster.Keys.PutAsync("handler", received.Space!, cancellationToken);
            await workflows.ScheduleNewOrchestrationInstanceAsync("Later", cancellationToken);
        }
    }

    private sealed class Note(Notes notes) : TaskActivity<string, long>
    {
        public override Task<long> RunAsync(TaskActivityContext context, string input) => notes.Keys.PutAsync(input, SpaceScope.Current!);
    }

    private sealed class Counter : TaskEntity<int>
    {
        public void Add() => State++;
    }

    [Projection("model", topic: "paid")]
    private sealed class Model(Notes notes) : Projection<Paid>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE model (amount INTEGER)");

        protected override void Apply(ProjectedEvent<Paid> next, ProjectionTables tables) => notes.Projected.Enqueue(SpaceScope.Current);
    }
}
