using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Grpc;
using ActorCluster.Kv.Wire;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Hosting;

/// <summary>Asks a cluster's members who the members are, for a node that is to be one.</summary>
/// <param name="log">Told of what it waits for.</param>
internal sealed class ClusterLookup(ILoggingAdapter log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Asks until one of them, and with it a majority, has answered. Where the cluster expects a member at this node's address that has not
    /// said its name, that name is said first: the nameless learner goes, and one of this name comes in its place.
    /// </summary>
    public async Task<KnownCluster> MembersAsync(NodeSettings settings, CancellationToken cancellation)
    {
        string[] endpoints = [.. settings.Join.Select(member => member.ToString())];
        var credentials = new Credentials(settings.Tls.Clients?.Handshakes());
        for (var turn = 0; ; turn++)
        {
            using var cluster = new ClusterConnection(endpoints.AtTurn(turn), credentials: credentials);
            try
            {
                var answer = await cluster.FirstAsync(
                    "/etcdserverpb.Cluster/MemberList", new MemberListRequest { Linearizable = true }, MemberListResponse.Parser, cancellation);
                var members = answer.Members;
                var nameless = members.All(member => member.Name != settings.Name.Name)
                    ? members.FirstOrDefault(
                        member => member is { Name: "", IsLearner: true } && AddressOf(member.PeerURLs) == settings.Self.Remoting.ToString())
                    : null;
                if (nameless is null)
                {
                    return new KnownCluster(Read(members), answer.FoundedClusterId);
                }

                await cluster.FirstAsync(
                    "/etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = nameless.ID }, MemberRemoveResponse.Parser, cancellation);
                var self = settings.Self;
                await cluster.FirstAsync(
                    "/etcdserverpb.Cluster/MemberAdd",
                    new MemberAddRequest
                    {
                        Name = self.Name.Name,
                        PeerURLs = { self.Remoting.ToString() },
                        Client = self.Client.ToString(),
                        Http = self.Http.ToString(),
                        IsLearner = !nameless.IsToVote,
                    },
                    MemberAddResponse.Parser,
                    cancellation);
            }
            catch (GrpcException e) when (e.Code == GrpcStatusCode.Unavailable)
            {
                log.Info("{0} waits for a member of {1} that knows who the members are: {2}", settings.Name, string.Join(", ", settings.Join), e.Detail ?? e.Message);
            }

            await Task.Delay(Pause, cancellation);
        }
    }

    private static Configuration Read(IReadOnlyList<Member> members) => new(
        members.Where(member => !member.IsLearner).Select(Info), null, members.Where(member => member.IsLearner).Select(Info));

    private static MemberInfo Info(Member member) => new(
        new NodeId(member.Name.Length > 0 ? member.Name : $"{ClusterService.Unnamed}{member.ID:x16}"), member.ID, AddressOf(member.PeerURLs), AddressOf(member.ClientURLs));

    private static string AddressOf(IReadOnlyList<string> urls) => urls.Count == 0 ? "" : Endpoints.HostAndPort(urls[0]);
}
