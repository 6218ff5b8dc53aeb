using System.Text;
using System.Text.Json;
using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas;

/// <summary>
/// One step's action or compensation. It may be done more than once, after a time-out or by another node after the leader has died: the
/// context's idempotency key is the same each time.
/// </summary>
/// <returns>The step's output, JSON; or an empty string.</returns>
/// <exception cref="SagaStepFailedException">
/// It failed for good, and has done nothing. Any other exception: it is tried again, and may have been done; where that happened to one
/// attempt at an action, and none succeeds, its own compensation runs too.
/// </exception>
public delegate Task<string> SagaStepAction(SagaStepContext context, CancellationToken cancellationToken);

/// <summary>What a step knows.</summary>
/// <param name="SagaId">The saga.</param>
/// <param name="Step">The step's name.</param>
/// <param name="Attempt">Which attempt, from 1.</param>
/// <param name="IdempotencyKey">The same for every attempt at this action, or at this compensation.</param>
/// <param name="Input">The saga's input, JSON.</param>
/// <param name="Outputs">
/// What the actions done so far gave, JSON, by the name of their step; a compensation finds its own action's too, unless it is not known
/// whether that was done.
/// </param>
public sealed record SagaStepContext(
    string SagaId, string Step, int Attempt, string IdempotencyKey, string Input, IReadOnlyDictionary<string, string> Outputs)
{
    /// <summary>The saga's space, in whose <see cref="Client.SpaceScope"/> the step runs; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Where a step of our own says more than its output; null where nobody listens.</summary>
    internal SagaStepReport? Report { get; init; }

    /// <summary>The same call may have been made before.</summary>
    internal bool IsRepeated { get; init; }

    /// <summary>An earlier leader may have begun this very attempt.</summary>
    internal bool IsTakenOver { get; init; }

    /// <summary>What a call says of its trace: the attempt's span, or what the saga was started with where there is none; null for no trace.</summary>
    internal TraceContext? Trace { get; init; }

    internal SagaDefinition? Definition { get; init; }

    /// <summary>Null before its start.</summary>
    internal SagaState? Saga { get; init; }

    /// <inheritdoc cref="SagaState.Baseline"/>
    internal ReadOnlyMemory<byte> Baseline { get; init; }

    /// <summary>The step whose changes replace those of the steps beside it; null for none.</summary>
    internal string? PrevailingStep { get; init; }

    internal IReadOnlyList<SagaHistoryEntry> History => Saga?.History ?? [];

    internal SagaStepContext WithOutput(string step, ReadOnlyMemory<byte> output) =>
        this with { Outputs = new Dictionary<string, string>(Outputs) { [step] = Encoding.UTF8.GetString(output.Span) } };

    /// <summary>
    /// Runs a function of the definition that makes no call. It would throw the same again, so an exception fails the step.
    /// </summary>
    internal T Evaluate<T>(Func<SagaStepContext, T> function)
    {
        try
        {
            return function(this);
        }
        catch (Exception cause) when (cause is not SagaStepFailedException)
        {
            throw new SagaStepFailedException(cause.Message, cause);
        }
    }
}

/// <summary>A step failed, and trying again is no use: an action's saga is undone, a compensation's saga is stuck.</summary>
public sealed class SagaStepFailedException(string message, Exception? cause = null) : Exception(message, cause), IRequestRefusal
{
    /// <summary>The action may have been done all the same.</summary>
    internal bool MayHaveHappened { get; init; }

    /// <summary>No call could be made, and none can be later: a value is missing, or is none that a request can hold.</summary>
    internal bool IsUncallable { get; private init; }

    internal static SagaStepFailedException Uncallable(string why) => new(why) { IsUncallable = true };
}

/// <summary>
/// What a kind of saga does. Written in C#, and registered by the same name at every node before it starts:
/// <code>
/// SagaDefinition.Named("order")
///     .Step("reserve", stock.ReserveAsync, stock.ReleaseAsync)
///     .Step("pay", payment.ChargeAsync, payment.RefundAsync)
/// </code>
/// or read from JSON with HTTP steps. What is not set here stands in the settings under <c>actorcluster.sagas</c>.
/// </summary>
public sealed partial record SagaDefinition
{
    private SagaDefinition(string name)
    {
        Name = name;
    }

    public string Name { get; }

    /// <summary>In the order in which they are done.</summary>
    internal IReadOnlyList<SagaStep> Steps { get; private init; } = [];

    /// <summary>The topic that hears of sagas started, completed, compensated and stuck; null for none.</summary>
    public string? Topic { get; private init; }

