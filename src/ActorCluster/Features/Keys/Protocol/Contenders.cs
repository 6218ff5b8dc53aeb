using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Kv.Wire;
using Akka.Event;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Keys.Protocol;

/// <summary>Lets a call of Lock or Campaign wait in a <see cref="KeyQueue"/>.</summary>
internal sealed class Contenders(IReplica replica, KeyFeed feed, KeyLeases leases, ResponseHeaders headers, ILoggingAdapter log)
{
    /// <summary>A call that names no lease gets one of this length, as in etcd. Nothing renews it.</summary>
    private const long DefaultTtlSeconds = 60;

    private static readonly TimeSpan HeadersAfter = TimeSpan.FromSeconds(2);

    public KeyQueue QueueOf(ByteString name) => new(replica, feed, TimeProvider.System, name);

    /// <summary>Returns once the caller is first. A caller that gives up leaves the queue; one whose node stops keeps its place.</summary>
    public async Task<(KeyValue Key, ResponseHeader Header)> WinAsync(
        ByteString name, long lease, ByteString value, ServerCallContext context)
    {
        lease = lease != 0 ? lease : (await leases.GrantAsync(0, DefaultTtlSeconds, context.CancellationToken)).Lease.Id;
        var queue = QueueOf(name);
        var own = await queue.JoinAsync(lease, value);

        // A paused node may run a call long after its client has given up and called another node. Both calls then have the same key.
        // The late call is canceled already and finds the key there (version above 1): it must not delete it.
        var mayLeave = own.Version == 1 || !context.CancellationToken.IsCancellationRequested;
        ReadAnswer? confirmed = null;
        try
        {
            await LongCalls.RunAsync(
                context, async cancellationToken => confirmed = await WaitAsync(queue.WhenFirstAsync(own, cancellationToken), context));
        }
        finally
        {
            var leaves = mayLeave && context.CancellationToken.IsCancellationRequested;
            if (leaves && (await queue.LeaveAsync(own)).Failure is { } failure)
            {
                log.Info("A waiter that gave up keeps its place until lease {0} ends: {1}", $"{lease:x}", failure.Message);
            }
        }

        var held = confirmed
            ?? throw new GrpcException(GrpcStatusCode.Unknown, GrpcException.SessionExpiredText) { ErrorCode = FailureCodes.LeaseEnded };
        return (own, headers.Of(held));
    }

    /// <summary>A proxy counts a server as down if a call times out before its response headers, and then refuses other clients.</summary>
    private static async Task<ReadAnswer?> WaitAsync(Task<ReadAnswer?> first, ServerCallContext context)
    {
        await ((Task)first.WaitAsync(HeadersAfter)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!first.IsCompleted)
        {
            await context.WriteResponseHeadersAsync(Metadata.Empty);
        }

        return await first;
    }
}
