using ActorCluster.Client;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Worker;
using Microsoft.DurableTask;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>Which parts of a service a contract covers, and for how long.</summary>
public sealed class ContractScopeTests(EventNode node) : IClassFixture<EventNode>, IAsyncLifetime
{
    private const string Shift = "2 was Canceled, is Shipped";

    private static readonly Build Good = Build.Of<First.OrderPlaced>();

    private readonly string _space = $"s{Guid.NewGuid():N}"[..12];
    private Builds _builds = null!;

    private string Connection => $"Endpoints={node.Node.Settings.Self.Client};Space={_space}";

    public async Task InitializeAsync()
    {
        await node.Client.Spaces.CreateAsync(_space);
        _builds = new(Connection);
    }

    public Task DisposeAsync()
    {
        _builds.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task The_events_of_a_table_count_without_another_registration()
    {
        await _builds.DeployAsync(Good);
        var table = new Build(services => services.AddDbContext<OrderDb>(db => db.UseSqlite("Data Source=:memory:"))
            .AddAggregateTables<OrderDb>());

        Assert.Contains(Shift, await RefusalOfAsync(table));
    }

    [Fact]
    public async Task The_input_and_the_result_of_a_workflow_count()
    {
        await _builds.DeployAsync(WorkflowWith<Status>());

        var refusal = await RefusalOfAsync(WorkflowWith<Inserted.Status>());

        Assert.Contains($"workflow echo:input: {Shift}", refusal);
        Assert.Contains($"workflow echo:result: {Shift}", refusal);

        static Build WorkflowWith<T>() => new(services =>
            services.AddWorkflows(tasks => tasks.AddOrchestratorFunc<T, T>("echo", (_, input) => Task.FromResult(input))));
    }

    [Fact]
    public async Task Of_two_conflicting_builds_that_start_at_once_only_one_is_accepted()
    {
        await _builds.DeployAsync(Build.Of<RemovedLast.OrderPlaced>());
        var overtaken = Build.Of<Reused.OrderPlaced>()
            .And(services => services.AddHostedService(_ => new SlowStart(() => _builds.DeployAsync(Good))));

        Assert.Contains(Shift, await RefusalOfAsync(overtaken));
        await _builds.DeployAsync(Good);
    }

    [Fact]
    public async Task A_group_that_was_left_behind_fails_the_next_check_until_its_end_is_declared()
    {
        var next = Build.Of<Appended.OrderPlaced>("post");
        await _builds.DeployAsync(Good);
        await _builds.DeployAsync(Build.Of<First.OrderPlaced>("post"));

        var (exitCode, output) = await _builds.CheckAsync(next);

        Assert.True(exitCode == 1 && output.Contains("the group would be left without a consumer"), output);
        await _builds.DeployAsync(next with { Declare = service => service.AcceptChange("group 'mail' of topic 'orders' is left behind") });
        Assert.Equal(0, (await _builds.CheckAsync(next.And(Build.Of<Packed>("pack").Add))).ExitCode);
    }

    [Fact]
    public async Task A_new_group_that_starts_now_is_listed_without_old_events()
    {
        await node.Client.InSpace(_space).Topics.PublishAsync("p1", new Packed());
        var build = new Build(services => services.AddConsumer<Label>("labels", options => options.From = TopicStart.Now));

        Assert.Contains("the group is new, and would get 0 old events", (await _builds.CheckAsync(build)).Output);
    }

    [Fact]
    public async Task The_group_of_a_topic_without_events_is_not_listed_as_new()
    {
        await _builds.DeployAsync(Good);
        Assert.NotNull(await node.Client.InSpace(_space).Topics.GetGroupAsync("orders", "mail"));

        Assert.DoesNotContain("the group is new", (await _builds.CheckAsync(Good)).Output);
    }

    [Fact]
    public async Task A_worker_asks_for_no_work_until_its_client_may_write()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);

        // A name without a contract leaves the gate to the test.
        builder.Services.AddSingleton(new ServiceIdentity("shop", new())).AddSingleton(new ServiceClaims(new("shop", [])));
        builder.Services.AddActorClusterClient(Connection);
        builder.Services.AddWorkflows(tasks => tasks.AddActivityFunc("charge", _ => Task.CompletedTask));
        using var host = builder.Build();
        var connection = host.Services.GetRequiredService<WorkerConnection>();
        TaskCompletionSource asked = new(), compared = new();
        ((ActorClusterClient)Builds.ClusterOf(host)).Calls.Gate.CloseUntil(cancellation =>
        {
            asked.TrySetResult();
            return compared.Task.WaitAsync(cancellation);
        });

        await host.StartAsync();
        await Eventually.HoldsAsync("the worker waits or is accepted", () => asked.Task.IsCompleted || connection.WasAccepted);

        Assert.False(connection.WasAccepted);
        compared.SetResult();
        await Eventually.HoldsAsync("the worker is accepted", () => connection.WasAccepted);
        await host.StopAsync();
    }

    private async Task<string> RefusalOfAsync(Build build) =>
        (await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(build))).Message;

    [Topic("parcels")]
    private sealed record Packed;

    private sealed class Label : ITopicHandler<Packed>
    {
        public Task HandleAsync(TopicEvent<Packed> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed record Order(string Id, int Total)
    {
        public static Order Create(Inserted.OrderPlaced placed) => new("", placed.Total);
    }

    private sealed class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Order>();
    }

    private sealed class SlowStart(Func<Task> meanwhile) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => meanwhile();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
