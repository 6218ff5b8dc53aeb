using System.Collections.Frozen;
using ActorCluster.Auth.Wire;
using ActorCluster.Client.Wire.Topics;
using ActorCluster.Grpc.Wire;
using ActorCluster.Http.Routing;
using ActorCluster.Kv.Wire;
using ActorCluster.Page;
using static ActorCluster.Access.KeyChecks;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Http.Routing.AccessRule;
using static ActorCluster.Http.Routing.RouteChecks;
using static ActorCluster.Modules.KeyPermissions;
using static ActorCluster.Modules.NamedPermissions;
using TopicMethods = ActorCluster.Client.Wire.TopicMethods;

namespace ActorCluster.Access;

/// <summary>What each gRPC method and dashboard route needs while authentication is on. An unlisted one needs root.</summary>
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
        [TopicMethods.Publish] =
            Call<PublishRequest>((caller, call) => caller.Require(Write, Named($"+topics/{call.Topic}"))) with
            {
                Parser = PublishRequest.Parser, // Unknown fields stay, to be refused.
            },
        [TopicMethods.Subscribe] = Local(Call<SubscribeRequest>((caller, call) => caller.Require(Read, Named($"+topics/{call.Topic}")))),
        [TopicMethods.Receive] = Call<ReceiveRequest>((caller, call) => CheckGroupAsync(caller, call.Topic, call.Group)),
        [TopicMethods.Acknowledge] = Call<AcknowledgeRequest>((caller, call) => CheckGroupAsync(caller, call.Topic, call.Group)),
        ["/grpc.health.v1.Health/Check"] = Anyone,
        ["/grpc.health.v1.Health/Watch"] = Anyone,

        ["GET /"] = Anyone,
        ["GET /ui"] = Anyone,
        ["GET /ui/files/{file}"] = Anyone,
        ["POST /ui/api/login"] = Anyone,
        ["GET /ui/api/overview"] = Local(AnyUser) with { IsDiagnosis = true },
        ["GET /ui/api/keys"] = Request((caller, context) => caller.Require(Read, PageKeys.RangeOf(context))),
        ["GET /ui/api/topics"] = Request(CheckTopicPrefix),
        ["POST /ui/api/breakers/isolate"] = Local(Root),
        ["POST /ui/api/breakers/reset"] = Local(Root),
    }.Concat(WorkflowAccess.Rules).ToFrozenDictionary(StringComparer.Ordinal);

    public static IEnumerable<string> Listed => Rules.Keys;

    /// <param name="way">The path of a gRPC method, or an HTTP method and a route's pattern.</param>
    public static AccessRule Of(string way) => Rules.GetValueOrDefault(way, Root);
}
