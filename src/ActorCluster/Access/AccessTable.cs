using System.Collections.Frozen;
using ActorCluster.Auth.Wire;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Page;
using static ActorCluster.Access.AccessRule;
using static ActorCluster.Access.KeyChecks;
using static ActorCluster.Access.RouteChecks;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Modules.KeyPermissions;

namespace ActorCluster.Access;

/// <summary>What each gRPC method and HTTP route needs while authentication is on. Whatever is not listed needs the role root.</summary>
internal static class AccessTable
{
    private static readonly FrozenDictionary<string, AccessRule> Rules = new Dictionary<string, AccessRule>
    {
        ["/etcdserverpb.KV/Range"] = Call<RangeRequest>(CheckRange),
        ["/etcdserverpb.KV/Put"] = Call<PutRequest>(CheckPutAsync),
        ["/etcdserverpb.KV/DeleteRange"] = Call<DeleteRangeRequest>(CheckDelete),
        ["/etcdserverpb.KV/Txn"] = Call<TxnRequest>(CheckTxnAsync),

        // StreamAccess checks each message of these two.
        ["/etcdserverpb.Watch/Watch"] = AnyUser with { IsLocal = true, RefusesMessages = true },
        ["/etcdserverpb.Lease/LeaseKeepAlive"] = AnyUser,

        ["/etcdserverpb.Lease/LeaseGrant"] = AnyUser,
        ["/etcdserverpb.Lease/LeaseLeases"] = AnyUser,
        ["/etcdserverpb.Lease/LeaseRevoke"] = Call<LeaseRevokeRequest>((caller, lease) => caller.RequireLeaseAsync(Write, lease.ID)),
        ["/etcdserverpb.Lease/LeaseTimeToLive"] =
            Call<LeaseTimeToLiveRequest>((caller, lease) => lease.Keys ? caller.RequireLeaseAsync(Read, lease.ID) : default),
        ["/v3lockpb.Lock/Lock"] = Call<LockRequest>((caller, request) => CheckContenderAsync(caller, request.Name, request.Lease)),
        ["/v3lockpb.Lock/Unlock"] = Call<UnlockRequest>((caller, request) => caller.Require(Write, KeysOf(request.Key))),
        ["/v3electionpb.Election/Campaign"] =
            Call<CampaignRequest>((caller, request) => CheckContenderAsync(caller, request.Name, request.Lease)),
        ["/v3electionpb.Election/Proclaim"] = Call<ProclaimRequest>((caller, request) => CheckLeaderAsync(caller, request.Leader)),
        ["/v3electionpb.Election/Resign"] = Call<ResignRequest>((caller, request) => CheckLeaderAsync(caller, request.Leader)),
        ["/v3electionpb.Election/Leader"] = Call<LeaderRequest>((caller, request) => caller.Require(Read, QueueOf(request.Name))),
        ["/v3electionpb.Election/Observe"] = Call<LeaderRequest>((caller, request) => caller.Require(Read, QueueOf(request.Name))),
        ["/etcdserverpb.Maintenance/Alarm"] =
            Local(Call<AlarmRequest>((caller, alarm) => caller.RequireRoot(unless: alarm.Action == AlarmRequest.Types.AlarmAction.Get))),
        ["/etcdserverpb.Maintenance/MoveLeader"] = Local(Root),
        ["/etcdserverpb.Maintenance/Snapshot"] = Local(Root), // Checked again once the node has caught up.
        ["/etcdserverpb.Maintenance/Status"] = Anyone,
        ["/etcdserverpb.Cluster/MemberList"] = Anyone,
        ["/etcdserverpb.Auth/Authenticate"] = Anyone,
        ["/etcdserverpb.Auth/AuthStatus"] = AnyUser,
        ["/etcdserverpb.Auth/UserGet"] =
            Call<AuthUserGetRequest>((caller, user) => caller.RequireRoot(unless: user.Name == caller.Login.User)),
        ["/etcdserverpb.Auth/RoleGet"] = Call<AuthRoleGetRequest>((caller, role) => caller.RequireRoot(unless: caller.HasRole(role.Role))),
        ["/actorcluster.actors.Actors/Change"] = RouteChecks.OfStore<ActorStores.Wire.Changes>(Write, call => call.Store),
        ["/actorcluster.actors.Actors/Read"] = RouteChecks.OfStore<ActorStores.Wire.PageRequest>(Read, call => call.Store),
        ["/actorcluster.actors.Actors/ReadSnapshot"] = RouteChecks.OfStore<ActorStores.Wire.SnapshotRequest>(Read, call => call.Store),
        ["/actorcluster.actors.Actors/Lease"] = RouteChecks.OfStore<ActorStores.Wire.LeaseRequest>(Write, call => call.Store),
        ["/grpc.health.v1.Health/Check"] = Anyone,
        ["/grpc.health.v1.Health/Watch"] = Anyone,

        ["GET /livez"] = Anyone,
        ["GET /readyz"] = Anyone,
        ["GET /health"] = Anyone,
        ["GET /version"] = Anyone,
        ["GET /metrics"] = Anyone,
        ["GET /status"] = Local(AnyUser) with { IsDiagnosis = true },
        ["HEAD /livez"] = Anyone,
        ["HEAD /readyz"] = Anyone,
        ["HEAD /health"] = Anyone,
        ["HEAD /version"] = Anyone,
        ["HEAD /metrics"] = Anyone,
        ["HEAD /status"] = Local(AnyUser) with { IsDiagnosis = true },
        ["GET /v1/schemas/saga.json"] = Anyone,
        ["POST /v1/commands"] = Request(CheckCommandAsync),
        ["POST /v1/commit"] = Request(CheckCommitAsync),
        ["GET /v1/query"] = Needs(Read, "+queries"),
        ["POST /v1/query"] = Needs(Read, "+queries") with { IsRead = true },
        ["GET /v1/read-models"] = Local(AnyUser),
        ["GET /v1/read-models/{name}"] = Local(AnyUser),
        ["POST /v1/read-models/{name}/rebuild"] = Root,
        ["POST /v1/read-models/{name}/pause"] = Root,
        ["POST /v1/read-models/{name}/resume"] = Root,
        ["POST /v1/read-models/{name}/skip"] = Root,

        ["GET /v1/topics"] = Request(CheckTopicPrefix),
        ["POST /v1/topics/{topic}/events"] = Needs(Write, "+topics/{topic}"),
        ["GET /v1/topics/{topic}/events"] = Needs(Read, "+topics/{topic}") with { IsStream = true },
        ["GET /v1/topics/{topic}/groups/{group}"] = Needs(Read, "+topics/{topic}"),
        ["POST /v1/topics/{topic}/groups/{group}/fetch"] = GroupMember with { MayWait = true },
        ["POST /v1/topics/{topic}/groups/{group}/ack"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/receive"] = GroupMember with { MayWait = true },
        ["POST /v1/topics/{topic}/groups/{group}/complete"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/refuse"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/dead-letter"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/extend"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/release"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/leave"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/seek"] = GroupMember,
        ["POST /v1/topics/{topic}/groups/{group}/redrive"] = GroupMember,
        ["GET /v1/topics/{topic}"] = Needs(Read, "+topics/{topic}"),
        ["GET /v1/topics/{topic}/offset"] = Needs(Read, "+topics/{topic}"),
        ["GET /v1/topics/{topic}/groups"] = Needs(Read, "+topics/{topic}"),
        ["POST /v1/events"] = Request(CheckBatchesAsync),
        ["GET /v1/openapi.json"] = Anyone,

        ["POST /v1/sagas"] = Request(CheckSagaStartAsync) with { MayWait = true, AnswersAtStop = true },
        ["GET /v1/sagas"] = Request(CheckSagaList),
        ["GET /v1/sagas/{id}"] = OfSaga(Read) with { MayWait = true, AnswersAtStop = true },
        ["POST /v1/sagas/{id}/retry"] = OfSaga(Write),
        ["POST /v1/sagas/{id}/skip"] = OfSaga(Write),
        ["POST /v1/sagas/{id}/cancel"] = OfSaga(Write),
        ["POST /v1/sagas/{id}/signal"] = OfSaga(Write),
        ["POST /v1/sagas/{id}/mend"] = Root,
        ["DELETE /v1/sagas/{id}"] = Root,

        ["GET /"] = Anyone,
        ["GET /ui"] = Anyone,
        ["GET /ui/files/{file}"] = Anyone,
        ["POST /ui/api/login"] = Anyone,
        ["GET /ui/api/overview"] = Local(AnyUser) with { IsDiagnosis = true },
        ["GET /ui/api/keys"] = Request((caller, context) => caller.Require(Read, PageKeys.RangeOf(context))),
        ["GET /ui/api/topics"] = Request(CheckTopicPrefix),
        ["POST /ui/api/breakers/isolate"] = Local(Root),
        ["POST /ui/api/breakers/reset"] = Local(Root),

        ["GET /v1/breakers"] = Local(AnyUser),
        ["POST /v1/breakers/{name}/isolate"] = Local(Root),
        ["POST /v1/breakers/{name}/reset"] = Local(Root),

        // A change of a register or of shared data is answered with the value.
        ["GET /v1/registers/{key}"] = Local(Needs(Read, "+registers/{key}")),
        ["PUT /v1/registers/{key}"] = Local(Needs(ReadWrite, "+registers/{key}")),
        ["DELETE /v1/registers/{key}"] = Local(Needs(ReadWrite, "+registers/{key}")),
        ["GET /v1/shared"] = Local(Needs(Read, "+shared/*")),
        ["GET /v1/shared/counters/{name}"] = Local(Needs(Read, "+shared/{name}")),
        ["POST /v1/shared/counters/{name}"] = Local(Needs(ReadWrite, "+shared/{name}")),
        ["GET /v1/shared/flags/{name}"] = Local(Needs(Read, "+shared/{name}")),
        ["POST /v1/shared/flags/{name}"] = Local(Needs(ReadWrite, "+shared/{name}")),
        ["GET /v1/shared/sets/{name}"] = Local(Needs(Read, "+shared/{name}")),
        ["POST /v1/shared/sets/{name}"] = Local(Needs(ReadWrite, "+shared/{name}")),
        ["GET /v1/shared/maps/{name}"] = Local(Needs(Read, "+shared/{name}")),
        ["POST /v1/shared/maps/{name}"] = Local(Needs(ReadWrite, "+shared/{name}")),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static IEnumerable<string> Listed => Rules.Keys;

    /// <param name="way">The path of a gRPC method, or an HTTP method and a route's pattern.</param>
    public static AccessRule Of(string way) => Rules.GetValueOrDefault(way, Root);

    private static AccessRule Local(AccessRule rule) => rule with { IsLocal = true };
}
