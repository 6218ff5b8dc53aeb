namespace ActorCluster.Core.Paxos;

/// <summary>Everything that can happen to a proposer.</summary>
internal abstract record ProposerInput
{
    private ProposerInput()
    {
    }

    /// <summary>So many ticks have passed since the proposer began.</summary>
    public sealed record Tick(long Now) : ProposerInput;

    /// <summary>An acceptor has said something.</summary>
    public sealed record Received(Voter From, ProposerMessage Message) : ProposerInput;

    /// <summary>A client asks for something.</summary>
    public sealed record Requested(RegisterOperation Operation) : ProposerInput;

    /// <summary>
    /// A configuration is committed in this node's log, and not joint. All are told, one after the other: those between the first and the
    /// last may be needed to know who has the registers.
    /// </summary>
    public sealed record Configured(Era Era) : ProposerInput;

    /// <summary>
    /// The connection to a node broke. Nothing waits for its acceptor until it says something; it need not be dead, and no decision rests
    /// on this.
    /// </summary>
    public sealed record VoterLost(NodeId Name) : ProposerInput;

    /// <summary>This node's acceptor has found deletions in its journal that are not forgotten yet.</summary>
    public sealed record DeletionsFound(IReadOnlyList<string> Keys) : ProposerInput;

    /// <summary>This proposer is to have every register accepted in the last era, if there are any.</summary>
    public sealed record MoveRequested : ProposerInput
    {
        public static readonly MoveRequested Instance = new();
    }
}

/// <summary>What a proposer asks for.</summary>
internal readonly record struct ProposerOutput(IReadOnlyList<PaxosEnvelope> Send, IReadOnlyList<RegisterResult> Results);

/// <summary>The measures, in ticks.</summary>
/// <param name="TimeoutTicks">An operation without a result after so long is told so.</param>
/// <param name="ResendTicks">A message without an answer is first sent again after so long; later pauses are longer.</param>
/// <param name="MaxPauseTicks">
/// The longest pause of a proposal that others got ahead of several times; the first is a few ticks at most, and it doubles.
/// </param>
/// <param name="KeepDeletedTicks">
/// A deletion is remembered for so long at least. A write that is under way meanwhile cannot always tell afterwards whether it came before.
/// </param>
/// <param name="SweepTicks">Whether deletions can be forgotten is looked at so often.</param>
/// <param name="MaxHeld">For so many registers at most the next proposal's phase 1 is kept.</param>
internal sealed record PaxosOptions(
    int TimeoutTicks, int ResendTicks, int MaxPauseTicks, int KeepDeletedTicks, int SweepTicks, int MaxHeld);
