namespace ActorCluster.Core.Paxos;

/// <summary>Takes the proposal of a register through its phases, as long as voters answer.</summary>
/// <param name="self">This node, and the start of its process: they are in each ballot.</param>
/// <param name="options">The measures.</param>
/// <param name="outbox">Takes the messages.</param>
/// <param name="proposals">All of this proposer.</param>
/// <param name="gate">Says who the voters are.</param>
/// <param name="deletions">Is told which registers are deleted.</param>
/// <param name="answer">Takes the result of an operation on a register.</param>
internal sealed class ProposalRunner(
    (NodeId Name, ulong Start) self,
    PaxosOptions options,
    ProposerOutbox outbox,
    Proposals proposals,
    EraGate gate,
    Deletions deletions,
    Action<string, RegisterResult> answer)
{
    private long _round;
    private long _reads;

    /// <summary>Somebody has used this round.</summary>
    public void Hear(long round) => _round = Math.Max(_round, round);

    /// <summary>Begins with what waits, unless something is under way.</summary>
    public void Begin(Proposal proposal)
    {
        if (!gate.IsOpen || proposal.Phase != ProposalPhase.Idle || proposal.Waiting.Count == 0)
        {
            return;
        }

        proposal.Batch.AddRange(proposal.Waiting);
        proposal.Waiting.Clear();
        proposal.Attempts = 0;
        if (gate.Eras.IsSettled && proposal.Batch.TrueForAll(pending => pending.Operation.Kind == RegisterOperationKind.Get))
        {
            Read(proposal);
        }
        else if (proposal.Held is { } held)
        {
            proposal.Held = null;
            proposal.Ballot = held.Ballot;
            Propose(proposal, new AcceptedState(held.Ballot, held.State), held.State.Version, chosenBy: 0);
        }
        else
        {
            Prepare(proposal);
        }
    }

    /// <summary>Begins with phase 1, whatever was under way.</summary>
    public void Prepare(Proposal proposal)
    {
        proposal.Held = null;
        proposal.Ask(ProposalPhase.Preparing, outbox.Now + options.ResendTicks);
        (proposal.Ballot, proposal.Floor) = (NextBallot(), Floor.None);
        outbox.Send(gate.Eras.Voters, new Prepare(gate.Eras.Index, proposal.Key, proposal.Ballot));
    }

    /// <summary>The proposer can propose again: everything that waits for that goes on.</summary>
    public void Resume()
    {
        foreach (var proposal in proposals.All())
        {
            if (proposal.Phase == ProposalPhase.Pausing)
            {
                Prepare(proposal);
            }
            else
            {
                Begin(proposal);
            }
        }
    }

    /// <summary>A voter has said what it has accepted.</summary>
    public void Take(Voter from, StateRead read)
    {
        if (proposals.Find(read.Key) is { Phase: ProposalPhase.Reading } proposal && proposal.ReadId == read.ReadId)
        {
            proposal.Last[from] = read.Last;
            proposal.Answered.Add(from);
            EndRead(proposal);
        }
    }

    public void Take(Voter from, Promise promise)
    {
        if (proposals.Find(promise.Key, promise.Ballot, ProposalPhase.Preparing) is { } proposal)
        {
            if (promise.IsSettled)
            {
                gate.Settle(promise.Floor);
            }

            proposal.Floor = proposal.Floor.Raise(promise.Floor.Ballot, promise.Floor.Version);
            proposal.Last[from] = promise.Last;
            proposal.Answered.Add(from);
            EndPrepare(proposal);
        }
    }

    public void Take(Voter from, Accepted accepted)
    {
        if (proposals.Find(accepted.Key, accepted.Ballot, ProposalPhase.Accepting) is { } proposal)
        {
            proposal.Answered.Add(from);
            EndAccept(proposal);
        }
        else
        {
            deletions.TakeLate(from, accepted);
        }
    }

    /// <summary>Nothing is proposed with the ballot that voters have promised: they need not keep others waiting for it.</summary>
    public void GiveUp(Proposal proposal) =>
        outbox.Send(gate.Eras.Voters, new Forget(gate.Eras.Index, proposal.Key, proposal.Ballot));

    /// <summary>The batch ends, or what is left of it; what came meanwhile is next.</summary>
    public void Rest(Proposal proposal)
    {
        proposal.Rest();
        if (proposal.Waiting.Count > 0)
        {
            Begin(proposal);
        }
        else
        {
            proposals.Rest(proposal);
        }
    }

    private void Read(Proposal proposal)
    {
        proposal.Ask(ProposalPhase.Reading, outbox.Now + options.ResendTicks);
        proposal.ReadId = ++_reads;
        outbox.Send(gate.Eras.Current!.Voters, new ReadState(gate.Eras.Index, proposal.Key, proposal.ReadId));
    }

    /// <summary>
    /// What a majority has accepted last with one ballot is chosen, and nothing later was when the read began. With no such majority a
    /// proposal has to decide, as soon as all have answered that are not silent.
    /// </summary>
    public void EndRead(Proposal proposal)
    {
        var era = gate.Eras.Current!;
        if (!era.IsQuorum(proposal.Answered))
        {
            return;
        }

        if (proposal.Chosen(era) is var (chosen, holders))
        {
            proposal.Evaluate(chosen?.State ?? RegisterState.Absent, 0);
            Answer(proposal, chosen?.Ballot ?? Ballot.Zero, holders);
        }
        else if (era.Voters.All(voter => proposal.Answered.Contains(voter) || outbox.IsSilent(voter)))
        {
            Prepare(proposal);
        }
        else
        {
            proposal.Due = Math.Min(proposal.Due, outbox.Now + 1);
        }
    }

    private void EndPrepare(Proposal proposal)
    {
        if (gate.Eras.IsCovered(proposal.Answered))
        {
            var (last, version, chosenBy) = proposal.Learned(gate.Eras);
            Propose(proposal, last, version, chosenBy);
        }
    }

    /// <param name="proposal">Its ballot is promised by enough.</param>
    /// <param name="last">What the register holds; null for nothing.</param>
    /// <param name="version">It has had no higher one.</param>
    /// <param name="chosenBy">So many voters have accepted that last; 0 if they are no majority, and it is not known to be chosen.</param>
    private void Propose(Proposal proposal, AcceptedState? last, long version, int chosenBy)
    {
        if (proposal.Waiting.Count > 0 && proposal.Attempted.Count == 0)
        {
            // What came during phase 1 joins. It may have begun after some promise was made, so that only an acceptance can answer it.
            proposal.Batch.AddRange(proposal.Waiting);
            proposal.Waiting.Clear();
            chosenBy = 0;
        }

        var found = last?.State ?? RegisterState.Absent with { Version = version, Forgotten = proposal.Floor.Ballot };
        var state = found;
        if (proposal.Attempted.Find(attempt => found.Writers.Contains(attempt.Ballot)) is { Results: { } results })
        {
            // An earlier attempt has written: its results hold once a majority has accepted what came of it.
            proposal.Results.Clear();
            proposal.Results.AddRange(results);
        }
        else if (proposal.Attempted.Count > 0 && found.MayHideWriteOf(proposal.Attempted[0].Ballot))
        {
            proposal.Batch.ForEach(pending => answer(proposal.Key, RegisterResult.Without(pending.Operation.Id, RegisterOutcome.Unknown)));
            Rest(proposal);
            return;
        }
        else
        {
            state = proposal.Evaluate(found, version);
            var isRenewal = last is not null && proposal.Batch.Exists(pending => pending.Operation.Kind == RegisterOperationKind.Renew);
            if (chosenBy > 0 && ReferenceEquals(state, found) && !isRenewal && proposal.Attempted.Count == 0)
            {
                GiveUp(proposal);
                Answer(proposal, last?.Ballot ?? Ballot.Zero, chosenBy);
                return;
            }
        }

        var hasWritten = !ReferenceEquals(state, found);
        if (hasWritten)
        {
            proposal.Attempted.Add((proposal.Ballot, [.. proposal.Results]));
        }

        var isRepeated = hasWritten && state.Exists && (found.Writers.Count == 0 || found.Writers[^1].Proposer == self.Name);
        proposal.Ask(ProposalPhase.Accepting, outbox.Now + options.ResendTicks);
        (proposal.State, proposal.Next) = (state, isRepeated ? NextBallot() : Ballot.Zero);
        deletions.Overwrite(proposal.Key);
        outbox.Send(gate.Eras.Current!.Voters, new Accept(gate.Eras.Index, proposal.Key, proposal.Ballot, state, proposal.Next));
    }

    private void EndAccept(Proposal proposal)
    {
        var era = gate.Eras.Current!;
        if (!era.IsQuorum(proposal.Answered))
        {
            return;
        }

        if (proposal.Next != Ballot.Zero)
        {
            proposals.Hold(proposal);
        }

        if (!proposal.State.Exists)
        {
            deletions.Add(proposal.Key, proposal.Ballot, proposal.Answered);
        }

        Answer(proposal, proposal.Ballot, era.Count(proposal.Answered));
    }

    private void Answer(Proposal proposal, Ballot ballot, int accepted)
    {
        foreach (var result in proposal.Results)
        {
            answer(proposal.Key, result with { Ballot = ballot, Accepted = accepted, Voters = gate.Eras.Current!.Voters.Count });
        }

        Rest(proposal);
    }

    private Ballot NextBallot() => new(++_round, self.Name, self.Start);
}
