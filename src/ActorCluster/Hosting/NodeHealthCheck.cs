using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Hosting;

/// <summary>Healthy while a linearizable read works through the node, once its replicas have caught up.</summary>
internal sealed class NodeHealthCheck(ClusterNode node) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await node.Readiness.ProblemAsync(cancellationToken) is { } problem
            ? new HealthCheckResult(context.Registration.FailureStatus, problem)
            : HealthCheckResult.Healthy();
}
