namespace ActorCluster.Client.Legacy.Values;

/// <summary>
/// The rules under which a workflow's execution has begun, and by which its history must replay. The cluster stores one number with each
/// execution, and sends it with each turn and activity. Releases up to 0.11 let a host choose 0, 10 or 11. All properties are false for
/// <see cref="Current"/>, which is the only number that a worker gives a new execution.
/// </summary>
/// <param name="Stored">The execution's number.</param>
internal readonly record struct EarlierDefaults(int Stored)
{
    private const int Guarded = 10;
    private const int Declared = 11;

    private static readonly AsyncLocal<EarlierDefaults?> s_ofFlow = new();

    public static EarlierDefaults Current => new(Declared);

    /// <summary>Those of the execution whose commit, decision or activity runs in the calling flow; elsewhere the current ones.</summary>
    public static EarlierDefaults OfFlow
    {
        get => s_ofFlow.Value ?? Current;
        set => s_ofFlow.Value = value;
    }

    /// <summary>Decisions have always had the guards of 10.</summary>
    public EarlierDefaults ForDecisions => new(Math.Max(Stored, Guarded));

    /// <summary>An unreadable signal fails the code, a foreign await hangs, and a step ignores the scope of another space.</summary>
    public bool HasUnwatchedCode => Stored < Guarded;

    /// <summary>A commit throws at a missing permission or an outage.</summary>
    public bool FailsCommitsInOutages => Stored < Guarded;

    /// <summary>After a cancel, the code runs as written.</summary>
    public bool RunsOnAfterCancel => Stored < Guarded;

    /// <summary>A plain publish can change an aggregate, and a declared event can go to another topic.</summary>
    public bool AllowsUncheckedAppends => Stored < Guarded;

    /// <summary>The guards pass delayed events, unregistered aggregates, a subclass's <c>Apply</c> and another aggregate's ID.</summary>
    public bool HasNarrowGuards => Stored < Declared;

    /// <summary>Any exception of a decision is a refusal, and code that catches one keeps the rest of its commit.</summary>
    public bool RefusesByAnyException => Stored < Declared;

    /// <summary>A typed value arrives as its declared type, even if that loses a part of it.</summary>
    public bool PassesLossyValues => Stored < Declared;

    /// <summary>An infinite timeout or timer ends at once.</summary>
    public bool EndsInfiniteTimers => Stored < Declared;

    /// <summary>The step of an update is named by its topic alone.</summary>
    public bool NamesUpdatesByTopic => Stored < Declared;

    /// <summary>The turn after a decision has a log entry of its own.</summary>
    public bool SeparatesTurnAfterDecision => Stored < Declared;

    /// <summary>The service's period for completed workflows spares canceled ones.</summary>
    public bool KeepsCanceledWorkflows => Stored < Declared;
}
