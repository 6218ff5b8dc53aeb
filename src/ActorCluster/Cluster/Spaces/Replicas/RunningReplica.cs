using ActorCluster.Admission;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Routing;
using ActorCluster.Spaces.Transport;
using Akka.Actor;

namespace ActorCluster.Spaces.Replicas;

/// <summary>What a node may do with a space's running replica: watch it, deliver its messages, and stop it. Thread-safe.</summary>
internal sealed class RunningReplica(
    NodeView view, InFlightRequests requests, NodeFault fault, LogScope scope, ServedReplica served, Task whenServing, Task whenTerminated)
{
    private static readonly TimeSpan LeaderlessWarningAfter = TimeSpan.FromSeconds(10);

    public ServedReplica Served => served;

    public WriteThrottle Throttle => requests.Throttle;

    public bool IsLoading => view.Counts is null;

    public bool IsServing => whenServing.IsCompletedSuccessfully;

    public bool IsVoter => view.CommittedMembers is { IsJoint: false } members && members.IsVoter(view.Name);

    public bool HasLeader => view.Member.Leader is not null;

    public bool IsLeader => view.Member.LeaderRules is not null;

    public long Applied => view.Machine.Applied.Index.Value;

    /// <summary>The size that the quota counts.</summary>
    public long Bytes => SpaceQuota.SizeOf(view);

    /// <inheritdoc cref="ReplicaRoom.StateBytes"/>
    public long StateBytes => view.Heap.Total - ReplicaRoom.HeapBytes;

    /// <summary>A lost state counts as broken, so that the replica is not replaced: no other one has had a good copy.</summary>
    public NodeFailure? Failure => fault.Failure is { } failure && view.Damage.Fatal is not null
        ? failure with { Kind = NodeFailureKind.Broken }
        : fault.Failure;

    public IEnumerable<string> LeaderWarnings =>
        view.WithoutLeader > LeaderlessWarningAfter && view.BrokenLink is null ? [ReplicaReport.Leaderless] : [];

    public ReplicaReport Report(IReadOnlyList<Concern> warnings)
    {
        var member = view.Member;
        var role = member.Configuration.IsLearner(view.Name) ? "learner" : member.Role;
        return new(role, member.Term.Value, IsServing, Applied, Bytes, [.. warnings.Select(each => each.Text)]) { Concerns = warnings };
    }

    public void Deliver(PeerEnvelope envelope, IActorRef sender) => requests.Role?.Tell(envelope, sender);

    /// <summary>Completes when the replica has closed its files.</summary>
    public Task StopAsync()
    {
        scope.Stop();
        return whenTerminated;
    }
}
