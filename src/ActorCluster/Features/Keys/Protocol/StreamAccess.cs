using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Grpc.Wire;
using Grpc.Core;

namespace ActorCluster.Grpc;

/// <summary>The permissions that single messages of streams need.</summary>
internal static class StreamAccess
{
    /// <summary>Why a caller may not create a watch, as etcd words it; null if it may. The stream's other watches go on.</summary>
    public static async ValueTask<string?> DenialAsync(this AccessGate gate, ServerCallContext context, WatchRequest request)
    {
        if (gate.IsOpen || request.CreateRequest is not { } create)
        {
            return null;
        }

        try
        {
            await gate.CheckAsync(context.GetHttpContext(), caller =>
            {
                caller.Require(KeyAccess.Read, ClientWatch.KeysOf(create));
                return default;
            });
            return null;
        }
        catch (AccessRefusedException refusal)
        {
            return $"rpc error: code = {refusal.Code} desc = {refusal.Message}";
        }
    }

    /// <exception cref="AccessRefusedException">The caller may not write all keys of the lease.</exception>
    public static ValueTask CheckRenewalAsync(this AccessGate gate, ServerCallContext context, long lease) =>
        gate.IsOpen ? default : gate.CheckAsync(context.GetHttpContext(), WritesKeysOf(lease));

    private static AccessCheck WritesKeysOf(long lease) => caller => caller.RequireLeaseAsync(KeyAccess.Write, lease);
}
