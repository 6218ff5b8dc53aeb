namespace ActorCluster.Core.Sagas;

/// <summary>Operations on sagas.</summary>
/// <param name="Id">The saga.</param>
internal abstract record SagaOperation(string Id) : Operation;

/// <summary>
/// Starts a saga. The same again, with the same content, is answered the same; the same id with other content is a conflict.
/// </summary>
/// <param name="Id">A <see cref="Names">name</see>, the caller's own.</param>
/// <param name="Definition">The definition's name.</param>
/// <param name="DefinitionJson">The definition itself where it is JSON, so that a saga ends by the one it began with; else empty.</param>
/// <param name="Input">JSON.</param>
/// <param name="Steps">The names of the steps, in order, each once.</param>
/// <param name="MustBeNew">Even the same again is a conflict: for a command that does more than start the saga.</param>
internal sealed record StartSaga(
    string Id,
    string Definition,
    ReadOnlyMemory<byte> DefinitionJson,
    ReadOnlyMemory<byte> Input,
    IReadOnlyList<string> Steps,
    bool MustBeNew = false)
    : SagaOperation(Id)
{
    /// <summary>The trace in which it is started; null for none. The same start in another trace is the same.</summary>
    public TraceContext? Trace { get; init; }

    /// <summary>Null for a plain row of calls. The same start with another plan is the same.</summary>
    public SagaPlan? Plan { get; init; }

    /// <summary>Becomes <see cref="SagaState.Baseline"/>. A repeated start keeps the first one.</summary>
    public ReadOnlyMemory<byte> Baseline { get; init; }
}

/// <summary>One attempt at a step ended. It must be the attempt that the saga is at: a late or repeated one is a conflict.</summary>
/// <param name="Id">The saga.</param>
/// <param name="Step">Which step, from 0.</param>
/// <param name="Attempt">Which attempt at it, from 1.</param>
/// <param name="Compensating">It was the step's compensation.</param>
/// <param name="Outcome">How it ended.</param>
internal sealed record AdvanceSaga(string Id, int Step, int Attempt, bool Compensating, StepOutcome Outcome) : SagaOperation(Id)
{
    /// <summary>The length of the history on which the move was decided; any other length is a conflict. Null: any.</summary>
    public int? Seen { get; init; }

    /// <summary>The term of the leader that decided it; an entry of a later term is a conflict. 0: a person decided it.</summary>
    public long Term { get; init; }

    /// <summary>The command is refused if the comparisons of the transaction right after this operation do not hold.</summary>
    public bool NeedsTxn { get; init; }
}

/// <summary>Gives a signal to the step that waits for it, or will. The same again changes nothing.</summary>
/// <param name="Id">The saga.</param>
/// <param name="Name">The signal's name.</param>
/// <param name="Data">JSON, or empty: the step's output.</param>
internal sealed record SignalSaga(string Id, string Name, ReadOnlyMemory<byte> Data) : SagaOperation(Id);

/// <summary>Deletes a completed or compensated saga with its ended children. Its id is free again.</summary>
/// <param name="Id">The saga.</param>
/// <param name="EndedBeforeUnixMs">A saga that ended at this time or later is a conflict; 0: any.</param>
internal sealed record DeleteSaga(string Id, long EndedBeforeUnixMs = 0) : SagaOperation(Id);

/// <summary>How an attempt ended.</summary>
internal abstract record StepOutcome
{
    private StepOutcome()
    {
    }

    /// <param name="Output">JSON; may be empty.</param>
    public sealed record Succeeded(ReadOnlyMemory<byte> Output) : StepOutcome
    {
        /// <summary>What could not be kept of the output; empty where all of it was.</summary>
        public string Note { get; init; } = "";

        /// <summary>There was nothing to do: the step has no compensation, or its action is passed over.</summary>
        public bool IsSkipped { get; init; }
    }

    /// <summary>It shall be tried again.</summary>
    /// <param name="Error">What happened.</param>
    /// <param name="DueUnixMs">Not before, in milliseconds since 1970 (UTC).</param>
    public sealed record Retry(string Error, long DueUnixMs) : StepOutcome
    {
        /// <summary>This attempt has surely changed nothing; otherwise it may have.</summary>
        public bool IsRefused { get; init; }
    }

    /// <summary>It shall not be tried again: after an action the compensations begin, after a compensation the saga is stuck.</summary>
    public sealed record Failed(string Error) : StepOutcome
    {
        /// <summary>The action may have been done all the same: its own compensation runs too, before those of the earlier steps.</summary>
        public bool MayHaveHappened { get; init; }

        /// <summary>
        /// The compensations of the earlier steps do not wait for this one: the saga is stuck here once they are done. Of a pivot's action:
        /// the saga is stuck instead of undone.
        /// </summary>
        public bool IsPutOff { get; init; }
    }

