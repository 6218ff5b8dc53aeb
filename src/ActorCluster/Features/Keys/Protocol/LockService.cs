using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Keys.Protocol;

/// <summary>etcd's Lock service. The create revision of the holder's key is its fencing token.</summary>
internal sealed class LockService(IReplica replica, Contenders contenders, ResponseHeaders headers) : Grpc.Wire.Lock.LockBase
{
    public override async Task<LockResponse> Lock(LockRequest request, ServerCallContext context)
    {
        var (own, header) = await contenders.WinAsync(request.Name, request.Lease, ByteString.Empty, context);
        return new LockResponse { Header = header, Key = own.Key };
    }

    public override async Task<UnlockResponse> Unlock(UnlockRequest request, ServerCallContext context)
    {
        var delete = CommandBytes.DeleteRange(new DeleteRangeRequest { Key = request.Key }.ToByteArray());
        var answer = await replica.ExecuteAsync(delete, context.CancellationToken);
        return new UnlockResponse { Header = headers.Of(answer.EnsureSuccess()) };
    }
}
