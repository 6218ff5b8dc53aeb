namespace ActorCluster.Core.Sagas;

/// <summary>Where a saga stands.</summary>
internal enum SagaStatus
{
    /// <summary>Its actions are being done.</summary>
    Running,

    /// <summary>An action failed for good; what was done is being undone, last first.</summary>
    Compensating,

    /// <summary>All actions are done.</summary>
    Completed,

    /// <summary>All that was done is undone.</summary>
    Compensated,

    /// <summary>A compensation, or an action from the pivot on, failed for good: somebody must look.</summary>
    Stuck,
}

/// <summary>A saga, as the entries of the log have moved it.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Definition">Its definition's name.</param>
/// <param name="DefinitionJson">Its definition where that is JSON; else empty.</param>
/// <param name="Input">JSON.</param>
/// <param name="Steps">The names of its steps, in order.</param>
/// <param name="Status">Where it stands.</param>
/// <param name="Step">The step it is at, from 0; after the end the last one it was at.</param>
/// <param name="Attempt">The attempt that is due, from 1.</param>
/// <param name="DueUnixMs">Not before, in milliseconds since 1970 (UTC); 0: at once.</param>
/// <param name="Outputs">The JSON outputs of the actions done, by step.</param>
/// <param name="History">What happened, in order.</param>
/// <param name="StartedUnixMs">When it was started.</param>
/// <param name="ChangedUnixMs">When it last moved.</param>
internal sealed record SagaState(
    string Id,
    string Definition,
    ReadOnlyMemory<byte> DefinitionJson,
    ReadOnlyMemory<byte> Input,
    IReadOnlyList<string> Steps,
    SagaStatus Status,
    int Step,
    int Attempt,
    long DueUnixMs,
    IReadOnlyList<ReadOnlyMemory<byte>> Outputs,
    IReadOnlyList<SagaHistoryEntry> History,
    long StartedUnixMs,
    long ChangedUnixMs)
{
    /// <summary>The trace in which it was started and goes on; null for none, and where a member of an earlier release has lost it.</summary>
    public TraceContext? Trace { get; init; }

    /// <summary>Its further state if it has a plan; null for a plain row of calls.</summary>
    public SagaFlow? Flow { get; init; }

    /// <summary>
    /// What a node recorded of the definition at the start, such as the defaults of a typed state; may be empty. The rules only keep it.
    /// </summary>
    public ReadOnlyMemory<byte> Baseline { get; init; }

    /// <summary>The version of the definition that it began with.</summary>
    public int Version => Flow?.Plan.Version ?? 1;

    /// <summary>It is completed or compensated.</summary>
    public bool IsFinal => Status is SagaStatus.Completed or SagaStatus.Compensated;

    public bool IsEnded => Status is SagaStatus.Completed or SagaStatus.Compensated or SagaStatus.Stuck;
}

/// <summary>One attempt that ended.</summary>
/// <param name="AtUnixMs">When, in milliseconds since 1970 (UTC).</param>
/// <param name="Step">Which step, from 0.</param>
/// <param name="Attempt">Which attempt, from 1.</param>
/// <param name="Compensating">It was the compensation.</param>
/// <param name="Outcome">
/// "succeeded"; "skipped": there was nothing to do; "retry": it is tried again and may have been done; "refused": it is tried again and was
/// surely not done; "failed"; "resumed": somebody had a stuck saga go on; "undone": somebody has undone the step by hand.
/// The page on sagas explains "due", "admitted", "waiting", "received", "missed", "canceled", "stopped", "stuck", "overtaken" and "mended".
/// </param>
/// <param name="Error">What went wrong, or what could not be kept of an output; empty where nothing did.</param>
internal sealed record SagaHistoryEntry(long AtUnixMs, int Step, int Attempt, bool Compensating, string Outcome, string Error);
