extern alias Template;

using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using ShopTables = Template::ActorCluster.TemplateShop.ShopTables;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>The alerts about workflows and tables wait for minutes, so their faults run at the same time.</summary>
[Long]
public sealed class LastingFaultAlertTests
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(8);

    [FactNeeding("prometheus")]
    public async Task Each_alert_about_workflows_and_tables_fires_for_its_fault()
    {
        await using var running = await ServedNode.AloneAsync();
        await using var abandoned = await ServedNode.AloneAsync();
        await using var prometheus = Prometheus.AsInProduction(running.Http, abandoned.Http);
        await prometheus.WhenReadyAsync();

        using var shop = await StartShopAsync(running);
        await ParkAnOrderAsync(shop);
        await shop.Services.GetRequiredService<DurableTaskClient>().ScheduleNewOrchestrationInstanceAsync("Misspelt");
        using (var crashing = await StartShopAsync(abandoned))
        {
            var cluster = (ActorClusterClient)crashing.Services.GetRequiredService<IActorCluster>();
            await Eventually.HoldsAsync("the table has reported", async () =>
                $"{await cluster.Calls.GetAsync("/v1/tables", default)}".Contains("following", StringComparison.Ordinal));
        }

        // Until then, the service's own warning covers its table.
        await prometheus.WhenFiringAsync("NoWorkingInstance");
        await Eventually.HoldsAsync("the service is retired", async () =>
            (await abandoned.RunAsync("service", "retire", "orders")).ExitCode == 0);

        Assert.EndsWith("--problem unserved", await prometheus.WhenFiringAsync("WorkflowsStuck", Longest));
        await prometheus.WhenEndedAsync("WorkflowQueueOld");
        Assert.StartsWith("1 rows are missing", await prometheus.WhenFiringAsync("TableHasParkedStreams", Longest));
        Assert.StartsWith("Table Orders is silent", await prometheus.WhenFiringAsync("TableStands", Longest));
        await shop.StopAsync();
    }

    private static Task<IHost> StartShopAsync(ServedNode node) => new HostBuilder().ConfigureServices(services =>
    {
        services.AddActorClusterClient(node.Client);
        ShopTables.AddOrdersIn(services, db => db.UseSqlite($"Data Source={Path.Combine(node.Folder, "orders.db")};Pooling=false"));
        services.AddWorkflows(tasks => tasks.AddOrchestratorFunc("Misspelt", context => context.CallActivityAsync("Chrage")));
    }).StartAsync();

    private static async Task ParkAnOrderAsync(IHost shop)
    {
        await using var scope = shop.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<Template::OrderDb>().Database.ExecuteSqlRawAsync(
            "CREATE TRIGGER NoPianos BEFORE INSERT ON Orders WHEN NEW.Item = 'piano' BEGIN SELECT RAISE(ABORT, 'no pianos'); END");
        await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync("1", new("piano", 5));
    }
}
