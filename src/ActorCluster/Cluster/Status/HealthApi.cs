using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Http.Routing;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.ReadModels;
using ActorCluster.Telemetry;
using Google.Protobuf;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Http.Routing.AccessRule;

namespace ActorCluster.Http;

/// <summary>Whether the node lives and serves, and where it stands.</summary>
internal sealed class HealthApi(Replica replica)
{
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(1);
    private static readonly Query Anything = new RangeQuery(KvTranslation.ToCore(new RangeRequest { Key = ByteString.CopyFrom(0), CountOnly = true }));

    public static void Declare(RouteTable routes)
    {
        var ofNode = routes.Http(RouteScope.NodeUnlessNamed, replica => new HealthApi(replica));
        var ofCluster = ofNode with { Scope = RouteScope.Cluster };
        ofCluster.Probe("/livez", api => api.LiveAsync, Anyone, new("isLive", "Responds while the process runs", typeof(string)));
        ofNode.Probe("/readyz", api => api.ReadyAsync, Anyone,
            new("isReady", "Returns 200 if a linearizable read works through this node", typeof(string)));
        ofNode.Probe("/status", api => api.StatusAsync, Local(AnyUser) with { IsDiagnosis = true },
            new("getStatus", "Shows this node's own view", typeof(RouteShapes.StatusReply)));
        ofNode.Probe("/metrics", api => api.MetricsAsync, Anyone, new("getMetrics", "Metrics for Prometheus", typeof(string)));
        (ofNode with { Place = RoutePlace.OwnServer }).Probe("/health", api => api.HealthAsync, Anyone,
            new("getHealth", "Health, as etcd reports it", typeof(RouteShapes.HealthReply))
            {
                Query = [new("serializable", typeof(bool)), "exclude"],
                Statuses = [200, 503],
            });
        (ofCluster with { Place = RoutePlace.OwnServer }).Probe("/version", _ => VersionAsync, Anyone,
            new("getVersion", "The version of etcd's interface", typeof(RouteShapes.VersionReply)));
        var grpc = routes.Grpc(RouteScope.Cluster, "grpc.health.v1.Health", replica => new HealthService(replica), () => Health.Descriptor);
        grpc.Method(nameof(HealthService.Check), Anyone);
        grpc.Method(nameof(HealthService.Watch), Anyone);
    }

    /// <summary><c>GET /livez</c>: the process answers.</summary>
    public Task LiveAsync(HttpContext context)
    {
        if (replica.View.Member.Leader is null)
        {
            context.Response.Headers[Client.Wire.EndpointChoice.NoLeader] = "true";
        }

        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync("ok\n");
    }

    /// <summary><c>GET /readyz</c>: a linearizable read works and no CORRUPT alarm names this member; else 503 with the reason.</summary>
    public async Task ReadyAsync(HttpContext context)
    {
        var isCorrupt = !context.Request.Query["exclude"].Contains("data_corruption")
            && MaintenanceService.Alarms(replica)
                .Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.MemberID == replica.MemberId(replica.Name));
        if ((isCorrupt ? "alarm activated: CORRUPT" : await ProblemAsync(replica, context.RequestAborted)) is { } problem)
        {
            await HttpReplies.FailAsync(context, StatusCodes.Status503ServiceUnavailable, "unavailable", problem);
            return;
        }

        await LiveAsync(context);
    }

    /// <summary><c>GET /health</c>, as etcd has it: <c>?serializable=true</c> needs no majority, <c>?exclude=NOSPACE</c> no room.</summary>
    public async Task HealthAsync(HttpContext context)
    {
        var query = context.Request.Query;
        var alarm = MaintenanceService.Alarms(replica).Select(MaintenanceService.NameOf).Except(query["exclude"]).FirstOrDefault();
        var reason = alarm is not null ? $"ALARM {alarm}"
            : query["serializable"] == "true" ? null : await ProblemAsync(replica, context.RequestAborted);
        var status = reason is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        await HttpReplies.WriteAsync(context, new RouteShapes.HealthReply(reason is null ? "true" : "false", reason ?? ""), status);
    }

    /// <summary><c>GET /metrics</c>: this node's metrics in Prometheus' text format, whatever the request accepts.</summary>
    public async Task MetricsAsync(HttpContext context)
    {
        context.Response.ContentType = PrometheusText.ContentType;
        var showsSpace = await replica.Gate.SpacesShownToAsync(context, RequestTarget.Of(context).CertificateOf(context));
        foreach (var piece in replica.Metrics.ToPrometheus(showsSpace).Append(PrometheusText.OfProcess()))
        {
            await context.Response.WriteAsync(piece, context.RequestAborted);

            // A fast reader never makes the write wait, and must not keep a thread from the node's clients.
            await Task.Yield();
        }
    }

    /// <summary><c>GET /version</c>: etcd's clients choose their paths and features by it.</summary>
    public static Task VersionAsync(HttpContext context) =>
        HttpReplies.WriteAsync(context, new RouteShapes.VersionReply(KvRequests.EtcdVersion, KvRequests.EtcdVersion));

    /// <summary>Why a node does not serve now; null if it does.</summary>
    public static async Task<string?> ProblemAsync(Replica replica, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(ReadyWithin);
        try
        {
            await replica.ReadAsync(Anything, Consistency.Linearizable, patience.Token);
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"no majority confirmed a read within {ReadyWithin.TotalSeconds} s";
        }
        catch (ReadUnavailableException e)
        {
            return e.Message;
        }
    }

    /// <summary><c>GET /status</c>: this node, its circuit breakers, its read models.</summary>
    public async Task StatusAsync(HttpContext context)
    {
        var status = replica.Status();
        var models = replica.QueryService.Status().Select(model => new RouteShapes.ReadModelPosition(
            model.Name, model.Topic, model.Position.Value, model.Skipped,
            replica.Gate.MayReadAll(context) ? model.LastSkipped : null, // It may quote an event.
            model.Problem is not null && replica.Gate.HidesDetails(context) ? "only root may see the cause" : model.Problem));
        await HttpReplies.WriteAsync(context, new RouteShapes.StatusReply(
            status.Name.Name, status.Role, status.Term.Value, status.Leader?.Name, status.Last.Value, status.Commit.Value,
            status.Applied.Value, status.Revision, status.Base.Value, status.Snapshot.Value, NamesOf(status.Voters),
            NamesOf(status.Outgoing), NamesOf(status.Learners), $"{replica.ClusterId:x16}", $"{replica.MemberId(replica.Name):x16}",
            [.. status.Warnings], BreakersApi.RepliesOf(replica.Breakers.Status(), replica.Gate.HidesDetails(context)), [.. models]));

        static string[] NamesOf(IEnumerable<NodeId> members) => [.. members.Select(member => member.Name)];
    }
}
