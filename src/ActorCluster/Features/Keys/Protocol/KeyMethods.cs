using ActorCluster.Access;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Routing;
using Google.Protobuf;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Keys.KeyPermissions;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Keys.Protocol;

/// <summary>The methods of etcd's services for keys, watches, leases, locks and elections.</summary>
internal static class KeyMethods
{
    public static void Declare(GrpcRoutes<KvService> kv)
    {
        var range = Call<RangeRequest>(CheckRange) with
        {
            Level = (call, request) =>
                LevelOfRead(call, request is RangeRequest { Serializable: true } ? Consistency.Local : Consistency.Linearizable),
        };
        var txn = Call<TxnRequest>(CheckTxnAsync) with { Level = (call, request) => KvService.LevelOf(call, (TxnRequest)request) };
        kv.Direct("Range", service => service.RangeAsync, range, Audited.No, "kv/range");
        kv.Direct("Put", service => service.PutAsync, Call<PutRequest>(CheckPutAsync), Audited.No, "kv/put");
        kv.Direct("DeleteRange", service => service.DeleteRangeAsync, Call<DeleteRangeRequest>(CheckDelete),
            Audited.ByOperations, "kv/deleterange");
        kv.Direct("Txn", service => service.TxnAsync, txn, Audited.ByOperations, "kv/txn");
        kv.Direct("Compact", service => service.CompactAsync, Administrator, Audited.As("keys.compact"), "kv/compaction");
    }

    /// <summary>The service checks each message of the stream, as it does for LeaseKeepAlive.</summary>
    public static void Declare(GrpcRoutes<WatchService> watches) =>
        watches.Method("Watch", AnyUser with { IsLocal = true, RefusesMessages = true }, Audited.No, "watch");

    public static void Declare(GrpcRoutes<LeaseService> leases)
    {
        var revokes = Call<LeaseRevokeRequest>((caller, lease) => caller.RequireLeaseAsync(Write, lease.ID));
        var shows = Call<LeaseTimeToLiveRequest>((caller, lease) => lease.Keys ? caller.RequireLeaseAsync(Read, lease.ID) : default);
        leases.Method("LeaseGrant", AnyUser, Audited.No, "lease/grant");
        leases.Method("LeaseKeepAlive", AnyUser, Audited.No, "lease/keepalive");
        leases.Method("LeaseLeases", AnyUser, Audited.No, "lease/leases", "kv/lease/leases");
        leases.Method("LeaseRevoke", revokes, Audited.No, "lease/revoke", "kv/lease/revoke");
        leases.Method("LeaseTimeToLive", shows, Audited.No, "lease/timetolive", "kv/lease/timetolive");
    }

    public static void Declare(GrpcRoutes<LockService> locks)
    {
        locks.Method("Lock", Call<LockRequest>((caller, request) => CheckContenderAsync(caller, request.Name, request.Lease)),
            Audited.No, "lock/lock");
        locks.Method("Unlock", Call<UnlockRequest>((caller, request) => caller.Require(Write, KeysOf(request.Key))),
            Audited.No, "lock/unlock");
    }

    public static void Declare(GrpcRoutes<ElectionService> elections)
    {
        var contends = Call<CampaignRequest>((caller, call) => CheckContenderAsync(caller, call.Name, call.Lease));
        var reads = Call<LeaderRequest>((caller, call) => caller.Require(Read, QueueOf(call.Name)));
        elections.Method("Campaign", contends, Audited.No, "election/campaign");
        elections.Method("Proclaim", Call<ProclaimRequest>((caller, call) => CheckLeaderAsync(caller, call.Leader)),
            Audited.No, "election/proclaim");
        elections.Method("Resign", Call<ResignRequest>((caller, call) => CheckLeaderAsync(caller, call.Leader)),
            Audited.No, "election/resign");
        elections.Method("Leader", reads, Audited.No, "election/leader");
        elections.Method("Observe", reads, Audited.No, "election/observe");
    }

    /// <summary>The keys of the contenders for a lock or an election.</summary>
    private static KeyRange QueueOf(ByteString name) => KeyRange.Prefix((byte[])[.. name.Span, (byte)'/']);

    private static ValueTask CheckContenderAsync(Caller caller, ByteString name, long lease)
    {
        caller.Require(ReadWrite, QueueOf(name));
        return caller.RequireLeaseAsync(Write, lease);
    }

    /// <summary>The client names the key, which need not belong to the election that it names.</summary>
    private static ValueTask CheckLeaderAsync(Caller caller, LeaderKey? leader)
    {
        caller.Require(ReadWrite, KeysOf(leader?.Key ?? ByteString.Empty));
        return caller.RequireLeaseAsync(Write, leader?.Lease ?? 0);
    }
}
