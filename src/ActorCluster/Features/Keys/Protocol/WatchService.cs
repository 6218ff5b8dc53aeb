using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Grpc.Wire;
using Grpc.Core;

namespace ActorCluster.Grpc;

/// <summary>etcd's Watch service. Each node serves watches from its own state.</summary>
internal sealed class WatchService(Replica replica) : Watch.WatchBase
{
    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context)
    {
        using var stream = new WatchStream(replica, await BatchedWriter.OpenAsync(context));
        await LongCalls.RunAsync(
            context, ReceiveAsync, stream.SendChangesAsync, stream.SendProgressByTimeAsync, stream.SendProgressAfterCompactionsAsync);

        // The watches go on after the client has sent its last request.
        async Task ReceiveAsync(CancellationToken cancellationToken)
        {
            await foreach (var request in requestStream.ReadAllAsync(cancellationToken))
            {
                await stream.AnswerAsync(request, await DenialAsync(context, request), cancellationToken);
            }
        }
    }

    /// <summary>Why a caller may not create a watch, as etcd words it; null if it may. The stream's other watches go on.</summary>
    private async ValueTask<string?> DenialAsync(ServerCallContext context, WatchRequest request)
    {
        if (replica.Gate.IsOpen || request.CreateRequest is not { } create)
        {
            return null;
        }

        try
        {
            await replica.Gate.CheckAsync(context.GetHttpContext(), caller =>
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
}
