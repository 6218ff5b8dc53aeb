using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Kv.Wire;
using ActorCluster.Settings;
using Akka.Event;
using Member = ActorCluster.Kv.Wire.Member;

namespace ActorCluster;

/// <summary>Asks a cluster's members who the members are, for a node that is to be one.</summary>
/// <param name="log">Told of what it waits for.</param>
internal sealed class ClusterLookup(ILoggingAdapter log)
{
    /// <summary>The prefix of the name of a member that was added without one.</summary>
    public const string Unnamed = "unnamed-";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Asks until one of them, and with it a majority, has answered. Where the cluster expects a member at this node's address that has not
    /// said its name, that name is said first: the nameless learner goes, and one with this name and its ID takes its place.
    /// </summary>
    public async Task<KnownCluster> MembersAsync(NodeSettings settings, CancellationToken cancellation)
    {
        string[] endpoints = [.. settings.Join.Select(member => member.ToString())];
        using var cluster = ClusterCalls.Probing(endpoints, CredentialsOf(settings));
        Member? nameless = null; // Outlives a turn that fails between the removal and the addition.
        while (true)
        {
            try
            {
                var listing = new MemberListRequest { Linearizable = true };
                var answer = await cluster.CallAsync(
                    "/etcdserverpb.Cluster/MemberList", listing, MemberListResponse.Parser, Repetition.Read, cancellation);
                CheckName(settings, answer.ClusterName);
                var members = answer.Members;
                var listed = members.FirstOrDefault(
                    member => member is { Name: "", IsLearner: true } && AddressOf(member.PeerURLs) == settings.Self.Remoting.ToString());
                nameless = listed ?? nameless;
                if (nameless is null || settings.HasJoined || members.Any(member => member.Name == settings.Name.Name))
                {
                    return new KnownCluster(Read(members), answer.FoundedClusterId);
                }

                if (listed is not null)
                {
                    var removal = new MemberRemoveRequest { ID = listed.ID };
                    await cluster.CallAsync(
                        "/etcdserverpb.Cluster/MemberRemove", removal, MemberRemoveResponse.Parser, Repetition.OnlyIfNotDone, cancellation);
                }

                var self = settings.Self;
                await cluster.CallAsync(
                    "/etcdserverpb.Cluster/MemberAdd",
                    new MemberAddRequest
                    {
                        Name = self.Name.Name,
                        PeerURLs = { self.Remoting.ToString() },
                        Client = self.Client.ToString(),
                        Http = self.Http.ToString(),
                        IsLearner = !nameless.IsToVote,
                        NamelessID = nameless.ID,
                    },
                    MemberAddResponse.Parser,
                    Repetition.OnlyIfNotDone,
                    cancellation);
            }
            catch (ActorClusterException e) when (e.Code is ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown or ErrorCodes.NotFound)
            {
                log.Info("{0} waits for a member of {1} that knows who the members are: {2}", settings.Name, string.Join(", ", settings.Join), e.Message);
            }
            catch (ActorClusterException e) when (e.Code is ErrorCodes.Unauthenticated or ErrorCodes.PermissionDenied)
            {
                throw new NotAdmittedException(
                    NodeFailureKind.NotAdmitted,
                    $"{settings.Name} was added without a name, and naming it needs the role root ({e.Message}). Start it once with "
                    + $"{Credentials.UserVariable} and {Credentials.PasswordVariable}, or add it with 'actorcluster member add' instead");
            }

            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>The name is part of every address in remoting, so a node with another one would hear nothing.</summary>
    private static void CheckName(NodeSettings settings, string clusterName)
    {
        if (clusterName.Length > 0 && clusterName != settings.ClusterName)
        {
            throw new NotAdmittedException(
                NodeFailureKind.NotAdmitted,
                $"{settings.Name} has the cluster name '{settings.ClusterName}', and the members that it asked have another one. "
                + $"If it is to join them, add to its file: actorcluster.cluster-name = \"{clusterName}\"");
        }
    }

    /// <summary>Listing the members needs no user; naming one does.</summary>
    private static Credentials CredentialsOf(NodeSettings settings)
    {
        var tls = settings.Tls.Clients?.Handshakes();
        return Environment.GetEnvironmentVariable(Credentials.UserVariable) is { Length: > 0 } user
            && Environment.GetEnvironmentVariable(Credentials.PasswordVariable) is { } password
                ? new Credentials(tls, user, password)
                : new Credentials(tls);
    }

    private static Configuration Read(IReadOnlyList<Member> members) => new(
        members.Where(member => !member.IsLearner).Select(Info), null, members.Where(member => member.IsLearner).Select(Info));

    private static MemberInfo Info(Member member) => new(
        new NodeId(member.Name.Length > 0 ? member.Name : $"{Unnamed}{member.ID:x16}"),
        member.ID,
        AddressOf(member.PeerURLs),
        AddressOf(member.ClientURLs));

    private static string AddressOf(IReadOnlyList<string> urls) => urls.Count == 0 ? "" : Endpoints.HostAndPort(urls[0]);
}
