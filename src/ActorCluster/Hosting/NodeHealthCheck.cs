using ActorCluster.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Hosting;

/// <summary>Healthy while a linearizable read works through the node.</summary>
internal sealed class NodeHealthCheck(ClusterNode node) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await HealthApi.ProblemAsync(node.DefaultSpace, cancellationToken) is { } problem
            ? new HealthCheckResult(context.Registration.FailureStatus, problem)
            : HealthCheckResult.Healthy();
}
