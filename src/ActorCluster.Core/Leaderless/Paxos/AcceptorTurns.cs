namespace ActorCluster.Core.Paxos;

/// <summary>What an acceptor asks for in answer to one message.</summary>
/// <param name="To">The proposer that the replies go to.</param>
/// <param name="Output">What to write and to send.</param>
internal readonly record struct AcceptorAnswer(Voter To, AcceptorOutput Output);

/// <summary>
/// Lets proposers that contend for a register take turns. Without it, each one's phase 1 would undo the phase 1 of another. Once the
/// acceptor has promised a ballot, later ones wait until that one's proposal has come, for a few ticks at most; then the lowest is next,
/// so that every acceptor chooses the same. This only delays messages: safety does not depend on it.
/// </summary>
/// <param name="acceptor">Takes the messages.</param>
/// <param name="patienceTicks">So long a promised ballot keeps others waiting.</param>
internal sealed class AcceptorTurns(Func<AcceptorMessage, AcceptorOutput> acceptor, int patienceTicks)
{
    private readonly Dictionary<string, Reservation> _reservations = new(StringComparer.Ordinal);

    /// <summary>In the order in which the turns began. Some have ended since.</summary>
    private readonly Queue<(string Key, Ballot Ballot, long Until)> _begun = new();
    private readonly List<AcceptorAnswer> _answers = [];
    private long _now;
    private int _waiting;

    /// <summary>The highest round of any phase 1 that it has heard of, also of those that wait.</summary>
    public long HighestRound { get; private set; }

    /// <summary>Whether some proposer waits for its turn: it is to be told the time.</summary>
    public bool IsWaiting => _waiting > 0;

    /// <summary>So many ticks have passed since it began.</summary>
    public IReadOnlyList<AcceptorAnswer> Tick(long now)
    {
        _answers.Clear();
        _now = Math.Max(_now, now);
        while (_begun.TryPeek(out var oldest) && oldest.Until <= _now)
        {
            _begun.Dequeue();
            End(oldest.Key, reserved => reserved.Ballot == oldest.Ballot);
        }

        return Taken();
    }

    /// <summary>Takes a message of a proposer.</summary>
    public IReadOnlyList<AcceptorAnswer> Step(Voter from, AcceptorMessage message)
    {
        _answers.Clear();
        switch (message)
        {
            case Prepare prepare:
                Take(from, prepare);
                break;
            case Accept accept:
                Do(from, accept);
                End(accept.Key, reserved => reserved.Ballot <= accept.Ballot);
                break;
            case Forget forget:
                Do(from, forget);
                End(forget.Key, reserved => reserved.Ballot == forget.Ballot);
                break;
            default:
                Do(from, message);
                break;
        }

        return Taken();
    }

    /// <summary>The connection to a node broke: nobody waits for its proposals.</summary>
    public IReadOnlyList<AcceptorAnswer> Lose(NodeId proposer)
    {
        _answers.Clear();
        foreach (var key in _reservations.Where(each => each.Value.Ballot.Proposer == proposer).Select(each => each.Key).ToList())
        {
            End(key, _ => true);
        }

        return Taken();
    }

    private void Take(Voter from, Prepare prepare)
    {
        HighestRound = Math.Max(HighestRound, prepare.Ballot.Round);
        if (!_reservations.TryGetValue(prepare.Key, out var reserved))
        {
            _reservations[prepare.Key] = reserved = new Reservation();
        }

        // A proposer that begins anew gives up what it began before.
        _waiting -= reserved.Waiting.RemoveAll(waiting => waiting.From == from);
        if (prepare.Ballot <= reserved.Ballot)
        {
            Do(from, prepare);
            return;
        }

        reserved.Waiting.Add((from, prepare));
        _waiting++;
        End(prepare.Key, current => current.Ballot.Proposer == prepare.Ballot.Proposer || current.Ballot == Ballot.Zero);
    }

    /// <summary>Ends a register's turn, if it is this one. The next begins with the lowest ballot that can still be promised.</summary>
    private void End(string key, Func<Reservation, bool> isOver)
    {
        if (!_reservations.TryGetValue(key, out var reserved) || !isOver(reserved))
        {
            return;
        }

        while (reserved.Waiting.Count > 0)
        {
            var next = reserved.Waiting.MinBy(waiting => waiting.Prepare.Ballot);
            reserved.Waiting.Remove(next);
            _waiting--;
            if (Do(next.From, next.Prepare).SendAfterPersist is [Promise])
            {
                reserved.Ballot = next.Prepare.Ballot;
                _begun.Enqueue((key, reserved.Ballot, _now + patienceTicks));
                return;
            }
        }

        _reservations.Remove(key);
    }

    private AcceptorOutput Do(Voter from, AcceptorMessage message)
    {
        var output = acceptor(message);
        _answers.Add(new AcceptorAnswer(from, output));
        return output;
    }

    private IReadOnlyList<AcceptorAnswer> Taken() => _answers.Count == 0 ? [] : [.. _answers];

    /// <summary>The proposal that a register waits for, and the proposers that wait for their turn after it.</summary>
    private sealed class Reservation
    {
        public Ballot Ballot { get; set; } = Ballot.Zero;

        public List<(Voter From, Prepare Prepare)> Waiting { get; } = [];
    }
}
