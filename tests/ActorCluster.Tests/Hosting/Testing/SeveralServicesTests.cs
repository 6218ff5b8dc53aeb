using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Testing;

public sealed class SeveralServicesTests
{
    [Fact]
    public async Task Services_have_their_own_containers_and_one_clock_and_a_next_build_gets_the_work_that_has_waited()
    {
        ConcurrentQueue<string> first = [], second = [];
        await using var host = await ActorClusterTestHost.StartAsync();
        var orders = await host.StartServiceAsync(services => services.AddActorClusterService("orders").AddWorkflows(tasks =>
            tasks.AddOrchestratorFunc("order", async context =>
            {
                await context.CreateTimer(TimeSpan.FromDays(1), CancellationToken.None);
                return await context.CallActivityAsync<int>("pack");
            })));
        var shipping = await host.StartServiceAsync(Shipping(first));
        await orders.Cluster.Topics.PublishAsync("a", new Placed(1));
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(2));
        Assert.Equal(["a"], first);
        Assert.Null(orders.Services.GetService<ConcurrentQueue<string>>());

        await shipping.StopAsync();
        var workflows = orders.Services.GetRequiredService<DurableTaskClient>();
        var id = await workflows.ScheduleNewOrchestrationInstanceAsync("order");
        await orders.Cluster.Topics.PublishAsync("b", new Placed(2));
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.Equal(OrchestrationRuntimeStatus.Running, (await workflows.GetInstanceAsync(id))!.RuntimeStatus);

        await host.StartServiceAsync(Shipping(second));
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(2));
        Assert.Equal(["a"], first);
        Assert.Equal(["b", "packed"], second.Order());
        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await workflows.GetInstanceAsync(id))!.RuntimeStatus);
    }

    [Fact]
    public async Task A_refused_build_fails_its_start_and_leaves_the_host_usable()
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        await (await host.StartServiceAsync(services => services.AddActorClusterService("orders").AddEvents<Placed>())).StopAsync();

        var changed = await Assert.ThrowsAsync<InvalidOperationException>(
            () => host.StartServiceAsync(services => services.AddActorClusterService("orders").AddEvents<Later.Placed>()));
        var embedded = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartServiceAsync(all => all.AddActorCluster()));

        Assert.Contains("total", changed.Message, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("one node", embedded.Message);
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
        var other = await host.StartServiceAsync(services => services.AddActorClusterClient(json));
        await other.Cluster.Keys.PutValueAsync("k", new { NetTotal = 5 });
        Assert.Equal("""{"net_total":5}""", (await host.Cluster.Keys.GetAsync("k"))!.ValueAs<string>());
    }

    [Fact]
    public Task Faults_hit_a_service_and_a_restore_starts_the_running_services_again() => FaultMode.RunSeedAsync(1, async faults =>
    {
        ConcurrentQueue<int> totals = [];
        var stoppedStarts = 0;
        await using var host = await ActorClusterTestHost.StartAsync();
        await (await host.StartServiceAsync(_ => stoppedStarts++)).StopAsync();
        var billing = await host.StartServiceAsync(
            services => services.AddActorClusterService("billing").AddSingleton(totals).AddConsumer<Bill>("billing"));
        var round = 0;

        await faults.RepeatAfterRestoreAsync(host, () => billing.Cluster.Topics.PublishAsync("a", new Purchase(++round)));

        Assert.Equal([1, 2], totals.Distinct());
        Assert.Contains(faults.Injected, fault => fault.StartsWith("group billing", StringComparison.Ordinal));
        Assert.Equal(1, stoppedStarts);
    });

    private static Action<IServiceCollection> Shipping(ConcurrentQueue<string> done) => services => services
        .AddActorClusterService("shipping").AddSingleton(done).AddConsumer<Ship>("shipping")
        .AddWorkflows(tasks => tasks.AddActivityFunc("pack", _ =>
        {
            done.Enqueue("packed");
            return 1;
        }));

    [Topic("orders")]
    private sealed record Placed(int Total);

    [Topic("purchases")]
    private sealed record Purchase(int Total);

    private sealed class Ship(ConcurrentQueue<string> done, TimeProvider time) : ITopicHandler<Placed>
    {
        public async Task HandleAsync(TopicEvent<Placed> placed, CancellationToken stop)
        {
            await Task.Delay(TimeSpan.FromSeconds(20), time, stop);
            done.Enqueue(placed.Key);
        }
    }

    private sealed class Bill(ConcurrentQueue<int> totals) : ITopicHandler<Purchase>
    {
        public Task HandleAsync(TopicEvent<Purchase> purchase, CancellationToken stop)
        {
            totals.Enqueue(purchase.Data.Total);
            return Task.CompletedTask;
        }
    }

    private static class Later
    {
        [Topic("orders")]
        public sealed record Placed(bool Total);
    }
}
