namespace ActorCluster.Core.Paxos;

/// <summary>What a register holds.</summary>
/// <param name="Version">Each write makes a higher one; none comes twice, also after a deletion.</param>
/// <param name="Data">Null after a deletion.</param>
/// <param name="Writers">
/// The last write of each proposer, the latest last. A proposer that does not know whether its proposal was accepted by enough finds it
/// here, also after others have written.
/// </param>
/// <param name="Forgotten">
/// When the register began, deletions up to this ballot had been forgotten: of earlier writes nothing is known. Zero for none.
/// </param>
internal sealed record RegisterState(long Version, ReadOnlyMemory<byte>? Data, IReadOnlyList<Ballot> Writers, Ballot Forgotten)
{
    /// <summary>So many writers are remembered.</summary>
    public const int MaxWriters = 16;

    /// <summary>Of a register that nobody has written.</summary>
    public static readonly RegisterState Absent = new(0, null, [], Ballot.Zero);

    public bool Exists => Data is not null;

    /// <summary>The state after a write.</summary>
    /// <param name="data">Null for a deletion.</param>
    /// <param name="version">Above every version that this register has had.</param>
    /// <param name="ballot">The proposal.</param>
    public RegisterState Write(ReadOnlyMemory<byte>? data, long version, Ballot ballot) =>
        new(version, data, [.. Writers.Where(writer => writer.Proposer != ballot.Proposer).TakeLast(MaxWriters - 1), ballot], Forgotten);

    /// <summary>Whether a proposal may have written although it is not among the writers.</summary>
    public bool MayHideWriteOf(Ballot ballot) => Forgotten >= ballot || (Writers.Count == MaxWriters && Writers[0] > ballot);
}

/// <summary>What an acceptor has accepted last for a register.</summary>
internal sealed record AcceptedState(Ballot Ballot, RegisterState State);

/// <summary>
/// What is left of all registers that an acceptor has forgotten: it takes no ballot up to this one for a register that it does not know,
/// and no forgotten register had a higher version. So a late message cannot bring a deleted register back.
/// </summary>
internal sealed record Floor(Ballot Ballot, long Version)
{
    public static readonly Floor None = new(Ballot.Zero, 0);

    public Floor Raise(Ballot ballot, long version) =>
        ballot <= Ballot && version <= Version ? this : new Floor(ballot > Ballot ? ballot : Ballot, Math.Max(version, Version));
}

/// <summary>What a client asks of a register.</summary>
/// <param name="Id">Names it in its result.</param>
/// <param name="Key">The register.</param>
/// <param name="Kind">What for.</param>
/// <param name="Data">What to write.</param>
/// <param name="Expected">It is written only if the register has this version, 0: if it does not exist; null: in any case.</param>
internal sealed record RegisterOperation(
    long Id, string Key, RegisterOperationKind Kind, ReadOnlyMemory<byte> Data = default, long? Expected = null);

/// <summary>What a register is asked for.</summary>
internal enum RegisterOperationKind
{
    Get,
    Set,
    Delete,

    /// <summary>The proposer's own: has what the register holds accepted again, by all if it is a deletion.</summary>
    Renew,
}

/// <summary>How an operation ended.</summary>
internal enum RegisterOutcome
{
    /// <summary>It found what it expected, and has written where it was to write.</summary>
    Done,

    /// <summary>The register has another version than was expected, or there was nothing to delete: nothing was written.</summary>
    NotExpected,

    /// <summary>No majority has answered in time: nothing was written, and never will be.</summary>
    Unavailable,

    /// <summary>It may have been written, or may still be.</summary>
    Unknown,
}

/// <summary>The result of an operation.</summary>
/// <param name="Id">The operation's.</param>
/// <param name="Outcome">How it ended.</param>
/// <param name="Found">What the register held before it.</param>
/// <param name="State">What the register holds after it.</param>
/// <param name="Ballot">The proposal that this rests on; zero where nobody has ever written it.</param>
/// <param name="Accepted">So many voters have accepted that or, of a register that does not exist, have said so…</param>
/// <param name="Voters">…of so many.</param>
internal sealed record RegisterResult(
    long Id, RegisterOutcome Outcome, RegisterState Found, RegisterState State, Ballot Ballot, int Accepted, int Voters)
{
    /// <summary>One that no majority has answered.</summary>
    public static RegisterResult Without(long id, RegisterOutcome outcome) =>
        new(id, outcome, RegisterState.Absent, RegisterState.Absent, Ballot.Zero, 0, 0);
}
