using ActorCluster.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc.Wire;
using Google.Protobuf;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Modules.KeyPermissions;

namespace ActorCluster.Access;

/// <summary>The permissions that etcd's locks and elections need.</summary>
internal static class KeyChecks
{
    /// <summary>The keys of the contenders for a lock or an election.</summary>
    public static KeyRange QueueOf(ByteString name) => KeyRange.Prefix((byte[])[.. name.Span, (byte)'/']);

    public static ValueTask CheckContenderAsync(Caller caller, ByteString name, long lease)
    {
        caller.Require(ReadWrite, QueueOf(name));
        return caller.RequireLeaseAsync(Write, lease);
    }

    /// <summary>The client names the key, which need not belong to the election that it names.</summary>
    public static ValueTask CheckLeaderAsync(Caller caller, LeaderKey? leader)
    {
        caller.Require(ReadWrite, KeysOf(leader?.Key ?? ByteString.Empty));
        return caller.RequireLeaseAsync(Write, leader?.Lease ?? 0);
    }
}
