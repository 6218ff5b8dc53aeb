using System.Security.Cryptography;
using ActorCluster.Audit;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Grpc;
using ActorCluster.Kv.Wire;
using ActorCluster.Routing;
using ActorCluster.Settings;
using ActorCluster.Tls;
using Google.Protobuf;
using static ActorCluster.Core.Raft.ConfigurationChange;
using Member = ActorCluster.Kv.Wire.Member;

namespace ActorCluster.Members;

/// <summary>
/// etcd's Cluster service. Whoever is added to vote is a learner first and gets its vote once it has caught up. etcd's MemberAdd has no name: such a member bears one made of
/// its id, until the node at its peer URL joins and says its own. Errors are etcd's; the reason in detail stands in the metadata "actorcluster-detail".
/// </summary>
internal sealed class ClusterService(
    IReplica log, ReplicaGroup group, MemberChanges changes, ResponseHeaders headers, string clusterName, TlsSettings tls)
{
    private const string BadUrls = "etcdserver: given member URLs are invalid";

    private static readonly string[] UrlSchemes = ["http://", "https://"];

    public static void Declare(GrpcRoutes<ClusterService> cluster)
    {
        cluster.Direct("MemberList", service => service.ListAsync, AccessRule.Anyone, Audited.No, "cluster/member/list");
        cluster.Direct("MemberAdd", service => service.AddAsync, AccessRule.Root, Audited.BesideLog("member.add"), "cluster/member/add");
        cluster.Direct("MemberRemove", service => service.RemoveAsync, AccessRule.Root,
            Audited.BesideLog("member.remove"), "cluster/member/remove");
        cluster.Direct("MemberUpdate", service => service.UpdateAsync, AccessRule.Root,
            Audited.BesideLog("member.update"), "cluster/member/update");
        cluster.Direct("MemberPromote", service => service.PromoteAsync, AccessRule.Root,
            Audited.BesideLog("member.promote"), "cluster/member/promote");
    }

    private async ValueTask<IMessage?> ListAsync(UnaryRequest message, UnaryCall call)
    {
        if (message.Read(MemberListRequest.Parser).Linearizable)
        {
            await log.CatchUpAsync(Consistency.Linearizable, call.RequestAborted);
        }

        return new MemberListResponse
        {
            Header = headers.Current(),
            Members = { Wire(group.Members) },
            FoundedClusterId = group.RecordedClusterId,
            ClusterName = clusterName,
        };
    }

    private async ValueTask<IMessage?> AddAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(MemberAddRequest.Parser);
        var id = request.NamelessID != 0 ? request.NamelessID : BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) | 1;
        var name = new NodeId(request.Name.Length > 0 ? request.Name : $"{ClusterLookup.Unnamed}{id:x16}");
        AuditedCall.NameTarget($"{name} at {Address(request.PeerURLs)}");
        var change = new AddLearner(new MemberInfo(name, id, Address(request.PeerURLs), request.Client, request.Http, IsToVote: !request.IsLearner));
        var members = await ChangeAsync(change, call.RequestAborted);
        var added = members.Find(name) ?? change.Member;
        return new MemberAddResponse { Header = headers.Current(), Member = Wire(added, members), Members = { Wire(members) } };
    }

    private async ValueTask<IMessage?> RemoveAsync(UnaryRequest message, UnaryCall call)
    {
        var name = await NameOfAsync(message.Read(MemberRemoveRequest.Parser).ID, call.RequestAborted);
        await AuditedCall.StoreTargetAsync();
        var members = await ChangeAsync(new Remove(name), call.RequestAborted);
        return new MemberRemoveResponse { Header = headers.Current(), Members = { Wire(members) } };
    }

    private async ValueTask<IMessage?> UpdateAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(MemberUpdateRequest.Parser);
        var remoting = request.PeerURLs.Count > 0 || request is { Client: "", Http: "" } ? Address(request.PeerURLs) : "";
        var name = await NameOfAsync(request.ID, call.RequestAborted);
        var members = await ChangeAsync(new ChangeAddress(name, remoting, request.Client, request.Http), call.RequestAborted);
        return new MemberUpdateResponse { Header = headers.Current(), Members = { Wire(members) } };
    }

    private async ValueTask<IMessage?> PromoteAsync(UnaryRequest message, UnaryCall call)
    {
        var name = await NameOfAsync(message.Read(MemberPromoteRequest.Parser).ID, call.RequestAborted);
        var members = await ChangeAsync(new Promote(name), call.RequestAborted);
        return new MemberPromoteResponse { Header = headers.Current(), Members = { Wire(members) } };
    }

    private async Task<Configuration> ChangeAsync(ConfigurationChange change, CancellationToken cancellation)
    {
        try
        {
            var answer = await changes.ChangeAsync(change, cancellation);
            return answer.Outcome == ChangeOutcome.Done ? answer.Configuration : throw ToException(change, answer);
        }
        catch (ArgumentException e)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, BadUrls) { Detail = e.Message };
        }
    }

    private static GrpcException ToException(ConfigurationChange change, MembershipAnswer answer)
    {
        var (code, message) = (answer.Outcome, answer.Refusal) switch
        {
            (ChangeOutcome.NotLeader, _) => (GrpcStatusCode.Unavailable, GrpcException.NoLeaderText),
            (ChangeOutcome.Unknown, _) => (GrpcStatusCode.Unavailable, GrpcException.TimedOutText),
            (_, ChangeRefusal.NoSuchMember) => (GrpcStatusCode.NotFound, "etcdserver: member not found"),
            (_, ChangeRefusal.InUse) when change is AddLearner && answer.Configuration.Members.Count >= Configuration.MaxMembers =>
                (GrpcStatusCode.FailedPrecondition, answer.Text),
            (_, ChangeRefusal.InUse) => (GrpcStatusCode.FailedPrecondition, "etcdserver: Peer URLs already exists"),
            (_, ChangeRefusal.NotALearner) => (GrpcStatusCode.FailedPrecondition, "etcdserver: can only promote a learner member"),
            (_, ChangeRefusal.NotCaughtUp) => (GrpcStatusCode.FailedPrecondition, "etcdserver: can only promote a learner member which is in sync with leader"),
            (_, ChangeRefusal.QuorumAtRisk or ChangeRefusal.LastVoter) => (GrpcStatusCode.FailedPrecondition, "etcdserver: re-configuration failed due to not enough started members"),
            (_, ChangeRefusal.AnotherUnderWay or ChangeRefusal.TermNotOpen or ChangeRefusal.HandingOver or ChangeRefusal.MembersChanged) =>
                (GrpcStatusCode.Unavailable, "etcdserver: unhealthy cluster"),
            _ => throw new ArgumentOutOfRangeException(nameof(answer), answer, "an answer that has no status"),
        };
        var cause = answer.Outcome == ChangeOutcome.Unknown ? Client.ErrorCodes.OutcomeUnknown
            : code == GrpcStatusCode.Unavailable ? Client.ErrorCodes.Unavailable
            : FailureCodes.Of(code);
        return new GrpcException(code, message) { Detail = answer.Text, ErrorCode = cause };
    }

    private async Task<NodeId> NameOfAsync(ulong id, CancellationToken cancellation)
    {
        if (group.Members.Find(id) is null)
        {
            // It may just have been added at another node.
            await log.CatchUpAsync(Consistency.Linearizable, cancellation);
        }

        AuditedCall.NameTarget(group.Members.Find(id)?.Name.Name ?? $"{id:x}");
        return group.Members.Find(id)?.Name
            ?? throw new GrpcException(GrpcStatusCode.NotFound, "etcdserver: member not found") { Detail = $"no member has the id {id:x}" };
    }

    /// <summary>The one address of a member's peer URLs.</summary>
    private static string Address(IReadOnlyList<string> urls)
    {
        if (urls.Count != 1)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, BadUrls) { Detail = "give one address, host:port" };
        }

        var scheme = Array.Find(UrlSchemes, scheme => urls[0].StartsWith(scheme, StringComparison.OrdinalIgnoreCase)) ?? "";
        return HostPort.TryParse(urls[0][scheme.Length..].TrimEnd('/'), out var address)
            ? address.ToString()
            : throw new GrpcException(GrpcStatusCode.InvalidArgument, BadUrls) { Detail = $"'{urls[0]}' is no address: give host:port" };
    }

    private IEnumerable<Member> Wire(Configuration members) => members.Members.Select(member => Wire(member, members));

    private Member Wire(MemberInfo member, Configuration members)
    {
        var wire = new Member { ID = member.Id, Name = member.Name.Name, IsLearner = members.IsLearner(member.Name), IsToVote = member.IsToVote };
        if (member.Remoting.Length > 0) wire.PeerURLs.Add($"{tls.PeerScheme}://{member.Remoting}");
        if (member.Client.Length > 0) wire.ClientURLs.Add($"{tls.ClientScheme}://{member.Client}");
        // As etcd has it: who has not started yet has no name.
        if (wire.Name.StartsWith(ClusterLookup.Unnamed, StringComparison.Ordinal)) wire.Name = "";
        return wire;
    }
}
