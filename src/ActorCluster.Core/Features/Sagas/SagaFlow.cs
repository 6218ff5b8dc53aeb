namespace ActorCluster.Core.Sagas;

/// <summary>What the rules must know of a definition that is more than a row of calls. It is fixed when the saga starts.</summary>
internal sealed record SagaPlan
{
    /// <summary>The definition's version, from 1.</summary>
    public int Version { get; init; } = 1;

    /// <summary>The steps that run at the same time as the step before them.</summary>
    public IReadOnlyList<int> Parallel { get; init; } = [];

    /// <summary>The step after whose success nothing is undone; null for none.</summary>
    public int? Pivot { get; init; }

    /// <summary>The signals and events that steps wait for. They are received from the saga's start on.</summary>
    public IReadOnlyList<SagaSubscription> Subscriptions { get; init; } = [];

    /// <summary>No step begins before this time, in milliseconds since 1970 (UTC); 0: at once.</summary>
    public long StartAtUnixMs { get; init; }

    /// <summary>How many sagas of the definition may run at once; 0: any number.</summary>
    public int Limit { get; init; }

    /// <summary>How many of them with the same <see cref="Key"/> may run at once; 0: any number.</summary>
    public int KeyLimit { get; init; }

    /// <summary>The value by which <see cref="KeyLimit"/> counts.</summary>
    public string Key { get; init; } = "";

    /// <summary>The saga that started this one as a step; null for none.</summary>
    public string? Parent { get; init; }

    /// <summary>How many ancestors it has.</summary>
    public int Depth { get; init; }
}

/// <summary>A signal or an event that a step waits for.</summary>
/// <param name="Step">The step, from 0.</param>
/// <param name="Topic">The event's topic; empty for a signal.</param>
/// <param name="Name">The event's type, or the signal's name.</param>
/// <param name="Key">The event's key.</param>
internal sealed record SagaSubscription(int Step, string Topic, string Name, string Key);

/// <summary>What a saga or a step waits for.</summary>
internal enum SagaWait
{
    /// <summary>Nothing but its next attempt.</summary>
    None,

    /// <summary>The time of a delayed start.</summary>
    Start,

    /// <summary>A free place within its definition's limits.</summary>
    Limit,

    /// <summary>The end of a sleep.</summary>
    Timer,

    /// <summary>A signal.</summary>
    Signal,

    /// <summary>An event.</summary>
    Event,

    /// <summary>The end of a child saga.</summary>
    Child,

    /// <summary>A person: the step is stuck.</summary>
    Person,
}

/// <summary>An action or a compensation that a saga is at.</summary>
/// <param name="Step">The step, from 0.</param>
/// <param name="Attempt">The attempt that is due, from 1.</param>
/// <param name="DueUnixMs">When the attempt is due (0: at once), or when the wait ends (0: never).</param>
/// <param name="Wait">What it waits for.</param>
/// <param name="Compensating">It is the step's compensation.</param>
internal sealed record OpenStep(int Step, int Attempt, long DueUnixMs = 0, SagaWait Wait = SagaWait.None, bool Compensating = false);

/// <summary>The data of the signal or the event that a step has received.</summary>
internal sealed record SagaMessage(int Step, ReadOnlyMemory<byte> Data);

/// <summary>The further state of a saga that has a plan.</summary>
/// <param name="Plan">The plan.</param>
internal sealed record SagaFlow(SagaPlan Plan)
{
    /// <summary>What holds back the first step: <see cref="SagaWait.Start"/>, <see cref="SagaWait.Limit"/> or nothing.</summary>
    public SagaWait Gate { get; init; }

    /// <summary>The index of the entry with which it began to wait for a free place: lower ones go first.</summary>
    public long Ticket { get; init; }

    /// <summary>The actions that have begun and not ended. No compensation runs while there is one.</summary>
    public IReadOnlyList<OpenStep> Open { get; init; } = [];

    /// <summary>The steps that were or may have been done, in the order in which they ended.</summary>
    public IReadOnlyList<int> Done { get; init; } = [];

    /// <summary>The signals and events received: at most one for each step.</summary>
    public IReadOnlyList<SagaMessage> Inbox { get; init; } = [];

    /// <summary>The ids of the sagas that its steps have started.</summary>
    public IReadOnlyList<string> Children { get; init; } = [];

    /// <summary>What a step has received; null for nothing.</summary>
    public SagaMessage? MessageOf(int step) => Inbox.FirstOrDefault(message => message.Step == step);
}
