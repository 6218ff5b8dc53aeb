namespace ActorCluster.Core.Paxos;

/// <summary>How far a proposal is.</summary>
internal enum ProposalPhase
{
    /// <summary>Nothing is under way.</summary>
    Idle,

    /// <summary>Voters are asked for what they have accepted.</summary>
    Reading,

    /// <summary>Phase 1.</summary>
    Preparing,

    /// <summary>Phase 2.</summary>
    Accepting,

    /// <summary>Others got ahead; the next attempt waits.</summary>
    Pausing,
}

/// <summary>An operation that has no result yet.</summary>
internal readonly record struct PendingOperation(RegisterOperation Operation, long Since);

/// <summary>
/// What a proposer does about one register. Operations that come while a proposal is under way are the next one together.
/// </summary>
internal sealed class Proposal(string key)
{
    public string Key => key;

    public List<PendingOperation> Waiting { get; } = [];

    /// <summary>The operations that the present proposal is for.</summary>
    public List<PendingOperation> Batch { get; } = [];

    public ProposalPhase Phase { get; set; }

    public Ballot Ballot { get; set; } = Ballot.Zero;

    /// <summary>Names the present question where there is no ballot.</summary>
    public long ReadId { get; set; }

    /// <summary>What each voter has accepted, as it says in phase 1 or when it is asked.</summary>
    public Dictionary<Voter, AcceptedState?> Last { get; } = [];

    /// <summary>What is left of the registers that the voters have forgotten.</summary>
    public Floor Floor { get; set; } = Floor.None;

    /// <summary>The voters that have answered as they should.</summary>
    public HashSet<Voter> Answered { get; } = [];

    /// <summary>The voters that have promised a higher ballot.</summary>
    public HashSet<Voter> Refused { get; } = [];

    /// <summary>What is proposed.</summary>
    public RegisterState State { get; set; } = RegisterState.Absent;

    /// <summary>The ballot that is promised together with the present one's acceptance; zero for none.</summary>
    public Ballot Next { get; set; } = Ballot.Zero;

    /// <summary>The results of the batch once the state is accepted.</summary>
    public List<RegisterResult> Results { get; } = [];

    /// <summary>
    /// The proposals that were to write for this batch, with their results. Until the batch ends any one of them may still be accepted by
    /// enough:
    /// a voter that has accepted it is asked by another proposer.
    /// </summary>
    public List<(Ballot Ballot, RegisterResult[] Results)> Attempted { get; } = [];

    /// <summary>When to send again, or to go on after a pause.</summary>
    public long Due { get; set; }

    /// <summary>How often the message of this phase was sent again.</summary>
    public int Resends { get; set; }

    public int Attempts { get; set; }

    /// <summary>Whether some operation has no result yet.</summary>
    public bool IsActive => Phase != ProposalPhase.Idle || Waiting.Count > 0;

    /// <summary>A ballot whose phase 1 is done, with what it has found.</summary>
    public (Ballot Ballot, RegisterState State)? Held { get; set; }

    /// <summary>A new question to the voters begins.</summary>
    public void Ask(ProposalPhase phase, long due)
    {
        (Phase, Due, Resends) = (phase, due, 0);
        Answered.Clear();
        Refused.Clear();
        Last.Clear();
    }

    /// <summary>The batch has ended.</summary>
    public void Rest()
    {
        Phase = ProposalPhase.Idle;
        Batch.Clear();
        Results.Clear();
        Attempted.Clear();
    }

    /// <summary>What a majority has accepted last with one ballot, and how many have; null if there is no such majority.</summary>
    public (AcceptedState? State, int Holders)? Chosen(Era era)
    {
        foreach (var state in Last.Values.DistinctBy(last => last?.Ballot))
        {
            if (HoldersOf(state) is var holders && era.IsQuorum(holders))
            {
                return (state, era.Count(holders));
            }
        }

        return null;
    }

    /// <summary>
    /// What phase 1 has found. Of what the promises name, the state with the highest ballot is the one to change.
    /// </summary>
    /// <returns>
    /// That state, null for nothing; a version that none was above; and how many voters have accepted the state, 0 if they are no majority
    /// and it is not known to be chosen.
    /// </returns>
    public (AcceptedState? Last, long Version, int ChosenBy) Learned(Eras eras)
    {
        if (eras.IsSettled)
        {
            // What a voter of an earlier era knows may have been deleted and forgotten since.
            foreach (var earlier in Last.Keys.Except(eras.Current!.Voters).ToList())
            {
                Last.Remove(earlier);
            }
        }

        var highest = Highest();
        var holders = HoldersOf(highest);
        var version = Math.Max(Floor.Version, Last.Values.Max(last => last?.State.Version ?? 0));
        return (highest, version, eras.IsSettled && eras.Current!.IsQuorum(holders) ? eras.Current.Count(holders) : 0);
    }

    /// <summary>What was accepted with the highest ballot; null for nothing.</summary>
    private AcceptedState? Highest()
    {
        AcceptedState? highest = null;
        foreach (var last in Last.Values)
        {
            if (last is not null && (highest is null || last.Ballot > highest.Ballot))
            {
                highest = last;
            }
        }

        return highest;
    }

    /// <summary>The voters that have accepted this last; with null, those that know nothing.</summary>
    private HashSet<Voter> HoldersOf(AcceptedState? state) =>
        [.. Last.Where(last => last.Value?.Ballot == state?.Ballot).Select(last => last.Key)];

    /// <summary>Does the batch's operations in their order.</summary>
    /// <param name="state">What the register holds.</param>
    /// <param name="version">It has had no higher one.</param>
    /// <returns>What it holds afterwards; the same object if nothing is written.</returns>
    public RegisterState Evaluate(RegisterState state, long version)
    {
        Results.Clear();
        foreach (var (operation, _) in Batch)
        {
            var isRead = operation.Kind is RegisterOperationKind.Get or RegisterOperationKind.Renew;
            var isExpected = isRead
                || ((operation.Expected is not { } expected || expected == (state.Exists ? state.Version : 0))
                    && (state.Exists || operation.Kind != RegisterOperationKind.Delete));
            var found = state;
            if (isExpected && !isRead)
            {
                ReadOnlyMemory<byte>? data = operation.Data;
                state = state.Write(operation.Kind == RegisterOperationKind.Delete ? default : data, ++version, Ballot);
            }

            var outcome = isExpected ? RegisterOutcome.Done : RegisterOutcome.NotExpected;
            Results.Add(new RegisterResult(operation.Id, outcome, found, state, Ballot.Zero, 0, 0));
        }

        return state;
    }
}
