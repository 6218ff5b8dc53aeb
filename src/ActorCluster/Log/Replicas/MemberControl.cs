using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Requests;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>Changes the leader and the members of one log. Thread-safe.</summary>
internal sealed class MemberControl(LogActors actors, NodeView view, InFlightRequests requests, Task whenStopped, TimeProvider time)
{
    private const int StaysAsideMs = 60_000;

    private long _asideUntilMs;

    /// <summary>Whether this replica has just stepped aside. It is then about to stop, or cannot keep up, and should not lead.</summary>
    public bool IsAside => time.NowMs < Volatile.Read(ref _asideUntilMs);

    /// <summary>Transfers leadership if this replica is the leader and there is another voter.</summary>
    public async Task StepAsideAsync()
    {
        Volatile.Write(ref _asideUntilMs, time.NowMs + StaysAsideMs);
        var member = view.Member;
        if (member.Leader == view.Name && member.Configuration.Voters.Count > 1)
        {
            await TransferLeadershipAsync(null);
        }
    }

    /// <summary>Begins to transfer leadership, without waiting for the outcome.</summary>
    public void RequestTransfer() => actors.Member.Tell(new TransferRequest(null), ActorRefs.NoSender);

    public async Task<TransferAnswer> TransferLeadershipAsync(NodeId? to)
    {
        var request = new TransferRequest(to);
        actors.Member.Tell(request, ActorRefs.NoSender);
        var answered = AnswerAsync();
        return await Task.WhenAny(answered, whenStopped) == answered
            ? await answered
            : new TransferAnswer(TransferOutcome.NotTaken, null, view.Member.Term);

        // WhenAny would follow the request's own task on the thread pool, and so leave the context of a seeded run.
        async Task<TransferAnswer> AnswerAsync() => await request.Task;
    }

    public Task<MembershipAnswer> ChangeAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        var request = new ChangeRequest(change);
        requests.Watch(request);
        actors.Member.Tell(request, ActorRefs.NoSender);
        return cancellationToken.CanBeCanceled ? request.Task.WaitAsync(cancellationToken) : request.Task;
    }
}
