namespace ActorCluster.Core.Paxos;

/// <summary>The deletions that are not forgotten yet. All voters must have accepted one before it can be.</summary>
/// <param name="options">The measures.</param>
/// <param name="outbox">Takes the messages.</param>
/// <param name="renew">Has what a register holds accepted again.</param>
internal sealed class Deletions(PaxosOptions options, ProposerOutbox outbox, Action<string> renew)
{
    private readonly Dictionary<string, Deletion> _accepted = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unforgotten = new(StringComparer.Ordinal);
    private long _sweepAt;
    private bool _areAllThere;

    /// <summary>After so many ticks it is to be swept; null: there is nothing to forget.</summary>
    public long? TicksUntilDue => _accepted.Count + _unforgotten.Count == 0 ? null : Math.Max(1, _sweepAt - outbox.Now);

    /// <summary>This node's acceptor knows deletions that are not forgotten.</summary>
    public void Find(IReadOnlyList<string> keys) => _unforgotten.UnionWith(keys);

    /// <summary>A majority has accepted a deletion.</summary>
    public void Add(string key, Ballot ballot, IEnumerable<Voter> acceptedBy) =>
        _accepted[key] = new Deletion(ballot, [.. acceptedBy], outbox.Now + options.KeepDeletedTicks);

    /// <summary>Something is proposed after the deletion.</summary>
    public void Overwrite(string key) => _accepted.Remove(key);

    /// <summary>An acceptance that was not waited for.</summary>
    public void TakeLate(Voter from, Accepted accepted)
    {
        if (_accepted.TryGetValue(accepted.Key, out var deletion) && deletion.Ballot == accepted.Ballot)
        {
            deletion.AcceptedBy.Add(from);
        }
    }

    /// <summary>What a register holds is accepted again.</summary>
    public void Renewed(string key, RegisterResult result)
    {
        if (result.Outcome == RegisterOutcome.Done && (result.State.Exists || result.Ballot == Ballot.Zero))
        {
            _unforgotten.Remove(key);
        }
    }

    /// <summary>
    /// Forgets deletions that all voters have accepted, and has others accepted again: one at a time while some voter is missing.
    /// </summary>
    public void Sweep(EraGate gate)
    {
        if (outbox.Now < _sweepAt || _accepted.Count + _unforgotten.Count == 0)
        {
            return;
        }

        _sweepAt = outbox.Now + options.SweepTicks;
        if (!gate.IsOpen)
        {
            gate.Open();
            return;
        }

        foreach (var (key, deletion) in _accepted.Where(deletion => deletion.Value.Until <= outbox.Now).ToList())
        {
            _accepted.Remove(key);
            _areAllThere = gate.IsSettledForAll && gate.Eras.Current!.IsAll(deletion.AcceptedBy);
            if (_areAllThere)
            {
                _unforgotten.Remove(key);
                outbox.Send(gate.Eras.Current!.Voters, new Forget(gate.Eras.Index, key, deletion.Ballot));
            }
            else
            {
                _unforgotten.Add(key);
            }
        }

        foreach (var key in _unforgotten.Where(key => !_accepted.ContainsKey(key)).Take(_areAllThere ? Relocation.MaxAtOnce : 1).ToList())
        {
            renew(key);
        }
    }

    /// <summary>A deletion that is accepted, by whom, and until when it is remembered.</summary>
    private sealed record Deletion(Ballot Ballot, HashSet<Voter> AcceptedBy, long Until);
}
