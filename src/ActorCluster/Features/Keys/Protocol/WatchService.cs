using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using Grpc.Core;

namespace ActorCluster.Keys.Protocol;

/// <summary>etcd's Watch service. Each node serves watches from its own state.</summary>
internal sealed class WatchService(IReplica replica, Task whenServing, AccessGate gate, Func<BatchedWriter, WatchStream> openStream)
    : Watch.WatchBase
{
    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context)
    {
        using var stream = openStream(await BatchedWriter.OpenAsync(context));
        await LongCalls.RunAsync(
            context, ReceiveAsync, stream.SendChangesAsync, stream.SendProgressByTimeAsync, stream.SendProgressAfterCompactionsAsync);

        // The watches go on after the client has sent its last request.
        async Task ReceiveAsync(CancellationToken cancellationToken)
        {
            await foreach (var request in requestStream.ReadAllAsync(cancellationToken))
            {
                var denial = await DenialAsync(context, request);
                await CatchUpAsync(request, cancellationToken);
                await stream.AnswerAsync(request, denial, cancellationToken);
            }
        }
    }

    /// <summary>Why a caller may not create a watch, as etcd words it; null if it may. The stream's other watches go on.</summary>
    private async ValueTask<string?> DenialAsync(ServerCallContext context, WatchRequest request)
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

    private async Task CatchUpAsync(WatchRequest request, CancellationToken cancellationToken)
    {
        // Clients send a watch "from now" and then write without waiting for its confirmation: it must not wait for a leader.
        // A node that has just started may be far behind, though.
        if (request.ProgressRequest is null && whenServing.IsCompleted)
        {
            await replica.CatchUpAsync(Consistency.Local, cancellationToken);
            return;
        }

        try
        {
            await replica.CatchUpAsync(cancellationToken);
        }
        catch (ReadUnavailableException) when (whenServing.IsCompletedSuccessfully)
        {
            // Without a majority the progress is this node's own, and the stream's watches go on.
        }
    }
}
