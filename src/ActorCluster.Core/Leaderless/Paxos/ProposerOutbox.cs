namespace ActorCluster.Core.Paxos;

/// <summary>What a proposer sends in one step, and which voters have left a message unanswered.</summary>
internal sealed class ProposerOutbox(PaxosOptions options)
{
    private readonly List<PaxosEnvelope> _send = [];

    /// <summary>When each voter was asked something, if it has said nothing since.</summary>
    private readonly Dictionary<Voter, long> _unanswered = [];

    /// <summary>The nodes to which a connection broke, if they have said nothing since.</summary>
    private readonly HashSet<NodeId> _lost = [];

    /// <summary>The tick that it is.</summary>
    public long Now { get; private set; }

    public void Tick(long now) => Now = Math.Max(Now, now);

    public void Send(IEnumerable<Voter> voters, AcceptorMessage message)
    {
        foreach (var voter in voters)
        {
            _send.Add(new PaxosEnvelope(voter, message));
            if (message is not Forget)
            {
                _unanswered.TryAdd(voter, Now);
            }
        }
    }

    /// <summary>A voter has said something.</summary>
    public void Heard(Voter from)
    {
        _unanswered.Remove(from);
        _lost.Remove(from.Name);
    }

    /// <summary>The connection to a node broke.</summary>
    public void Lose(NodeId name) => _lost.Add(name);

    /// <summary>Whether nothing should wait for a voter: it is lost, or has left a message unanswered for too long.</summary>
    public bool IsSilent(Voter voter) =>
        _lost.Contains(voter.Name) || (_unanswered.TryGetValue(voter, out var since) && Now - since >= options.ResendTicks);

    /// <summary>Takes the messages of this step.</summary>
    public IReadOnlyList<PaxosEnvelope> Take()
    {
        if (_send.Count == 0)
        {
            return [];
        }

        PaxosEnvelope[] taken = [.. _send];
        _send.Clear();
        return taken;
    }
}
