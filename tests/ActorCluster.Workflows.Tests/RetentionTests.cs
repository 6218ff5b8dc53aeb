using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class RetentionTests
{
    [Fact]
    public async Task A_year_of_orders_leaves_the_last_thirty_days_and_the_failed_one()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddActorClusterService("orders", service => service.KeepCompletedWorkflows = TimeSpan.FromDays(30))
            .CopyMessages()
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc<int>("Payment", (_, day) =>
                day == 0 ? throw new IOException("the bank is closed") : Task.CompletedTask)));
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        host.Clock.AllowsFailures = true;

        for (var day = 0; day < 364; day += 7)
        {
            await client.ScheduleNewOrchestrationInstanceAsync("Payment", day, new StartOrchestrationOptions($"{day:000}"));
            await host.Clock.AdvanceAsync(TimeSpan.FromDays(7));
        }

        var left = await client.GetAllInstancesAsync().Select(each => each.InstanceId).ToListAsync();
        Assert.Equal(["000", "336", "343", "350", "357"], left.Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(59)]
    public void A_period_under_a_minute_is_refused(int seconds) => Assert.Throws<ArgumentOutOfRangeException>(() => new ServiceCollection()
        .AddActorClusterService("orders", each => each.KeepCompletedWorkflows = TimeSpan.FromSeconds(seconds)));
}
