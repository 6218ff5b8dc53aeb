using ActorCluster.Telemetry;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>What Prometheus reads.</summary>
internal sealed class MetricsApi(Replica replica)
{
    /// <summary><c>GET /metrics</c>: this node's metrics in Prometheus' text format, whatever the request accepts.</summary>
    public async Task ReadAsync(HttpContext context)
    {
        context.Response.ContentType = PrometheusText.ContentType;
        foreach (var piece in replica.Metrics.ToPrometheus().Append(PrometheusText.OfProcess()))
        {
            await context.Response.WriteAsync(piece, context.RequestAborted);

            // A fast reader never makes the write wait, and must not keep a thread from the node's clients.
            await Task.Yield();
        }
    }
}
