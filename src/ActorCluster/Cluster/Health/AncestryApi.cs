using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Health;

/// <summary>Tells an application which cluster it has reached, for a comparison with what its database remembers.</summary>
internal sealed class AncestryApi(IReplica log, ReplicaGroup cluster)
{
    public static void Declare(HttpRoutes<AncestryApi> web) => web.Strict(
        "GET", AncestryReply.Path, api => api.ShowAsync, AccessRule.Local(AccessRule.AnyUser), Audited.No,
        new("getAncestry", "Shows the ID of the cluster that first had this data", typeof(AncestryReply)));

    private async Task ShowAsync(HttpContext context)
    {
        await (cluster.Ancestry is null ? log.CatchUpAsync(Consistency.Linearizable, context.RequestAborted) : Task.CompletedTask);
        var ancestry = cluster.Ancestry ?? throw new ReadUnavailableException("this node has no data yet");
        await HttpReplies.WriteAsync(context, new AncestryReply(AncestryTracker.TextOf(ancestry)));
    }
}
