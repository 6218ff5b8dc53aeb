using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Paxos;

/// <summary>What becomes of proposals that get no answer, or that others got ahead of.</summary>
/// <param name="options">The measures.</param>
/// <param name="outbox">Takes the messages.</param>
/// <param name="proposals">All of this proposer.</param>
/// <param name="gate">Says who the voters are.</param>
/// <param name="runner">Begins the next attempts.</param>
/// <param name="rng">Draws the pauses.</param>
/// <param name="answer">Takes the result of an operation on a register.</param>
internal sealed class ProposalRetries(
    PaxosOptions options,
    ProposerOutbox outbox,
    Proposals proposals,
    EraGate gate,
    ProposalRunner runner,
    Rng rng,
    Action<string, RegisterResult> answer)
{
    /// <summary>Acceptors let proposers take turns. If they disagree whose turn it is, pauses decide after so many attempts.</summary>
    private const int AttemptsWithoutPause = 4;

    /// <summary>Resends back off, because further copies of a large value only make a slow voter slower.</summary>
    private const int MostDoublings = 2;

    /// <summary>A move renews many registers at once. Their copies could arrive faster than a busy voter reads them.</summary>
    private const int MostDoublingsOfRenewals = 6;

    /// <summary>A voter has promised a higher ballot.</summary>
    public void Take(Voter from, Refused refused)
    {
        runner.Hear(refused.Promised.Round);
        var behind = proposals.Find(refused.Key, refused.Ballot, ProposalPhase.Preparing)
            ?? proposals.Find(refused.Key, refused.Ballot, ProposalPhase.Accepting);
        if (behind is not null)
        {
            behind.Refused.Add(from);
            RetryIfHopeless(behind);
        }
    }

    /// <summary>Ends the long backoff of a renewal, because a client now waits behind it.</summary>
    public void Hurry(Proposal proposal)
    {
        if (proposal.Phase != ProposalPhase.Pausing)
        {
            proposal.Due = Math.Min(proposal.Due, outbox.Now + (options.ResendTicks << MostDoublings));
        }
    }

    /// <summary>Time has passed.</summary>
    public void Tick()
    {
        foreach (var proposal in proposals.AllActive())
        {
            Expire(proposal);
            if (gate.IsOpen && proposal.Phase != ProposalPhase.Idle && outbox.Now >= proposal.Due)
            {
                Repeat(proposal);
            }
        }
    }

    /// <summary>A voter is lost: what waits for it alone begins anew.</summary>
    public void StopWaiting()
    {
        foreach (var proposal in gate.IsOpen ? proposals.AllActive() : [])
        {
            if (proposal.Phase == ProposalPhase.Reading)
            {
                runner.EndRead(proposal);
            }
            else if (proposal.Phase is ProposalPhase.Preparing or ProposalPhase.Accepting && proposal.Refused.Count > 0)
            {
                RetryIfHopeless(proposal);
            }
        }
    }

    /// <summary>
    /// Others have got ahead with so many voters that this ballot cannot win any more. Silent voters are not waited for: with n3 dead, a
    /// ballot that n1 promises and n2 refuses would be stuck.
    /// </summary>
    private bool RetryIfHopeless(Proposal proposal)
    {
        var isPreparing = proposal.Phase == ProposalPhase.Preparing;
        var voters = isPreparing ? gate.Eras.Voters : gate.Eras.Current!.Voters;
        var left = voters.Except(proposal.Refused).Where(voter => !outbox.IsSilent(voter)).Union(proposal.Answered).ToHashSet();
        if (isPreparing ? gate.Eras.IsCovered(left) : gate.Eras.Current!.IsQuorum(left))
        {
            return false;
        }

        var doubled = Math.Min(++proposal.Attempts - AttemptsWithoutPause, 16);
        var pause = doubled <= 0 ? 0 : rng.Between(0, Math.Min(1 << doubled, options.MaxPauseTicks));
        if (pause == 0)
        {
            runner.Prepare(proposal);
        }
        else
        {
            if (isPreparing)
            {
                runner.GiveUp(proposal);
            }

            (proposal.Phase, proposal.Due, proposal.Held) = (ProposalPhase.Pausing, outbox.Now + pause, null);
        }

        return true;
    }

    private void Repeat(Proposal proposal)
    {
        if (proposal.Refused.Count > 0 && proposal.Phase is ProposalPhase.Preparing or ProposalPhase.Accepting && RetryIfHopeless(proposal))
        {
            return;
        }

        var eras = gate.Eras;
        var isRenewal = proposal.Batch.Concat(proposal.Waiting).All(pending => pending.Operation.Kind == RegisterOperationKind.Renew);
        var doublings = Math.Min(++proposal.Resends, isRenewal ? MostDoublingsOfRenewals : MostDoublings);
        proposal.Due = outbox.Now + (options.ResendTicks << doublings);
        switch (proposal.Phase)
        {
            case ProposalPhase.Reading when eras.IsSettled && !eras.Current!.IsQuorum(proposal.Answered):
                outbox.Send(eras.Current!.Voters.Except(proposal.Answered), new ReadState(eras.Index, proposal.Key, proposal.ReadId));
                break;
            case ProposalPhase.Preparing:
                outbox.Send(eras.Voters.Except(proposal.Answered), new Prepare(eras.Index, proposal.Key, proposal.Ballot));
                break;
            case ProposalPhase.Accepting:
                var accept = new Accept(eras.Index, proposal.Key, proposal.Ballot, proposal.State, proposal.Next);
                outbox.Send(eras.Current!.Voters.Except(proposal.Answered), accept);
                break;
            default:
                // A pause is over, or a read cannot tell what is chosen.
                runner.Prepare(proposal);
                break;
        }
    }

    /// <summary>Ends the operations that have waited for too long.</summary>
    private void Expire(Proposal proposal)
    {
        var latest = outbox.Now - options.TimeoutTicks;
        if (proposal.Waiting.RemoveAll(pending => IsLate(pending, RegisterOutcome.Unavailable)) > 0 && !proposal.IsActive)
        {
            proposals.Drop(proposal);
            return;
        }

        if (proposal.Phase == ProposalPhase.Idle)
        {
            return;
        }

        var outcome = proposal.Attempted.Count == 0 ? RegisterOutcome.Unavailable : RegisterOutcome.Unknown;
        if (proposal.Batch.RemoveAll(pending => IsLate(pending, outcome)) > 0 && proposal.Batch.Count == 0)
        {
            runner.Rest(proposal);
        }

        bool IsLate(PendingOperation pending, RegisterOutcome ended)
        {
            if (pending.Since > latest)
            {
                return false;
            }

            var isRead = pending.Operation.Kind == RegisterOperationKind.Get;
            answer(proposal.Key, RegisterResult.Without(pending.Operation.Id, isRead ? RegisterOutcome.Unavailable : ended));
            return true;
        }
    }
}
