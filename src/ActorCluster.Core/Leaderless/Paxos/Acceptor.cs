using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Paxos;

/// <summary>What an acceptor asks for.</summary>
/// <param name="Persist">To be written as one; empty for nothing.</param>
/// <param name="SendAfterPersist">
/// To the sender, once this and everything before it is on disk: all of it promises or shows what must be there.
/// </param>
internal readonly record struct AcceptorOutput(IReadOnlyList<PaxosEvent> Persist, IReadOnlyList<ProposerMessage> SendAfterPersist);

/// <summary>
/// The acceptor's side of CASPaxos (Rystsov 2018, "CASPaxos: Replicated State Machines without logs"): for each register a promise and what
/// was accepted last, no log. What must hold, by number:
/// <list type="number">
/// <item>A promise never goes back.</item>
/// <item>Nothing is accepted below the promise.</item>
/// <item>A ballot has one state for a register.</item>
/// <item>An acceptor never goes back to an earlier era.</item>
/// </list>
/// </summary>
internal sealed class Acceptor
{
    /// <summary>So many names are listed in one message.</summary>
    public const int MaxListed = 256;

    private readonly Dictionary<string, Register> _registers = [];
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private readonly List<PaxosEvent> _persist = [];
    private readonly List<ProposerMessage> _send = [];

    /// <summary>The eras that it knows; it is in the last.</summary>
    public Eras Eras { get; private set; } = Eras.None;

    /// <summary>What is left of the registers that it has forgotten.</summary>
    public Floor Floor { get; private set; } = Floor.None;

    /// <summary>The highest round that it has promised or accepted for any register.</summary>
    public long HighestRound { get; private set; }

    /// <summary>How many registers it knows, deleted ones too.</summary>
    public int Count => _registers.Count;

    /// <summary>How many of them have a value.</summary>
    public int ValueCount { get; private set; }

    /// <summary>The registers whose deletion is not forgotten yet.</summary>
    public IReadOnlyList<string> Deleted => [.. _names.Where(name => _registers[name].Last is { State.Exists: false })];

    /// <summary>The last accepted state of each register, by name.</summary>
    internal IEnumerable<(string Key, RegisterState State)> States =>
        _names.Where(name => _registers[name].Last is not null).Select(name => (name, _registers[name].Last!.State));

