using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Aspire;

/// <summary>Healthy if any of the nodes at these HTTP addresses is ready. A node is ready only while it reaches a majority.</summary>
internal sealed class ReadinessCheck(IReadOnlyList<string> addresses) : IHealthCheck
{
    /// <summary>A proxy from the environment cannot reach this machine's loopback addresses.</summary>
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = await Task.WhenAll(addresses.Select(address => ProblemAtAsync(address, cancellationToken)));
        return problems.Contains(null) ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(string.Join("; ", problems));
    }

    private static async Task<string?> ProblemAtAsync(string address, CancellationToken cancellation)
    {
        try
        {
            using var response = await Http.GetAsync(new Uri($"http://{address}/readyz"), cancellation);
            return response.IsSuccessStatusCode ? null : $"{address}: {(await response.Content.ReadAsStringAsync(cancellation)).Trim()}";
        }
        catch (Exception cause) when (cause is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return $"{address}: {cause.Message}";
        }
    }
}
