using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Grpc;
using ActorCluster.Kv.Wire;
using ActorCluster.Members;
using Grpc.Core;

namespace ActorCluster.Upkeep;

/// <summary>Answers etcd's request to transfer leadership.</summary>
internal sealed class LeaderMove(Func<NodeStatus> readStatus, ReplicaGroup group, RemoteTransfer transfer, ResponseHeaders headers)
{
    public async Task<MoveLeaderResponse> MoveAsync(MoveLeaderRequest request, ServerCallContext context)
    {
        var status = readStatus();
        if (status.Leader is not { } leader || (leader != status.Name && !OwnCaller.HasSent(context.GetHttpContext())))
        {
            // Before anything else, as in etcd: its clients then ask the leader. The node's own application cannot.
            throw NotLeader(status.Leader);
        }

        if (status.Voters.Where(voter => group.MemberId(voter) == request.TargetID).ToList() is not [var to])
        {
            throw BadTarget("no voter has this id");
        }

        AuditedCall.NameTarget(to.Name);
        var answer = await transfer.AskAsync(leader, to).WaitAsync(context.CancellationToken)
            ?? throw GrpcException.TimedOut($"{leader} does not answer");
        return answer.Outcome switch
        {
            TransferOutcome.Done => new MoveLeaderResponse { Header = headers.Of(status.Revision, answer.Term.Value) },
            TransferOutcome.NotLeader => throw NotLeader(answer.Leader),
            TransferOutcome.NoSuchVoter => throw BadTarget($"{to} is no voter"),
            TransferOutcome.NotTaken => throw GrpcException.TimedOut($"{to} did not take over; {Leads(answer.Leader)}"),
            _ => throw new ArgumentOutOfRangeException(nameof(request), answer.Outcome, "an outcome that has no status"),
        };
    }

    private static GrpcException NotLeader(NodeId? leader) =>
        new(GrpcStatusCode.FailedPrecondition, "etcdserver: not leader") { Detail = Leads(leader) };

    private static GrpcException BadTarget(string why) =>
        new(GrpcStatusCode.FailedPrecondition, "etcdserver: bad leader transferee") { Detail = why };

    private static string Leads(NodeId? known) => known is { } leader ? $"{leader} leads" : "no leader is known here";
}