    /// <summary>A stuck saga goes on with the compensation that failed.</summary>
    public sealed record Resumed : StepOutcome
    {
        /// <summary>Somebody has undone the step by hand: the saga goes on with what is left.</summary>
        public bool IsUndone { get; init; }
    }

    /// <summary>A compensation that is done has overtaken its action. It runs again, after the compensations that are left.</summary>
    /// <param name="Note">Where the action ran.</param>
    public sealed record Overtaken(string Note) : StepOutcome;

    /// <summary>The time of a delayed start has come.</summary>
    public sealed record Begun : StepOutcome;

    /// <summary>The step begins to wait.</summary>
    /// <param name="For">A timer, a signal, an event or a child.</param>
    /// <param name="Name">The child's id; otherwise empty.</param>
    /// <param name="UntilUnixMs">When the wait ends; 0: never.</param>
    public sealed record Waiting(SagaWait For, string Name, long UntilUnixMs) : StepOutcome;

    /// <summary>A saga with a plan is undone once its open actions have ended.</summary>
    public sealed record Canceled(string Reason) : StepOutcome;

    /// <summary>A person has changed the saga.</summary>
    /// <param name="Note">What was changed.</param>
    /// <param name="Input">The new input; empty: the same.</param>
    /// <param name="DefinitionJson">The new definition, with the same steps; empty: the same.</param>
    public sealed record Mended(string Note, ReadOnlyMemory<byte> Input, ReadOnlyMemory<byte> DefinitionJson) : StepOutcome;
}

/// <summary>What operations on sagas give.</summary>
internal abstract record SagaResult : OperationResult
{
    private protected SagaResult()
    {
    }
}

/// <summary>The saga is there.</summary>
internal sealed record SagaStarted(string Id) : SagaResult;

/// <summary>The saga moved on.</summary>
internal sealed record SagaAdvanced(string Id, SagaStatus Status) : SagaResult
{
    /// <summary>The saga after the operation, if the state machine made this result. Equality ignores it.</summary>
    public SagaState? Saga { get; init; }

    public bool Equals(SagaAdvanced? other) => other is not null && (Id, Status) == (other.Id, other.Status);

    public override int GetHashCode() => (Id, Status).GetHashCode();
}

/// <summary>Asks for one saga; <see cref="RejectionReason.NotFound"/> where there is none.</summary>
internal sealed record SagaQuery(string Id) : Query
{
    /// <summary>Asks for its child sagas too.</summary>
    public bool WithChildren { get; init; }
}

/// <summary>The answer to a <see cref="SagaQuery"/>.</summary>
internal sealed record SagaQueryResult(SagaState Saga) : QueryResult
{
    /// <summary>Its child sagas, if they were asked for.</summary>
    public IReadOnlyList<SagaState> Children { get; init; } = [];
}

/// <summary>Asks for sagas.</summary>
/// <param name="Status">Only those; null: all.</param>
/// <param name="Limit">At most so many; at least 1.</param>
internal sealed record SagasQuery(SagaStatus? Status, int Limit) : Query
{
    /// <summary>Those that were started last come first; otherwise they are ordered by id.</summary>
    public bool IsNewestFirst { get; init; }

    /// <summary>Only those of the definition with this name; null: all.</summary>
    public string? Definition { get; init; }

    /// <summary>With the newest first: only those after the saga with this id, or after a <see cref="SagasQueryResult.Next"/>.</summary>
    public string? After { get; init; }

    /// <summary>The answer ends with the saga at which inputs and outputs reach this size.</summary>
    public long MaxBytes { get; init; } = long.MaxValue;

    /// <summary>Only those of this version of their definition.</summary>
    public int? Version { get; init; }

    /// <summary>Only those whose id begins with this text.</summary>
    public string? IdPrefix { get; init; }

    /// <summary>Only those that this saga has started.</summary>
    public string? Parent { get; init; }

    /// <summary>Only those that wait for this.</summary>
    public SagaWait? Waiting { get; init; }

    /// <summary>Only those started at this time or later, in milliseconds since 1970 (UTC).</summary>
    public long? SinceUnixMs { get; init; }

    /// <summary>Only those started before this time.</summary>
    public long? UntilUnixMs { get; init; }

    /// <summary>Only those that are running or compensating.</summary>
    public bool IsUnderWay { get; init; }

    /// <summary>Only those that can be deleted and ended before this time.</summary>
    public long? DeletableBeforeUnixMs { get; init; }
}

/// <param name="Sagas">In the order that was asked for.</param>
internal sealed record SagasQueryResult(IReadOnlyList<SagaState> Sagas) : QueryResult
{
    /// <summary>With the newest first: where the next page begins, even if sagas are deleted meanwhile. Null at the end.</summary>
    public string? Next { get; init; }
}
