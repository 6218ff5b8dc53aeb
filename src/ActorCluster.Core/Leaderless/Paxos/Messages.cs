using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Paxos;

/// <summary>What proposers and acceptors say to each other.</summary>
/// <param name="Era">The index of the configuration that the sender counts by. An acceptor in another era takes no proposal.</param>
internal abstract record PaxosMessage(LogIndex Era);

/// <summary>To an acceptor.</summary>
internal abstract record AcceptorMessage(LogIndex Era) : PaxosMessage(Era);

/// <summary>To a proposer.</summary>
internal abstract record ProposerMessage(LogIndex Era) : PaxosMessage(Era);

/// <summary>Phase 1a: promise to take nothing below the ballot for this register, and say what was accepted.</summary>
internal sealed record Prepare(LogIndex Era, string Key, Ballot Ballot) : AcceptorMessage(Era);

/// <summary>Phase 1b.</summary>
/// <param name="Era">As there.</param>
/// <param name="Key">The register.</param>
/// <param name="Ballot">What is promised.</param>
/// <param name="Last">What was accepted last; null for nothing.</param>
/// <param name="Floor">What is left of the registers that the acceptor has forgotten.</param>
/// <param name="IsSettled">Earlier eras count no more.</param>
internal sealed record Promise(LogIndex Era, string Key, Ballot Ballot, AcceptedState? Last, Floor Floor, bool IsSettled)
    : ProposerMessage(Era);

/// <summary>Phase 2a.</summary>
/// <param name="Era">As there.</param>
/// <param name="Key">The register.</param>
/// <param name="Ballot">The proposal.</param>
/// <param name="State">What the register is to hold.</param>
/// <param name="Next">
/// Once that is accepted promise this one too, so that the sender's next proposal needs no phase 1; zero for none.
/// </param>
internal sealed record Accept(LogIndex Era, string Key, Ballot Ballot, RegisterState State, Ballot Next) : AcceptorMessage(Era);

/// <summary>Phase 2b.</summary>
internal sealed record Accepted(LogIndex Era, string Key, Ballot Ballot) : ProposerMessage(Era);

/// <summary>A higher ballot than this one is promised.</summary>
internal sealed record Refused(LogIndex Era, string Key, Ballot Ballot, Ballot Promised) : ProposerMessage(Era);

/// <summary>Say what was accepted, and promise nothing.</summary>
internal sealed record ReadState(LogIndex Era, string Key, long ReadId) : AcceptorMessage(Era);

/// <summary>The answer.</summary>
internal sealed record StateRead(LogIndex Era, string Key, long ReadId, AcceptedState? Last) : ProposerMessage(Era);

/// <summary>
/// Nothing more comes with this ballot. If the acceptor has accepted a deletion with it, all voters have: forget the register, unless
/// something newer was accepted. Otherwise nothing was proposed with it, and no other proposer needs to wait.
/// </summary>
internal sealed record Forget(LogIndex Era, string Key, Ballot Ballot) : AcceptorMessage(Era);

/// <summary>Enter the last of these eras, if it is later than your own. Without any it only asks.</summary>
internal sealed record Enter(Eras Eras) : AcceptorMessage(Eras.Index)
{
    /// <summary>At least that of the voter which has said that earlier eras count no more.</summary>
    internal Floor Floor { get; init; } = Floor.None;
}

/// <summary>The eras that an acceptor knows; it is in the last. Also the answer to a message of another era.</summary>
internal sealed record Entered(Eras Eras) : ProposerMessage(Eras.Index)
{
    /// <summary>The acceptor's own.</summary>
    internal Floor Floor { get; init; } = Floor.None;
}

/// <summary>Name the registers that you know, in the order of their names, after this one.</summary>
internal sealed record ListKeys(LogIndex Era, string After) : AcceptorMessage(Era);

/// <summary>Some of them.</summary>
/// <param name="Era">As there.</param>
/// <param name="After">What was asked for.</param>
/// <param name="Keys">The next ones.</param>
/// <param name="IsLast">There are no more.</param>
/// <param name="Floor">What is left of those that were forgotten.</param>
internal sealed record KeysListed(LogIndex Era, string After, IReadOnlyList<string> Keys, bool IsLast, Floor Floor) : ProposerMessage(Era);

/// <summary>Every register is accepted in this era: earlier ones count no more.</summary>
internal sealed record Settle(LogIndex Era, Floor Floor) : AcceptorMessage(Era);

/// <summary>A message on its way to a voter's acceptor, and to no other member that has come to bear its name.</summary>
internal readonly record struct PaxosEnvelope(Voter To, AcceptorMessage Message);

/// <summary>One event of an acceptor's journal.</summary>
internal abstract record PaxosEvent
{
    private PaxosEvent()
    {
    }

    /// <summary>No ballot below this one is taken for the register.</summary>
    public sealed record Promised(string Key, Ballot Ballot) : PaxosEvent;

    /// <summary>All that is known of a register: the lowest ballot that it still takes, and what was accepted last.</summary>
    public sealed record Stored(string Key, Ballot Lowest, AcceptedState Last) : PaxosEvent;

    /// <summary>A register is forgotten, of which this is left.</summary>
    public sealed record Forgotten(string Key, Floor Floor) : PaxosEvent;

    /// <summary>What does not belong to one register.</summary>
    public sealed record Standing(Eras Eras, Floor Floor) : PaxosEvent;
}
