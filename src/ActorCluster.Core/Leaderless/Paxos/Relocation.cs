namespace ActorCluster.Core.Paxos;

/// <summary>
/// Has every register accepted in the last era, so that none depends on voters of an earlier one. Each voter lists what it knows; what
/// is listed is accepted again.
/// </summary>
/// <param name="outbox">Takes the messages.</param>
/// <param name="renew">Has what a register holds accepted again.</param>
internal sealed class Relocation(ProposerOutbox outbox, Action<string> renew)
{
    /// <summary>So many registers are accepted again at a time.</summary>
    public const int MaxAtOnce = 64;

    private Progress? _progress;

    /// <summary>Whether this proposer has been told to do it, and it is not done.</summary>
    public bool IsWanted { get; private set; }

    /// <summary>Whether no register depends on voters of an earlier configuration, as far as it is known.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Whether the voters were asked what they know.</summary>
    public bool IsUnderWay => _progress is not null;

    public void Request() => IsWanted = true;

    /// <summary>There is a configuration in which not every register is accepted yet.</summary>
    public void Reopen() => IsDone = false;

    /// <summary>Every register is accepted in the last era, or there is none.</summary>
    public void End() => (IsDone, IsWanted, _progress) = (true, false, null);

    /// <summary>The voters are others now: it has to begin again.</summary>
    public void Abandon() => _progress = null;

    /// <summary>Does what can be done now.</summary>
    public void Advance(EraGate gate)
    {
        if (!IsWanted || !gate.IsOpen)
        {
            return;
        }

        if (gate.IsSettledForAll)
        {
            End();
            return;
        }

        if (_progress is null)
        {
            _progress = new Progress();
            gate.WaitForAnswers();
            outbox.Send(gate.Eras.Voters, new ListKeys(gate.Eras.Index, ""));
        }

        while (_progress.Waiting.Count > 0 && _progress.UnderWay.Count < MaxAtOnce)
        {
            var key = _progress.Waiting.Dequeue();
            _progress.UnderWay.Add(key);
            renew(key);
        }

        // Each voter answers this, and each answer leads here: said again at once it would never end while a majority is missing.
        if (_progress.Waiting.Count + _progress.UnderWay.Count == 0 && gate.Eras.IsCovered(_progress.Listed) && !_progress.IsSettling)
        {
            _progress.IsSettling = true;
            outbox.Send(gate.Eras.Current!.Voters, new Settle(gate.Eras.Index, _progress.Floor));
        }
    }

    /// <summary>Asks those again that have not listed all.</summary>
    public void Repeat(EraGate gate)
    {
        foreach (var voter in gate.Eras.Voters.Except(_progress!.Listed))
        {
            outbox.Send([voter], new ListKeys(gate.Eras.Index, _progress.After.GetValueOrDefault(voter, "")));
        }

        _progress.IsSettling = false;
        Advance(gate);
    }

    /// <summary>A voter has listed registers.</summary>
    public void Take(EraGate gate, Voter from, KeysListed listed)
    {
        if (_progress is not { } progress || progress.After.GetValueOrDefault(from, "") != listed.After || progress.Listed.Contains(from))
        {
            return;
        }

        progress.Floor = progress.Floor.Raise(listed.Floor.Ballot, listed.Floor.Version);
        foreach (var key in listed.Keys)
        {
            if (progress.Known.Add(key))
            {
                progress.Waiting.Enqueue(key);
            }
        }

        if (listed.IsLast)
        {
            progress.Listed.Add(from);
        }
        else
        {
            progress.After[from] = listed.Keys[^1];
            outbox.Send([from], new ListKeys(gate.Eras.Index, listed.Keys[^1]));
        }

        Advance(gate);
    }

    /// <summary>What a register holds is accepted again, or could not be.</summary>
    public void Renewed(string key, RegisterResult result)
    {
        if (_progress is { } progress && progress.UnderWay.Remove(key) && result.Outcome != RegisterOutcome.Done)
        {
            progress.Waiting.Enqueue(key);
        }
    }

    /// <summary>Which registers were accepted again in the last era.</summary>
    private sealed class Progress
    {
        /// <summary>The last name that each voter has listed.</summary>
        public Dictionary<Voter, string> After { get; } = [];

        /// <summary>The voters that have listed all.</summary>
        public HashSet<Voter> Listed { get; } = [];

        public HashSet<string> Known { get; } = new(StringComparer.Ordinal);

        public Queue<string> Waiting { get; } = new();

        public HashSet<string> UnderWay { get; } = new(StringComparer.Ordinal);

        public Floor Floor { get; set; } = Floor.None;

        /// <summary>Whether the voters have just been told that all is done.</summary>
        public bool IsSettling { get; set; }
    }
}