    /// <summary>Takes an event of the journal, on recovery.</summary>
    public void Recover(PaxosEvent journalEvent)
    {
        switch (journalEvent)
        {
            case PaxosEvent.Promised promised:
                Of(promised.Key).Promised = promised.Ballot;
                Hear(promised.Ballot);
                break;
            case PaxosEvent.Stored stored:
                Of(stored.Key).Promised = stored.Lowest;
                SetLast(Of(stored.Key), stored.Last);
                Hear(stored.Lowest);
                break;
            case PaxosEvent.Forgotten forgotten:
                Remove(forgotten.Key);
                Floor = Floor.Raise(forgotten.Floor.Ballot, forgotten.Floor.Version);
                Hear(Floor.Ballot);
                break;
            case PaxosEvent.Standing standing:
                Eras = standing.Eras;
                Floor = Floor.Raise(standing.Floor.Ballot, standing.Floor.Version);
                Hear(Floor.Ballot);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(journalEvent), journalEvent, "an event that no version of the journal knows");
        }
    }

    /// <summary>Takes a message.</summary>
    /// <exception cref="InvariantViolation">A rule of safety does not hold.</exception>
    public AcceptorOutput Step(AcceptorMessage message)
    {
        _persist.Clear();
        _send.Clear();
        if (message is Enter enter)
        {
            Enter(enter);
        }
        else if (message.Era != Eras.Index || Eras.Current is null)
        {
            _send.Add(new Entered(Eras) { Floor = Floor });
        }
        else
        {
            Take(message);
        }

        return new AcceptorOutput(_persist.Count == 0 ? [] : [.. _persist], _send.Count == 0 ? [] : [.. _send]);
    }

    /// <summary>
    /// Events that say all that is known of some registers, so that earlier ones can be deleted. A register that was only promised
    /// something is forgotten instead.
    /// </summary>
    public IReadOnlyList<PaxosEvent> Rewrite(IEnumerable<string> keys)
    {
        var events = new List<PaxosEvent>();
        foreach (var key in keys)
        {
            if (!_registers.TryGetValue(key, out var register))
            {
                continue;
            }

            if (register.Last is { } last)
            {
                events.Add(new PaxosEvent.Stored(key, register.Promised, last));
                continue;
            }

            Remove(key);
            Floor = Floor.Raise(register.Promised, 0);
        }

        events.Insert(0, new PaxosEvent.Standing(Eras, Floor));
        return events;
    }

    private void Enter(Enter enter)
    {
        var before = Eras;
        Eras = Eras.Merge(enter.Eras);
        if (Eras.Index < before.Index)
        {
            throw Broken(4, $"the acceptor would go back from era {before.Index} to {Eras.Index}");
        }

        if (Eras.Settled > before.Settled)
        {
            // The voters of earlier eras are not asked any more, so their floor must be known here.
            Floor = Floor.Raise(enter.Floor.Ballot, enter.Floor.Version);
            Hear(Floor.Ballot);
        }

        if (!Eras.IsSame(before))
        {
            _persist.Add(new PaxosEvent.Standing(Eras, Floor));
        }

        _send.Add(new Entered(Eras) { Floor = Floor });
    }

    private void Take(AcceptorMessage message)
    {
        switch (message)
        {
            case Prepare prepare:
                Promise(prepare);
                break;
            case Accept accept:
                Accept(accept);
                break;
            case ReadState read:
                _send.Add(new StateRead(Eras.Index, read.Key, read.ReadId, _registers.GetValueOrDefault(read.Key)?.Last));
                break;
            case Forget forget:
                Forget(forget);
                break;
            case ListKeys list:
                var keys = NamesAfter(list.After).Where(name => _registers[name].Last is not null).Take(MaxListed + 1).ToList();
                _send.Add(new KeysListed(Eras.Index, list.After, [.. keys.Take(MaxListed)], keys.Count <= MaxListed, Floor));
                break;
            case Settle settle:
                Settle(settle);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no acceptor knows");
        }
    }

    private IEnumerable<string> NamesAfter(string after) =>
        string.CompareOrdinal(_names.Max, after) > 0 ? _names.GetViewBetween(after, _names.Max).Where(name => name != after) : [];

    private void Remove(string key)
    {
        if (_registers.Remove(key, out var register))
        {
            SetLast(register, null);
        }

        _names.Remove(key);
    }

    private void SetLast(Register register, AcceptedState? last)
    {
        ValueCount += (last is { State.Exists: true } ? 1 : 0) - (register.Last is { State.Exists: true } ? 1 : 0);
        register.Last = last;
    }

    private void Promise(Prepare prepare)
    {
        var register = _registers.GetValueOrDefault(prepare.Key);
        var promised = register?.Promised ?? Floor.Ballot;
        if (prepare.Ballot < promised || (register is null && prepare.Ballot == promised))
        {
            _send.Add(new Refused(Eras.Index, prepare.Key, prepare.Ballot, promised));
            return;
        }

        if (prepare.Ballot > promised)
        {
            Of(prepare.Key).Promised = prepare.Ballot;
            Hear(prepare.Ballot);
            _persist.Add(new PaxosEvent.Promised(prepare.Key, prepare.Ballot));
        }

        _send.Add(new Promise(Eras.Index, prepare.Key, prepare.Ballot, register?.Last, Floor, Eras.IsSettled));
    }

    private void Accept(Accept accept)
    {
        var register = _registers.GetValueOrDefault(accept.Key);
        if (register?.Last is { } last && last.Ballot == accept.Ballot)
        {
            // Said again: the first answer was lost, or is late.
            if (last.State.Version != accept.State.Version)
            {
                throw Broken(3, $"{accept.Ballot} has two states for {accept.Key}");
            }

            _send.Add(new Accepted(Eras.Index, accept.Key, accept.Ballot));
            return;
        }

        var promised = register?.Promised ?? Floor.Ballot;
        if (accept.Ballot < promised || (register is null && accept.Ballot == promised))
        {
            _send.Add(new Refused(Eras.Index, accept.Key, accept.Ballot, promised));
            return;
        }

        register = Of(accept.Key);
        if (register.Last is { } before && before.Ballot > accept.Ballot)
        {
            throw Broken(2, $"{accept.Ballot} is accepted for {accept.Key} after {before.Ballot}");
        }

        var accepted = new AcceptedState(accept.Ballot, accept.State);
        SetLast(register, accepted);
        register.Promised = accept.Next > accept.Ballot ? accept.Next : accept.Ballot;
        Hear(register.Promised);
        _persist.Add(new PaxosEvent.Stored(accept.Key, register.Promised, accepted));
        _send.Add(new Accepted(Eras.Index, accept.Key, accept.Ballot));
    }

    /// <summary>
    /// All voters have accepted the deletion, so that no majority knows anything older. What proposers began before it is refused by the
    /// floor.
    /// </summary>
    private void Forget(Forget forget)
    {
        if (_registers.GetValueOrDefault(forget.Key) is not { Last: { State.Exists: false } last } register || last.Ballot != forget.Ballot)
        {
            return;
        }

        Remove(forget.Key);
        Floor = Floor.Raise(register.Promised, last.State.Version);
        _persist.Add(new PaxosEvent.Forgotten(forget.Key, Floor));
    }

    private void Settle(Settle settle)
    {
        var before = (Eras, Floor);
        Eras = Eras.SettledAt(Eras.Index);
        Floor = Floor.Raise(settle.Floor.Ballot, settle.Floor.Version);
        Hear(Floor.Ballot);
        if (!Eras.IsSame(before.Eras) || Floor != before.Floor)
        {
            _persist.Add(new PaxosEvent.Standing(Eras, Floor));
        }

        _send.Add(new Entered(Eras) { Floor = Floor });
    }

    private Register Of(string key)
    {
        if (!_registers.TryGetValue(key, out var register))
        {
            _registers.Add(key, register = new Register());
            _names.Add(key);
        }

        return register;
    }

    private void Hear(Ballot ballot) => HighestRound = Math.Max(HighestRound, ballot.Round);

    private InvariantViolation Broken(int rule, string what) =>
        new(rule, what, $"acceptor of registers, {_registers.Count} registers, eras {Eras}, floor {Floor.Ballot}");

    private sealed class Register
    {
        public Ballot Promised { get; set; } = Ballot.Zero;

        public AcceptedState? Last { get; set; }
    }
}
