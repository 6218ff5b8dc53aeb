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
                await stream.AnswerAsync(request, await replica.Gate.DenialAsync(context, request), cancellationToken);
            }
        }
    }
}
