using ActorCluster.Client.Wire.Routing;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Http;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Routing;
using ActorCluster.Upkeep;
using Google.Protobuf;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Health;

/// <summary>Whether the node lives and serves.</summary>
internal sealed class HealthApi(ReplicaGroup group, MemberAlarms alarms, NodeReadiness readiness)
{
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(1);
    private static readonly Query Anything = new RangeQuery(KvTranslation.ToCore(new RangeRequest { Key = ByteString.CopyFrom(0), CountOnly = true }));

    public static void Declare(HttpRoutes<HealthApi> ofNode)
    {
        var ofCluster = ofNode with { Scope = RouteScope.Cluster };
        ofCluster.Probe("/livez", api => api.LiveAsync, Anyone, new("isLive", "Responds while the process runs", typeof(string)));
        ofNode.Probe("/readyz", api => api.ReadyAsync, Anyone,
            new("isReady", "Returns 200 if this node serves and its replicas have caught up", typeof(string)));
        (ofNode with { Place = RoutePlace.OwnServer }).Probe("/health", api => api.HealthAsync, Anyone,
            new("getHealth", "Health, as etcd reports it", typeof(RouteShapes.HealthReply))
            {
                Query = [new("serializable", typeof(bool)), "exclude"],
                Statuses = [200, 503],
            });
        (ofCluster with { Place = RoutePlace.OwnServer }).Probe("/version", _ => VersionAsync, Anyone,
            new("getVersion", "The version of etcd's interface", typeof(RouteShapes.VersionReply)));
    }

    /// <summary><c>GET /livez</c>: the process answers.</summary>
    public Task LiveAsync(HttpContext context)
    {
        if (group.Leader is null)
        {
            context.Response.Headers[EndpointChoice.NoLeader] = "true";
        }

        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync("ok\n");
    }

    /// <summary>
    /// <c>GET /readyz</c>: the node is ready and no CORRUPT alarm names it; else 503 with the reason. With <c>?exclude=replicas</c>, a
    /// linearizable read is enough.
    /// </summary>
    public async Task ReadyAsync(HttpContext context)
    {
        var excluded = context.Request.Query["exclude"];
        var problem = alarms.IsCorrupt && !excluded.Contains("data_corruption") ? "alarm activated: CORRUPT" : null;
        problem ??= excluded.Contains("replicas")
            ? await readiness.ServingProblemAsync(context.RequestAborted)
            : await readiness.ProblemAsync(context.RequestAborted);
        if (problem is not null)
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
        var alarm = alarms.All().Select(MemberAlarms.NameOf).Except(query["exclude"]).FirstOrDefault();
        var reason = alarm is not null ? $"ALARM {alarm}"
            : query["serializable"] == "true" ? null : await readiness.ServingProblemAsync(context.RequestAborted);
        var status = reason is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        await HttpReplies.WriteAsync(context, new RouteShapes.HealthReply(reason is null ? "true" : "false", reason ?? ""), status);
    }

    /// <summary><c>GET /version</c>: etcd's clients choose their paths and features by it.</summary>
    public static Task VersionAsync(HttpContext context) =>
        HttpReplies.WriteAsync(context, new RouteShapes.VersionReply(KvRequests.EtcdVersion, KvRequests.EtcdVersion));

    /// <summary>Why a node does not serve now; null if it does.</summary>
    public static async Task<string?> ProblemAsync(IReplica log, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(ReadyWithin);
        try
        {
            await log.ReadAsync(Anything, Consistency.Linearizable, patience.Token);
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
}
