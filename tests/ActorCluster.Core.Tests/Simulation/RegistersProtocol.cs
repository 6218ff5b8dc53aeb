using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Tests.Simulation;

/// <summary>Registers beside a log that Raft keeps, on the same nodes, disks and network: the log says who the members are.</summary>
internal class RegistersProtocol(RaftOptions options, Coverage coverage) : RaftProtocol(options, coverage)
{
    private readonly Dictionary<Voter, List<PaxosEvent>> disks = [];
    private readonly Dictionary<NodeId, Voter> voters = [];

    public override string Name => "registers";

    public override bool HasRegisters => true;

    /// <summary>As the node does that is asked to remove a voter: not before every register is accepted under the present configuration.</summary>
    public override bool MayRemove
    {
        get
        {
            var now = Era.Of(LogIndex.Zero, Membership.Committed);
            var standings = disks.Where(disk => now.Voters.Contains(disk.Key)).Select(disk => (disk.Key, RecoverAcceptor(disk.Value).Eras)).ToList();
            return standings.All(standing => standing.Eras.Current is null)
                || now.IsQuorum(standings.Where(standing => standing.Eras.IsSettled && standing.Eras.Current!.HasSameVoters(now)).Select(standing => standing.Key).ToHashSet());
        }
    }

    public override IMember Start(
        NodeId self, IReadOnlyList<NodeId> members, IReadOnlyList<object> journal, IReadOnlyList<SnapshotInfo> snapshots, ulong seed)
    {
        var member = (RegistersMember)base.Start(self, members, [.. journal.OfType<JournalEvent>()], snapshots, seed);
        var voter = voters[self] = new Voter(self, Checks.Membership.DiskOf(self).IdOf(self));
        if (Checks.Membership.IsStruck(self) || !disks.ContainsKey(voter)) disks[voter] = [];
        var acceptor = RecoverAcceptor(disks[voter] = Written(disks[voter]));
        if ((seed & 1) == 0)
        {
            // Its journal was written anew, so that the beginning could be deleted.
            var keys = disks[voter].Select(KeyOf).OfType<string>().Distinct().ToList();
            disks[voter] = [.. acceptor.Rewrite(keys)];
            acceptor = RecoverAcceptor(disks[voter]);
        }

        member.Begin(voter, acceptor, seed);
        return member;
    }

    public override void Flushed(NodeId node, IEnumerable<object> events)
    {
        if (voters.TryGetValue(node, out var voter)) disks[voter].AddRange(events.OfType<PaxosEvent>());
        base.Flushed(node, events.OfType<JournalEvent>());
    }

    public override object Encode(NodeId from, object message) =>
        message is RegisterParcel parcel ? new CarriedRegister(parcel.To, voters[from], Write(parcel.Message)) : base.Encode(from, message);

    public override object Decode(NodeId to, object encoded)
    {
        if (encoded is not CarriedRegister carried) return base.Decode(to, encoded);
        var reader = new CompactReader(carried.Bytes);
        var message = PaxosCoding.ReadMessages(ref reader).Single();
        return reader.IsAtEnd ? new HeardRegister(carried.To, carried.From, message) : throw new SimulationFailure($"{message} is read, and bytes are left over");
    }

    public override string Describe(object messageOrEvent) => messageOrEvent is HeardRegister or PaxosEvent ? messageOrEvent.ToString()! : base.Describe(messageOrEvent);

    protected override RaftMember Begin(Role role, RaftChecks checks) => new RegistersMember(role, checks);

    /// <summary>What a start reads of what was written: a place for a bug.</summary>
    protected virtual List<PaxosEvent> Written(List<PaxosEvent> events) => events;

    internal static Acceptor RecoverAcceptor(IEnumerable<PaxosEvent> events)
    {
        var acceptor = new Acceptor();
        foreach (var journalEvent in events) acceptor.Recover(journalEvent);
        return acceptor;
    }

    private static string? KeyOf(PaxosEvent journalEvent) => journalEvent switch
    {
        PaxosEvent.Promised promised => promised.Key,
        PaxosEvent.Stored stored => stored.Key,
        _ => null,
    };

    private static byte[] Write(PaxosMessage message)
    {
        var count = CompactWriter.Counting();
        PaxosCoding.WriteMessages(ref count, [message]);
        var bytes = new byte[count.Length];
        var writer = CompactWriter.Into(bytes);
        PaxosCoding.WriteMessages(ref writer, [message]);
        return bytes;
    }
}

/// <summary>A message of registers on its way; to any member of a name where <paramref name="To"/> has no id.</summary>
internal sealed record RegisterParcel(Voter To, PaxosMessage Message);

internal sealed record CarriedRegister(Voter To, Voter From, byte[] Bytes);

internal sealed record HeardRegister(Voter To, Voter From, PaxosMessage Message);

/// <summary>A member that also has an acceptor and a proposer of registers. They take part once a leader has heard it: before that its data may not be its own.</summary>
internal class RegistersMember(Role role, RaftChecks checks) : RaftMember(role, checks)
{
    /// <summary>Reads up to this number are asked for so that a start can take part.</summary>
    public const long AdmissionReads = -1;

