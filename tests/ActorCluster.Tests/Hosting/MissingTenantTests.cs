using System.Net;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>Work that has no tenant, or the wrong one, does not reach the default space unnoticed.</summary>
public sealed class MissingTenantTests
{
    private readonly RecordedLog _log = new();

    [Fact]
    public async Task A_request_runs_in_its_tenants_space_or_is_refused()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().RequireSpaceScope().UseActorClusterTestNode().AddWorkflowClient();
        await using var app = builder.Build();
        app.UseSpaces(async http =>
        {
            await Task.Yield();
            return http.Request.Query["tenant"];
        });
        app.MapGet("/visit", (ITopicsClient topics) => topics.PublishAsync("visits", "", new Paid("")));
        app.MapGet("/start", (DurableTaskClient workflows) => workflows.ScheduleNewOrchestrationInstanceAsync("any"));
        app.MapGet("/create", (IActorCluster cluster, string name) => cluster.Spaces.CreateAsync(name));
        await app.StartAsync();
        await app.Services.GetRequiredService<ClusterTestClock>().SettleAsync();
        using var http = app.GetTestClient();
        await Task.WhenAll(http.GetStringAsync("/create?name=a"), http.GetStringAsync("/create?name=b"));

        Assert.Equal("1", await http.GetStringAsync("/visit?tenant=a"));
        Assert.Equal("1", await http.GetStringAsync("/visit?tenant=b"));
        Assert.Equal("2", await http.GetStringAsync("/visit?tenant=a"));
        foreach (var path in new[] { "/visit", "/start", "/visit?tenant=", "/visit?tenant=A*" })
        {
            Assert.Equal(HttpStatusCode.BadRequest, (await http.GetAsync(path)).StatusCode);
        }

        await app.StopAsync();
    }

    [Fact]
    public async Task A_required_scope_refuses_callers_and_leaves_the_default_spaces_handlers_running()
    {
        await using var host = await StartAsync(services => services.RequireSpaceScope().AddConsumer<Counter>("payments", "count"));
        Func<Task>[] calls =
        [
            () => host.Cluster.Keys.GetAsync("k"),
            () => host.Cluster.Locks.AcquireAsync("k"),
            () => host.Cluster.Topics.SubscribeAsync("payments").FirstAsync().AsTask(),
            () => host.Cluster.AppendUncheckedAsync("payments", "k", 0, [new Paid("")]),
            () => host.Cluster.CommitAsync(new AtomicCommit().Put("k", "v")),
            () => host.Cluster.QueryAsync("select 1"),
        ];
        await Assert.AllAsync(calls, async call =>
            Assert.Contains("needs a SpaceScope", (await Assert.ThrowsAnyAsync<InvalidOperationException>(call)).Message));

        var shared = host.Cluster.InSpace("default");
        await shared.Topics.PublishAsync("payments", "1", new Paid("a"));
        await Eventually.HoldsAsync("the handler has written", async () => await shared.Keys.GetAsync("counted") is not null);
    }

    [Fact]
    public async Task A_required_scope_needs_a_worker_that_names_its_spaces()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(services => services.RequireSpaceScope().AddWorkflows(_ => { })));
        Assert.Contains("InSpaces", refusal.Message);
    }

    [Fact]
    public async Task A_host_that_serves_a_pattern_refuses_a_call_without_a_scope_and_shared_data_in_a_tenants_scope()
    {
        await using var host = await StartAsync(services => services
            .AddConsumer<Counter>("payments", "count", on => on.Spaces = "t-*").AddConsumer<Counter>("payments", "own"));
        await host.Cluster.Spaces.CreateAsync("t-a");
        var refusal = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => host.Cluster.Keys.PutAsync("k", "1"));
        Assert.Contains("needs a SpaceScope", refusal.Message);
        var whole = host.Cluster.InSpace("default");
        Assert.Null(await whole.Keys.GetAsync("k"));

        using var scope = SpaceScope.Enter("t-a");
        Func<Task>[] calls =
        [
            () => host.Cluster.Registers.SetIfNewAsync("owner", "ann"),
            () => host.Cluster.Registers.GetAsync("owner"),
            () => host.Cluster.Shared.Set("online").AddAsync("ann"),
        ];
        await Assert.AllAsync(calls, async call =>
            Assert.Contains("InSpace(\"default\")", (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message));
        await whole.Registers.SetIfNewAsync("owner", "bob");
        Assert.Equal("bob", $"{(await whole.Registers.GetAsync("owner")).Value}");
        Assert.Equal(["bob"], (await whole.Shared.Set("online").AddAsync("bob")).Value);
    }

    [Fact]
    public async Task A_handlers_commit_takes_nothing_in_another_tenants_scope()
    {
        await using var host = await StartAsync(services => services.AddConsumer<Router>("payments", "router"));
        await host.Cluster.Topics.PublishAsync("payments", "1", new Paid("t-a"));
        await host.Cluster.Topics.PublishAsync("payments", "2", new Paid("default"));

        await _log.WaitForAsync("'t-a'");
        await Eventually.HoldsAsync("the own space is written", async () => await host.Cluster.Keys.GetAsync("default") is not null);
        Assert.Null(await host.Cluster.Keys.GetAsync("t-a"));
    }

    private Task<ActorClusterTestHost> StartAsync(Action<IServiceCollection> configure) =>
        ActorClusterTestHost.StartAsync(services => configure(services.AddLogging(logging => logging.AddProvider(_log))));

    private sealed record Paid(string Tenant);

    private sealed class Counter(IKeysClient keys) : ITopicHandler<Paid>
    {
        public Task HandleAsync(TopicEvent<Paid> paid, CancellationToken stop) => keys.PutAsync("counted", "1", stop);
    }

    private sealed class Router : ITopicHandler<Paid>
    {
        public async Task HandleAsync(TopicEvent<Paid> paid, CancellationToken stop)
        {
            using var scope = SpaceScope.Enter(paid.Data.Tenant);
            paid.Commit.Put(paid.Data.Tenant, "paid");
        }
    }
}
