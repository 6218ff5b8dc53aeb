using ActorCluster.Client.Wire;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Keys.Protocol;

/// <summary>etcd's Election service: a lock whose holder publishes a value. It has nothing to do with the leader of the cluster.</summary>
internal sealed class ElectionService(IReplica replica, Contenders contenders, ResponseHeaders headers) : Election.ElectionBase
{
    public override async Task<CampaignResponse> Campaign(CampaignRequest request, ServerCallContext context)
    {
        var (own, header) = await contenders.WinAsync(request.Name, request.Lease, request.Value, context);
        var leader = new LeaderKey { Name = request.Name, Key = own.Key, Rev = own.CreateRevision, Lease = own.Lease };
        return new CampaignResponse { Header = header, Leader = leader };
    }

    public override async Task<ProclaimResponse> Proclaim(ProclaimRequest request, ServerCallContext context)
    {
        var put = new PutRequest { Key = KeyOf(request.Leader), Value = request.Value, Lease = request.Leader.Lease };
        var answer = await IfLeadsAsync(request.Leader, new RequestOp { RequestPut = put }, context);
        return answer.Results[0].Txn.Succeeded
            ? new ProclaimResponse { Header = headers.Of(answer) }
            : throw new GrpcException(GrpcStatusCode.Unknown, "election: not leader");
    }

    public override async Task<ResignResponse> Resign(ResignRequest request, ServerCallContext context)
    {
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = KeyOf(request.Leader) } };
        return new ResignResponse { Header = headers.Of(await IfLeadsAsync(request.Leader, delete, context)) };
    }

    public override async Task<LeaderResponse> Leader(LeaderRequest request, ServerCallContext context)
    {
        var (first, revision) = await contenders.QueueOf(request.Name).FirstAsync(Revision.Newest, context.CancellationToken);
        return Response(first ?? throw new GrpcException(GrpcStatusCode.Unknown, "election: no leader"), revision);
    }

    /// <summary>Tells of every leader and every value in order: it reads the queue at each revision that has changed it.</summary>
    public override Task Observe(LeaderRequest request, IServerStreamWriter<LeaderResponse> responseStream, ServerCallContext context) =>
        LongCalls.RunAsync(context, async cancellationToken =>
        {
            var queue = contenders.QueueOf(request.Name);
            var (first, revision) = await queue.FirstAsync(Revision.Newest, cancellationToken);
            await context.WriteResponseHeadersAsync(Metadata.Empty);
            for (Revision? told = null; ;)
            {
                if (first is not null && first.ModRevision != told)
                {
                    told = first.ModRevision;
                    await responseStream.WriteAsync(Response(first, revision), cancellationToken);
                }

                var changed = await queue.NextChangeAsync(revision, cancellationToken);
                (first, revision) = await queue.FirstAsync(changed, cancellationToken);
            }
        });

    private static ByteString KeyOf(LeaderKey? leader) =>
        leader?.Key ?? throw new GrpcException(GrpcStatusCode.Unknown, "\"leader\" field must be provided");

    private LeaderResponse Response(Core.Kv.KeyValue leader, long revision) =>
        new() { Header = headers.Of(revision), Kv = KvTranslation.ToWire(leader) };

    private async Task<Answer> IfLeadsAsync(LeaderKey leader, RequestOp operation, ServerCallContext context)
    {
        var leads = new Compare { Key = leader.Key, Target = Compare.Types.CompareTarget.Create, CreateRevision = leader.Rev };
        var txn = new TxnRequest { Compare = { leads }, Success = { operation } };
        return (await replica.ExecuteAsync(CommandBytes.Txn(txn.ToByteArray()), context.CancellationToken)).EnsureSuccess();
    }
}
