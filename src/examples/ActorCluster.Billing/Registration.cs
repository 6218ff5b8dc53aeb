using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorCluster.Billing;

/// <summary>The services that the program and its tests share.</summary>
public static class Registration
{
    private static readonly ActivityGuard Guard = new() { Timeout = TimeSpan.FromSeconds(10) };
    private static readonly TimeSpan KeepEnded = TimeSpan.FromDays(90);

    public static IServiceCollection AddAccounts(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        return services.AddAggregate<Subscription>().AddAggregate<Invoice>().AddTransient<Accounts>().AddTransient<Office>();
    }

    public static IServiceCollection AddBilling(this IServiceCollection services) => services.AddAccounts().AddScoped<Bank>()
        .AddActorClusterService("billing", service => service.KeepCompletedWorkflows = KeepEnded);

    public static IServiceCollection AddWebhooks(this IServiceCollection services) => services.AddConsumer<Bank>("webhooks");

    public static void AddRenewals(this IServiceCollection services, string version) => services
        .AddWorkflows(tasks => tasks.AddOrchestrator<Renewal>().AddActivity<Charge>().AddActivity<SendStatement>())
        .GuardActivity<Charge>(Guard).GuardActivity<SendStatement>(Guard)
        .UseVersioning(new() { Version = version });
}