    /// <summary>See <see cref="Starting.SagaRights"/>; null if the definition does not say.</summary>
    internal string? RunAs { get; init; }

    /// <summary>How often an action is tried.</summary>
    public int? MaxAttempts { get; private init; }

    /// <summary>The wait before the second attempt, doubled from there, and the longest wait.</summary>
    public (TimeSpan Min, TimeSpan Max)? Backoff { get; private init; }

    /// <summary>How long one attempt may take.</summary>
    public TimeSpan? StepTimeout { get; private init; }

    /// <summary>Whether it or a child that it carries has <c>forEach</c>.</summary>
    internal bool HasLoops { get => field || Steps.Any(step => step.Child?.Inline?.HasLoops == true); init; }

    /// <summary>Gives the definition for an input. If this is not null, <see cref="Steps"/> are only a sample.</summary>
    internal Func<string, SagaDefinition>? Unroll { get; init; }

    /// <summary>The parts of <see cref="ProblemWith"/>.</summary>
    internal IReadOnlyList<Func<string?, string?>> Checks { get; init; } = [];

    /// <summary>The definition's own text where it was read from JSON; a saga keeps it to its end.</summary>
    public ReadOnlyMemory<byte> Json { get; internal init; }

    /// <exception cref="ArgumentException">It is no <see cref="Names">name</see>.</exception>
    public static SagaDefinition Named(string name) =>
        Names.Check("saga definition", name) is { } rejection
            ? throw new ArgumentException(rejection.Message, nameof(name))
            : new SagaDefinition(name);

    /// <summary>Begins a definition whose steps work on typed state.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="json">How the state is written; null: as for the web, with names in camelCase.</param>
    /// <exception cref="ArgumentException">It is no <see cref="Names">name</see>.</exception>
    public static SagaDefinition<TState> Named<TState>(string name, JsonSerializerOptions? json = null)
        where TState : class => new(Named(name), json);

    /// <exception cref="ArgumentException">There is a step of this name already, or it is empty.</exception>
    public SagaDefinition Step(string name, SagaStepAction action, SagaStepAction? compensation = null)
    {
        if (name.Length == 0 || Steps.Any(step => step.Name == name))
        {
            throw new ArgumentException(
                $"saga definition '{Name}': {(name.Length == 0 ? "a step has no name" : $"two steps are named '{name}'")}", nameof(name));
        }

        return this with { Steps = [.. Steps, new SagaStep(name, action, compensation)] };
    }

    /// <exception cref="ArgumentException">It is no <see cref="Names">name</see>.</exception>
    public SagaDefinition PublishingTo(string topic) =>
        Names.Check("topic", topic) is { } rejection
            ? throw new ArgumentException(rejection.Message, nameof(topic))
            : this with { Topic = topic };

    /// <summary>Says whose permissions limit the topics that the saga waits for, and the keys and topics of its children.</summary>
    /// <param name="runAs"><c>starter</c>, which is the default, <c>role:NAME</c> or <c>cluster</c>.</param>
    /// <exception cref="FormatException">It is none of these.</exception>
    public SagaDefinition RunningAs(string runAs) => this with { RunAs = Starting.SagaRights.Parse(runAs) };

    /// <summary>Why a saga with this input could not be done to its end, with the place; null where nothing is known to be wrong.</summary>
    /// <param name="input">JSON; null where it is not known yet.</param>
    internal string? ProblemWith(string? input)
    {
        var (definition, problem) = input is null ? (this, null) : For(input);
        return problem ?? definition.Checks.Select(check => check(input)).FirstOrDefault(each => each is not null);
    }

    /// <summary>The definition with the steps that it has for an input, which is JSON; or this one, and why that input has none.</summary>
    internal (SagaDefinition Definition, string? Problem) For(string input)
    {
        try
        {
            return (Unroll?.Invoke(input) ?? this, null);
        }
        catch (Exception cause) when (cause is FormatException or JsonException)
        {
            return (this, cause.Message);
        }
    }

    public SagaDefinition WithMaxAttempts(int maxAttempts)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAttempts, 1);
        return this with { MaxAttempts = maxAttempts };
    }

    public SagaDefinition WithBackoff(TimeSpan min, TimeSpan max)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(min, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(max, min);
        return this with { Backoff = (min, max) };
    }

    public SagaDefinition WithStepTimeout(TimeSpan stepTimeout)
    {
        stepTimeout = SagaStep.LimitOf(stepTimeout);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(stepTimeout, TimeSpan.Zero);
        return this with { StepTimeout = stepTimeout };
    }
}