    private static readonly PaxosOptions Options = new(TimeoutTicks: 60, ResendTicks: 4, MaxPauseTicks: 16, KeepDeletedTicks: 1, SweepTicks: 5, MaxHeld: 2);
    private readonly Dictionary<long, long> askedAt = [];
    private Voter self;
    private Proposer proposer = null!;
    private AcceptorTurns turns = null!;
    private long ticks;
    private LogIndex configured;

    /// <summary>Whether a leader has heard this start.</summary>
    public bool IsAdmitted { get; private set; }

    protected Acceptor Acceptor { get; set; } = null!;

    public void Begin(Voter voter, Acceptor recovered, ulong seed)
    {
        (self, Acceptor, proposer) = (voter, recovered, new Proposer(voter.Name, seed, Options, seed));
        proposer.Step(new ProposerInput.DeletionsFound(recovered.Deleted));
        turns = new AcceptorTurns(message => Accept(message), patienceTicks: 2);
    }

    public override Asked Step(Happening happening)
    {
        switch (happening)
        {
            case Happening.Received { Message: HeardRegister heard }:
                return heard.To.Id != 0 && heard.To != self || !IsAdmitted ? Nothing() : Take(heard);
            case Happening.RegisterRequested requested:
                askedAt[requested.Operation.Id] = ticks;
                return Propose(Nothing(), new ProposerInput.Requested(requested.Operation));
            case Happening.PeerLost lost:
                return Answer(Propose(base.Step(happening), new ProposerInput.VoterLost(lost.Peer)), turns.Lose(lost.Peer));
            case Happening.Persisted { Token: null }:
                return Nothing();
            case Happening.Tick:
                return Answer(Tick(base.Step(happening)), turns.Tick(ticks));
            default:
                var asked = base.Step(happening);
                IsAdmitted |= asked.Reads.Any(read => read.ReadId <= AdmissionReads && read.Index is not null);
                return asked;
        }
    }

    /// <summary>What an acceptor answers; a planted bug overrides it.</summary>
    protected virtual AcceptorOutput Accept(AcceptorMessage message) => Acceptor.Step(message);

    /// <summary>What a proposer hears; a planted bug overrides it.</summary>
    protected virtual IEnumerable<(Voter From, ProposerMessage Message)> Hear(Voter from, ProposerMessage message) => [(from, message)];

    private Asked Take(HeardRegister heard)
    {
        if (heard.Message is AcceptorMessage toAcceptor)
        {
            return Answer(Nothing(), turns.Step(heard.From, toAcceptor));
        }

        var asked = Nothing();
        foreach (var (from, message) in Hear(heard.From, (ProposerMessage)heard.Message)) asked = Propose(asked, new ProposerInput.Received(from, message));
        return asked;
    }

    private static Asked Answer(Asked asked, IReadOnlyList<AcceptorAnswer> answers) => answers.Count == 0 ? asked : asked with
    {
        Persist = [.. asked.Persist, .. answers.SelectMany(answer => answer.Output.Persist)],
        SendAfterPersist =
        [
            .. asked.SendAfterPersist,
            .. answers.SelectMany(answer => answer.Output.SendAfterPersist.Select(reply => new Parcel(answer.To.Name, new RegisterParcel(answer.To with { Id = 0 }, reply)))),
        ],
        IsOfLog = asked.IsOfLog && asked.Persist.Count > 0,
    };

    private Asked Tick(Asked asked)
    {
        ticks++;
        if (askedAt.Count > 0 && ticks - askedAt.Values.Min() > 3 * Options.TimeoutTicks)
        {
            throw new SimulationFailure($"registers: an operation at {self.Name} has no result long after its time limit");
        }

        if (!IsAdmitted) return proposer.TicksUntilDue is null ? asked : Propose(asked, new ProposerInput.Tick(ticks));
        foreach (var era in Era.CommittedAfter(Role.Log, Role.Committed, configured))
        {
            configured = era.Index;
            asked = Propose(asked, new ProposerInput.Configured(era));
        }

        if (Role is Leader && !proposer.IsMoved) asked = Propose(asked, ProposerInput.MoveRequested.Instance);
        return proposer.TicksUntilDue is null ? asked : Propose(asked, new ProposerInput.Tick(ticks));
    }

    private Asked Propose(Asked asked, ProposerInput input)
    {
        proposer.Hear(Math.Max(Acceptor.HighestRound, turns.HighestRound));
        if (input is not ProposerInput.Tick) asked = Propose(asked, new ProposerInput.Tick(ticks));
        var (send, results) = proposer.Step(input);
        foreach (var result in results) askedAt.Remove(result.Id);
        if (send.Count + results.Count == 0) return asked;
        return asked with
        {
            Send = [.. asked.Send, .. send.Select(sent => new Parcel(sent.To.Name, new RegisterParcel(sent.To, sent.Message)))],
            Registers = [.. asked.Registers, .. results],
        };
    }

    private Asked Nothing() => new([], null!, [], [], Role.Committed, [], Role.KnownLeader) { IsOfLog = false };
}
