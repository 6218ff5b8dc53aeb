using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication.Requests;

/// <summary>Passes clients' reads to the rules, and from there to the state machine.</summary>
internal sealed class ReadRouter(InFlightRequests requests, IActorRef stateMachine, RequestIds ids)
{
    private readonly PendingReads _confirmed = new(ids, mayUseLease: false);
    private readonly PendingReads _leased = new(ids, mayUseLease: true);

    /// <summary>Takes the reads that have arrived since the last call. Reads that need no leader go to the state machine at once.</summary>
    public void TakeNew()
    {
        while (requests.Reads.HasAny() && requests.Reads.TryTake(out var read))
        {
            if (requests.LocalAnswer(read) is { } known)
            {
                stateMachine.Tell(known, ActorRefs.NoSender);
            }
            else
            {
                (read.Level.Consistency == Consistency.Lease ? _leased : _confirmed).Wait(read);
            }
        }
    }

    /// <summary>Whether a read index can be requested now for waiting reads.</summary>
    public bool MayAsk => _confirmed.MayAsk || _leased.MayAsk;

    /// <summary>The read index requests to make now: one for all waiting reads of each kind.</summary>
    public IEnumerable<Input.ReadRequested> Ask()
    {
        if (_confirmed.Ask() is { } asked)
        {
            yield return asked;
        }

        if (_leased.Ask() is { } leased)
        {
            yield return leased;
        }
    }

    /// <summary>The rules have decided: the state machine answers once it has applied the index.</summary>
    public void Decided(IReadOnlyList<ReadDecision> decisions)
    {
        for (var i = 0; i < decisions.Count; i++)
        {
            var decision = decisions[i];
            var reads = _confirmed.Decided(decision) is { Count: > 0 } confirmed ? confirmed : _leased.Decided(decision);
            if (reads.Count > 0)
            {
                stateMachine.Tell(new MachineMessage.AnswerReads(decision.Index!.Value, reads, decision.Proof), ActorRefs.NoSender);
            }
        }
    }

    /// <summary>The role that was asked has ended, so all reads wait again.</summary>
    public void Undecided()
    {
        _confirmed.Undecided();
        _leased.Undecided();
    }
}
