using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.EntityFrameworkCore;

/// <summary>The services that the program and its tests share.</summary>
public static class Registration
{
    /// <summary>After five failures or timeouts in a row, an instance's circuit breaker opens, and only probes reach the bank.</summary>
    private static readonly ActivityGuard BankGuard = new() { Timeout = TimeSpan.FromSeconds(10) };

    public static void AddOrders(this IServiceCollection services, string? postgres = null)
    {
        services.AddActorClusterService("orders",   // owns the names below, and reports how it does
            service => service.KeepCompletedWorkflows = TimeSpan.FromDays(30));
        services.AddAggregate<Order>().AddRefusal<OrderRefusedException>(status: 409);
        services.AddWorkflows(tasks => tasks.AddOrchestrator<Payment>().AddActivity<Charge>().AddActivity<Refund>())
            .GuardActivity<Charge>(BankGuard).GuardActivity<Refund>(BankGuard);
        if (postgres is null)
        {
            services.AddLocalTables<OrderDb>();   // a file of this instance, which fills and replaces itself
        }
        else
        {
            services.AddDbContextPool<OrderDb>(db => db.UseNpgsql(postgres)).AddAggregateTables<OrderDb>();   // needs your migrations
        }

        services.AddScoped<OrderService>().AddSingleton<Bank>();
    }
}
