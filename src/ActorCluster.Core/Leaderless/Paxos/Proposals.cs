namespace ActorCluster.Core.Paxos;

/// <summary>The registers for which a proposer has operations, or a ballot whose phase 1 is done.</summary>
internal sealed class Proposals(int maxHeld)
{
    private readonly Dictionary<string, Proposal> _byKey = new(StringComparer.Ordinal);
    private readonly Queue<Proposal> _held = new();

    /// <summary>How many have operations without a result.</summary>
    public int Active { get; private set; }

    public Proposal? Find(string key) => _byKey.GetValueOrDefault(key);

    public Proposal? Find(string key, Ballot ballot, ProposalPhase phase) =>
        _byKey.TryGetValue(key, out var proposal) && proposal.Phase == phase && proposal.Ballot == ballot ? proposal : null;

    public IReadOnlyList<Proposal> All() => [.. _byKey.Values];

    public IReadOnlyList<Proposal> AllActive() => Active == 0 ? [] : [.. _byKey.Values.Where(proposal => proposal.IsActive)];

    /// <summary>An operation waits for the register's next proposal.</summary>
    public Proposal Add(PendingOperation pending)
    {
        var key = pending.Operation.Key;
        if (!_byKey.TryGetValue(key, out var proposal))
        {
            _byKey.Add(key, proposal = new Proposal(key));
        }

        if (!proposal.IsActive)
        {
            Active++;
        }

        proposal.Waiting.Add(pending);
        return proposal;
    }

    /// <summary>The last operation of a register has its result.</summary>
    public void Rest(Proposal proposal)
    {
        Active--;
        if (proposal.Held is null)
        {
            _byKey.Remove(proposal.Key);
        }
    }

    /// <summary>The same, and no ballot is kept.</summary>
    public void Drop(Proposal proposal)
    {
        proposal.Held = null;
        Rest(proposal);
    }

    /// <summary>Keeps the next ballot, whose phase 1 is done, and lets go of the oldest one that is kept.</summary>
    public void Hold(Proposal proposal)
    {
        proposal.Held = (proposal.Next, proposal.State);
        _held.Enqueue(proposal);
        while (_held.Count > maxHeld)
        {
            var oldest = _held.Dequeue();
            if (oldest != proposal && !_held.Contains(oldest))
            {
                // After a deletion the register may have another proposal.
                oldest.Held = null;
                if (!oldest.IsActive && Find(oldest.Key) == oldest)
                {
                    _byKey.Remove(oldest.Key);
                }
            }
        }
    }

    /// <summary>No ballot of before counts any more: what is under way pauses, to begin again with phase 1.</summary>
    public void Suspend()
    {
        foreach (var proposal in All())
        {
            proposal.Held = null;
            if (proposal.Phase != ProposalPhase.Idle)
            {
                proposal.Phase = ProposalPhase.Pausing;
            }
            else if (!proposal.IsActive)
            {
                _byKey.Remove(proposal.Key);
            }
        }

        _held.Clear();
    }
}
