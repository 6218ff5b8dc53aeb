using ActorCluster.Access;
using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.ReadModels;
using ActorCluster.Routing;
using ActorCluster.Telemetry;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Health;

/// <summary>This node's status and metrics.</summary>
internal sealed class StatusApi(
    Func<NodeStatus> readStatus, ReplicaGroup group, NodeMetrics metrics, QueryService queries, CircuitBreakers breakers, AccessGate gate)
{
    public static void Declare(HttpRoutes<StatusApi> ofNode)
    {
        ofNode.Probe("/status", api => api.StatusAsync, Local(AnyUser) with { IsDiagnosis = true },
            new("getStatus", "Shows this node's own view", typeof(RouteShapes.StatusReply)));
        var monitors = Local(Needs(KeyAccess.Read, NamedPermissions.Metrics)) with { IsDiagnosis = true };
        ofNode.Probe("/metrics", api => api.MetricsAsync, monitors,
            new("getMetrics", "Metrics for Prometheus", typeof(string)));
    }

    /// <summary><c>GET /status</c>: this node, its circuit breakers, its read models.</summary>
    public async Task StatusAsync(HttpContext context)
    {
        var status = readStatus();
        var viewer = new Viewer(gate.GrantsOf(context));
        var showsBreakers = gate.ShowsBreakers(context);
        var warnings = viewer.Shown(status.Warnings);
        var showsModels = viewer.Monitors || viewer.MayRead("+queries");
        var models = queries.Status().Where(_ => showsModels).Select(model => new RouteShapes.ReadModelPosition(
            model.Name, model.Topic, model.Position.Value, model.Skipped,
            gate.MayReadAll(context) ? model.LastSkipped : null, // It may quote an event.
            model.Problem is not null && gate.HidesDetails(context) ? "only root may see the cause" : model.Problem));
        await HttpReplies.WriteAsync(context, new RouteShapes.StatusReply(
            status.Name.Name, status.Role, status.Term.Value, status.Leader?.Name, status.Last.Value, status.Commit.Value,
            status.Applied.Value, status.Revision, status.Base.Value, status.Snapshot.Value, NamesOf(status.Voters),
            NamesOf(status.Outgoing), NamesOf(status.Learners), $"{group.ClusterId:x16}", $"{group.MemberId(group.Self):x16}",
            [.. warnings], BreakersApi.RepliesOf(showsBreakers ? breakers.Status() : [], gate.HidesDetails(context)), [.. models]));

        static string[] NamesOf(IEnumerable<NodeId> members) => [.. members.Select(member => member.Name)];
    }

    /// <summary><c>GET /metrics</c>: this node's metrics in Prometheus' text format, whatever the request accepts.</summary>
    public async Task MetricsAsync(HttpContext context)
    {
        context.Response.ContentType = PrometheusText.ContentType;

        // A node that has just started may not know yet that the request needs a login.
        var showsSpaces = gate.KnowsUsers || gate.GrantsOf(context) is not null || OwnCaller.HasSent(context);
        foreach (var piece in metrics.ToPrometheus(_ => showsSpaces).Append(PrometheusText.OfProcess()))
        {
            await context.Response.WriteAsync(piece, context.RequestAborted);

            // A fast reader never makes the write wait, and must not keep a thread from the node's clients.
            await Task.Yield();
        }
    }
}
