using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Grpc;
using ActorCluster.Rejoin;
using ActorCluster.Routing;
using ActorCluster.Serving;

namespace ActorCluster.Members;

/// <summary>Adds, removes and replaces members.</summary>
internal sealed class MembersFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        RemoteTransfer.Answer(replica.PeerCalls, replica.Control);
        if (replica.IsDefault)
        {
            replica.Services.Add(new KafkaAddress());
            var admission = replica.Services.Add(new RejoinAdmission(
                replica, replica.Group, replica.View, replica.Peers, replica.MemberChanges, replica.Settings, replica.Scope.Log));
            replica.PeerCalls.Answer(
                RejoinAdmission.Question, async (request, asker) => await admission.AnswerAsync(request, asker.Address));
        }

        new FormatSurvey(replica.Formats, replica.View, replica.Fault).Start(replica.Background);
    }

    public override void Declare(RouteTable routes) => ClusterService.Declare(routes.Grpc(
        RouteScope.Cluster,
        "etcdserverpb.Cluster",
        replica => new ClusterService(
            replica, replica.Group, replica.MemberChanges, replica.EtcdHeaders, replica.Settings.ClusterName, replica.Settings.Tls),
        describe: null));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class MemberServices
{
    extension(Replica replica)
    {
        public MemberChanges MemberChanges => new(
            replica.Group, replica.Control, new MemberRemoval(replica, replica.View, replica.Control, PreparationsOf(replica)),
            replica.View);
    }

    extension(LocalNode node)
    {
        public KafkaAddress KafkaAddress => node.Default.Services.Get<KafkaAddress>();
    }

    private static IEnumerable<Func<NodeId, Task<RemovalObstacle?>>> PreparationsOf(Replica replica)
    {
        foreach (var feature in replica.Node.Features.OfType<IDataBesideLog>())
        {
            yield return leaving => feature.PrepareRemovalAsync(replica, leaving);
        }
    }
}
