using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Hosting;

/// <summary>
/// Fails unless the node is ready. A pause or a dead archive only degrades it: the node still serves, and a restart would not help.
/// </summary>
internal sealed class NodeHealthCheck(ClusterNode node) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (await node.Readiness.ProblemAsync(cancellationToken) is { } problem)
        {
            return new(context.Registration.FailureStatus, problem);
        }

        var degradations = string.Join("; ", node.Degradations);
        return degradations.Length > 0 ? HealthCheckResult.Degraded(degradations) : HealthCheckResult.Healthy();
    }
}
