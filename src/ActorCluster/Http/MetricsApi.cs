using ActorCluster.Telemetry;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>What Prometheus reads.</summary>
internal sealed class MetricsApi(ClusterNode node)
{
    /// <summary><c>GET /metrics</c>: this node's metrics in Prometheus' text format, whatever the request accepts.</summary>
    public Task ReadAsync(HttpContext context)
    {
        context.Response.ContentType = PrometheusText.ContentType;
        return context.Response.WriteAsync(node.Metrics.ToPrometheus() + PrometheusText.OfProcess(), context.RequestAborted);
    }
}
