namespace ActorCluster.Core.Repair;

/// <summary>The work that a <see cref="RepairPlanner"/> can order.</summary>
internal enum RepairStep
{
    /// <summary>Checks the newest snapshot and its files against their checksums.</summary>
    ScrubFiles,

    /// <summary>Replaces the unreadable batches of the bad files with other members' copies.</summary>
    FetchBatches,

    /// <summary>Writes a snapshot, which no longer refers to the repaired files.</summary>
    WriteSnapshot,

    /// <summary>Scrubs again, after a repair.</summary>
    VerifyFiles,

    /// <summary>Writes another snapshot, because the older of the two that are kept still refers to the damage.</summary>
    ReplaceOlderSnapshot,

    /// <summary>Replaces the state with another member's.</summary>
    RefetchState,

    ScrubJournal,

    /// <summary>Replaces the journal's entries with a snapshot.</summary>
    ReplaceJournal,

    /// <summary>Loads the member's own snapshot beside its lost state, although event files are damaged.</summary>
    LoadSpare,

    /// <summary>As <see cref="FetchBatches"/>, for the spare state.</summary>
    FetchSpareBatches,

    /// <summary>Applies the log to the spare state, which then replaces the lost one.</summary>
    ReplayLog,

    /// <summary>Stops the replica, because no member has a good copy.</summary>
    Stop,
}

internal enum StepOutcome
{
    Done,

    /// <summary>Some of the damage is repaired.</summary>
    Partial,

    /// <summary>The step may succeed later.</summary>
    Failed,

    /// <summary>No copy was found that is free of damage.</summary>
    NoGoodCopy,
}

/// <param name="Outcome">How the step has ended.</param>
/// <param name="Damage">What a scrub has found; null if the files are intact.</param>
internal readonly record struct StepResult(StepOutcome Outcome, string? Damage = null);

/// <summary>What the other parts of a replica tell the planner.</summary>
internal abstract record DamageReport
{
    /// <summary>A reader has failed to read a file.</summary>
    public sealed record Suspected : DamageReport;

    /// <summary>A read has met damage in the running store. The scrub sees only the files of the last checkpoint.</summary>
    public sealed record StoreDamaged(string Problem) : DamageReport;

    public sealed record JournalDamaged(string Problem) : DamageReport;

    /// <summary>The state machine cannot apply the log until its state is replaced.</summary>
    public sealed record StateLost : DamageReport;

    /// <summary>The state machine has its first state, or a new one.</summary>
    public sealed record StateLoaded : DamageReport;

    /// <summary>An operator has given up lost events, so their files can be replaced now.</summary>
    public sealed record LossAccepted : DamageReport;
}
