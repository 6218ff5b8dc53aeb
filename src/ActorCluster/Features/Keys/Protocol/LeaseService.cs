using System.Threading.Channels;
using ActorCluster.Access;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Keys.Protocol;

/// <summary>etcd's Lease service.</summary>
internal sealed class LeaseService(IReplica replica, KeyLeases leases, ResponseHeaders headers, AccessGate gate, TimeProvider time)
    : Lease.LeaseBase
{
    private const int MaxUnansweredRenewals = 8192;

    public override async Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context)
    {
        var (lease, answer) = await leases.GrantAsync(request.ID, request.TTL, context.CancellationToken);
        return new LeaseGrantResponse { Header = headers.Of(answer), ID = lease.Id, TTL = lease.TtlSeconds };
    }

    public override async Task<LeaseRevokeResponse> LeaseRevoke(LeaseRevokeRequest request, ServerCallContext context) =>
        new() { Header = headers.Of(await leases.RevokeAsync(request.ID, context.CancellationToken)) };

    /// <summary>Reads on while renewals are under way, so that those of one stream share entries of the log. Answers in order.</summary>
    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream,
        IServerStreamWriter<LeaseKeepAliveResponse> responseStream,
        ServerCallContext context)
    {
        var writer = await BatchedWriter.OpenAsync(context);
        var renewals = Channel.CreateBounded<(long Id, Task<long> Ttl)>(MaxUnansweredRenewals);
        var urgency = new RenewalUrgency(time);
        var isBackground = context.GetHttpContext().Request.Headers.ContainsKey(Client.KeyLease.BackgroundHeader);
        await LongCalls.RunAsync(context, ReceiveAsync, AnswerAsync);

        async Task ReceiveAsync(CancellationToken cancellationToken)
        {
            try
            {
                while (await LongCalls.MoveNextAsync(requestStream, context, cancellationToken))
                {
                    var id = requestStream.Current.ID;
                    await (gate.IsOpen ? default : gate.CheckAsync(context.GetHttpContext(), WritesKeysOf(id)));
                    var isUrgent = urgency.NoteRequest() && !isBackground;
                    await renewals.Writer.WriteAsync((id, leases.RenewAsync(id, isUrgent)), cancellationToken);
                }
            }
            finally
            {
                renewals.Writer.Complete();
            }
        }

        async Task AnswerAsync(CancellationToken cancellationToken)
        {
            await foreach (var (id, ttl) in renewals.Reader.ReadAllAsync(CancellationToken.None))
            {
                var response =
                    new LeaseKeepAliveResponse { ID = id, TTL = await ttl.WaitAsync(cancellationToken), Header = headers.Current() };
                urgency.NoteResponse();
                await writer.WriteAsync(response, cancellationToken);
                if (!renewals.Reader.TryPeek(out var next) || !next.Ttl.IsCompleted)
                {
                    await writer.FlushAsync(cancellationToken);
                }
            }
        }
    }

    public override async Task<LeaseTimeToLiveResponse> LeaseTimeToLive(LeaseTimeToLiveRequest request, ServerCallContext context)
    {
        var answer = await replica.ReadAsync(new LeaseQuery(request.ID, request.Keys), Consistency.Linearizable, context.CancellationToken);
        var (lease, keys) = answer.Result as LeaseQueryResult ?? throw GrpcErrors.Of(Failures.Of(answer.Rejection!));
        return new LeaseTimeToLiveResponse
        {
            Header = headers.Of(answer),
            ID = request.ID,
            TTL = lease is null ? -1 : (long)leases.Remaining(request.ID).TotalSeconds,
            GrantedTTL = lease?.TtlSeconds ?? 0,
            Keys = { keys.Select(UnsafeByteOperations.UnsafeWrap) },
        };
    }

    /// <summary>The lease that runs out first comes first, as in etcd.</summary>
    public override async Task<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, ServerCallContext context)
    {
        var answer = await replica.CatchUpAsync(Consistency.Linearizable, context.CancellationToken);
        var statuses = leases.Ids().Select(id => new LeaseStatus { ID = id });
        return new LeaseLeasesResponse { Header = headers.Of(answer), Leases = { statuses } };
    }

    private static AccessCheck WritesKeysOf(long lease) => caller => caller.RequireLeaseAsync(Core.Auth.KeyAccess.Write, lease);
}
