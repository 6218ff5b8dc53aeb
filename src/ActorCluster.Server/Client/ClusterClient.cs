using System.Net.Sockets;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;

namespace ActorCluster.Server.Client;

/// <summary>A cluster as a command sees it: the calls of etcd's interface by name.</summary>
/// <inheritdoc />
internal sealed class ClusterClient(
    IReadOnlyList<string> endpoints, TimeSpan? answersWithin = null, Func<Socket>? open = null, Credentials? credentials = null)
    : ClusterConnection(endpoints, answersWithin, open, credentials)
{
    /// <summary>How long one request may wait at its node for news, so that it is answered within the timeout.</summary>
    public int LongestWaitMs =>
        (int)Math.Min(ActorCluster.Client.BatchRules.Wait.TotalMilliseconds, (AnswersWithin / 2)?.TotalMilliseconds ?? int.MaxValue);

    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellation, GrpcMetadata? metadata = null) =>
        FirstAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser, cancellation, metadata);

    public Task<PutResponse> PutAsync(PutRequest request, CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.KV/Put", request, PutResponse.Parser, cancellation);

    public Task<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.KV/DeleteRange", request, DeleteRangeResponse.Parser, cancellation);

    public Task<MemberListResponse> MembersAsync(CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Cluster/MemberList", new MemberListRequest(), MemberListResponse.Parser, cancellation);

    public Task<MemberListResponse> ConfirmedMembersAsync(CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Cluster/MemberList", new MemberListRequest { Linearizable = true }, MemberListResponse.Parser, cancellation);

    public Task<MemberAddResponse> AddMemberAsync(MemberAddRequest request, CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Cluster/MemberAdd", request, MemberAddResponse.Parser, cancellation);

    public Task<MemberRemoveResponse> RemoveMemberAsync(ulong id, CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = id }, MemberRemoveResponse.Parser, cancellation);

    public Task<MemberUpdateResponse> UpdateMemberAsync(MemberUpdateRequest request, CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Cluster/MemberUpdate", request, MemberUpdateResponse.Parser, cancellation);

    public Task<MemberPromoteResponse> PromoteMemberAsync(ulong id, CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Cluster/MemberPromote", new MemberPromoteRequest { ID = id }, MemberPromoteResponse.Parser, cancellation);

    public Task<StatusResponse> StatusAsync(CancellationToken cancellation) =>
        FirstAsync("/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, cancellation);
}
