using System.Collections.Frozen;
using ActorCluster.Kv.Wire;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grpc;

/// <summary>The gRPC method behind a route of the JSON gateway.</summary>
internal sealed record GatewayRoute(string Method, MessageDescriptor Request, MessageDescriptor Response, bool TakesMany, bool GivesMany);

/// <summary>The routes of etcd's JSON gateway.</summary>
internal static class GatewayRoutes
{
    /// <summary>By their paths after "/v3/".</summary>
    public static FrozenDictionary<string, GatewayRoute> All { get; } = new Dictionary<string, string>
    {
        ["kv/range"] = "/etcdserverpb.KV/Range",
        ["kv/put"] = "/etcdserverpb.KV/Put",
        ["kv/deleterange"] = "/etcdserverpb.KV/DeleteRange",
        ["kv/txn"] = "/etcdserverpb.KV/Txn",
        ["kv/compaction"] = "/etcdserverpb.KV/Compact",
        ["watch"] = "/etcdserverpb.Watch/Watch",
        ["lease/grant"] = "/etcdserverpb.Lease/LeaseGrant",
        ["lease/keepalive"] = "/etcdserverpb.Lease/LeaseKeepAlive",
        ["lease/revoke"] = "/etcdserverpb.Lease/LeaseRevoke",
        ["lease/timetolive"] = "/etcdserverpb.Lease/LeaseTimeToLive",
        ["lease/leases"] = "/etcdserverpb.Lease/LeaseLeases",
        ["kv/lease/revoke"] = "/etcdserverpb.Lease/LeaseRevoke",
        ["kv/lease/timetolive"] = "/etcdserverpb.Lease/LeaseTimeToLive",
        ["kv/lease/leases"] = "/etcdserverpb.Lease/LeaseLeases",
        ["lock/lock"] = "/v3lockpb.Lock/Lock",
        ["lock/unlock"] = "/v3lockpb.Lock/Unlock",
        ["election/campaign"] = "/v3electionpb.Election/Campaign",
        ["election/proclaim"] = "/v3electionpb.Election/Proclaim",
        ["election/leader"] = "/v3electionpb.Election/Leader",
        ["election/observe"] = "/v3electionpb.Election/Observe",
        ["election/resign"] = "/v3electionpb.Election/Resign",
        ["cluster/member/add"] = "/etcdserverpb.Cluster/MemberAdd",
        ["cluster/member/remove"] = "/etcdserverpb.Cluster/MemberRemove",
        ["cluster/member/update"] = "/etcdserverpb.Cluster/MemberUpdate",
        ["cluster/member/list"] = "/etcdserverpb.Cluster/MemberList",
        ["cluster/member/promote"] = "/etcdserverpb.Cluster/MemberPromote",
        ["maintenance/alarm"] = "/etcdserverpb.Maintenance/Alarm",
        ["maintenance/status"] = "/etcdserverpb.Maintenance/Status",
        ["maintenance/defragment"] = "/etcdserverpb.Maintenance/Defragment",
        ["maintenance/hash"] = "/etcdserverpb.Maintenance/Hash",
        ["maintenance/hashkv"] = "/etcdserverpb.Maintenance/HashKV",
        ["maintenance/snapshot"] = "/etcdserverpb.Maintenance/Snapshot",
        ["maintenance/transfer-leadership"] = "/etcdserverpb.Maintenance/MoveLeader",
        ["auth/enable"] = "/etcdserverpb.Auth/AuthEnable",
        ["auth/disable"] = "/etcdserverpb.Auth/AuthDisable",
        ["auth/status"] = "/etcdserverpb.Auth/AuthStatus",
        ["auth/authenticate"] = "/etcdserverpb.Auth/Authenticate",
        ["auth/user/add"] = "/etcdserverpb.Auth/UserAdd",
        ["auth/user/get"] = "/etcdserverpb.Auth/UserGet",
        ["auth/user/list"] = "/etcdserverpb.Auth/UserList",
        ["auth/user/delete"] = "/etcdserverpb.Auth/UserDelete",
        ["auth/user/changepw"] = "/etcdserverpb.Auth/UserChangePassword",
        ["auth/user/grant"] = "/etcdserverpb.Auth/UserGrantRole",
        ["auth/user/revoke"] = "/etcdserverpb.Auth/UserRevokeRole",
        ["auth/role/add"] = "/etcdserverpb.Auth/RoleAdd",
        ["auth/role/get"] = "/etcdserverpb.Auth/RoleGet",
        ["auth/role/list"] = "/etcdserverpb.Auth/RoleList",
        ["auth/role/delete"] = "/etcdserverpb.Auth/RoleDelete",
        ["auth/role/grant"] = "/etcdserverpb.Auth/RoleGrantPermission",
        ["auth/role/revoke"] = "/etcdserverpb.Auth/RoleRevokePermission",
    }.ToFrozenDictionary(route => route.Key, route => RouteTo(route.Value), StringComparer.Ordinal);

    private static GatewayRoute RouteTo(string path)
    {
        if (GrpcServices.Methods.TryGetValue(path, out var method))
        {
            return new GatewayRoute(path, method.InputType, method.OutputType, method.IsClientStreaming, method.IsServerStreaming);
        }

        // KV and Cluster have no descriptors of services. Their messages are named after their methods, but for one.
        var name = path[(path.LastIndexOf('/') + 1)..].Replace("Compact", "Compaction", StringComparison.Ordinal);
        return new GatewayRoute(path, Message($"{name}Request"), Message($"{name}Response"), TakesMany: false, GivesMany: false);
    }

    private static MessageDescriptor Message(string name) => EtcdReflection.Descriptor.FindTypeByName<MessageDescriptor>(name);
}
