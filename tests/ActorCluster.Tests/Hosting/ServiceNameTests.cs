using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Services;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class ServiceNameTests
{
    private static readonly Dictionary<string, (string Work, Action<IServiceCollection> Add)> s_parts = new()
    {
        ["handler"] = ("handlers", services => services.AddConsumer<Handler>("mail")),
        ["tenants' handler"] = ("handlers", services => services.AddConsumer<Handler>("mail", options => options.Spaces = "t-*")),
        ["worker"] = ("workflows", services => services.AddWorkflows(tasks => tasks.AddActivityFunc("charge", _ => true))),
        ["tenants' worker"] =
            ("workflows", services => services.AddWorkflows(tasks => tasks.AddActivityFunc("charge", _ => true)).InSpaces("t-*")),
        ["schedule"] = ("schedules", services => services.AddSchedule("daily", new(ScheduleTarget.Workflow("report")) { Cron = "@daily" })),
        ["table"] = ("tables or projections", services => services.AddDbContext<Db>(db => db.UseSqlite()).AddAggregateTables<Db>()),
    };

    public static TheoryData<string> Parts => [.. s_parts.Keys];

    [Theory]
    [MemberData(nameof(Parts))]
    public async Task A_host_with_work_and_no_name_fails_its_start_with_the_line_to_add(string part)
    {
        var (work, add) = s_parts[part];
        using var host = Build(add);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.StartsWith($"a host that runs {work} must name its service", refusal.Message);
        Assert.EndsWith("builder.Services.AddActorClusterService(\"my-service\");", refusal.Message);
    }

    [Fact]
    public async Task A_host_that_only_calls_the_cluster_needs_no_name()
    {
        using var host = Build(services => services.AddAggregate<Order>().AddWorkflowClient());

        await host.StartAsync();

        Assert.True(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested);
        await host.StopAsync();
    }

    [Theory]
    [InlineData(null, "test")]
    [InlineData("shop", "shop")]
    public async Task The_test_host_supplies_a_name_that_is_missing(string? own, string expected)
    {
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            (own is null ? services : services.AddActorClusterService(own)).AddConsumer<Handler>("mail"));
        var board = host.Services.GetRequiredService<ClusterNode>().Replica.ServiceBoard;

        await Eventually.HoldsAsync("the service has reported", () => board.All.Any(service => service.Id.Name == expected));
    }

    private static IHost Build(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder.Services.AddActorClusterClient("127.0.0.1:1"));
        return builder.Build();
    }

    [Topic("named-orders")]
    private sealed record Placed;

    private sealed record Order(string Id)
    {
        public static Order Create(Placed placed) => new("");
    }

    private sealed class Db(DbContextOptions<Db> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Order>();
    }

    private sealed class Handler : ITopicHandler<Placed>
    {
        public Task HandleAsync(TopicEvent<Placed> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
