using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Client.Hosting;

/// <summary>Healthy while a linearizable read works through the client.</summary>
internal sealed class ClusterHealthCheck(IActorCluster cluster) : IHealthCheck
{
    public const string Name = "actorcluster";

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds the check unless the host has one of this name, for example that of a node.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddHealthChecks();
        services.PostConfigure<HealthCheckServiceOptions>(options =>
        {
            if (options.Registrations.All(check => check.Name != Name))
            {
                options.Registrations.Add(new HealthCheckRegistration(Name, Create, failureStatus: null, ["ready"], ReadTimeout));
            }
        });

        static IHealthCheck Create(IServiceProvider provider) => new ClusterHealthCheck(provider.GetRequiredService<IActorCluster>());
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        // A probe has no tenant.
        using var scope = SpaceScope.Replace(SpaceScope.Current);
        try
        {
            // Unlike the read of a key, an empty transaction needs no permission, so it is never denied and audited.
            await (cluster.Keys is KeysClient keys
                ? keys.ReadNothingAsync(cancellationToken)
                : cluster.Keys.GetAsync("health", level: null, cancellationToken)).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (ActorClusterException failure)
        {
            // A node asks the leader before it denies a permission, so a denial shows that the cluster works.
            return failure.Code == ErrorCodes.PermissionDenied
                ? HealthCheckResult.Healthy()
                : new HealthCheckResult(context.Registration.FailureStatus, failure.Message);
        }
    }
}
