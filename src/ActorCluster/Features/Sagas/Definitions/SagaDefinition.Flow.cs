using System.Text.Json.Nodes;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Running;
using ActorCluster.Sagas.Typed;

namespace ActorCluster.Sagas;

// What makes a definition more than a row of calls.
public sealed partial record SagaDefinition
{
    /// <summary>In a stored plan: the input had no key for the event of a step with a condition.</summary>
    internal const string NoEventKey = "\0";

    /// <summary>
    /// Its version, from 1. New sagas take the highest one that is registered, and finish on the one that they began with.
    /// </summary>
    public int Version { get; private init; } = 1;

    internal double Jitter { get; private init; }

    /// <summary>The application's services; null outside a host.</summary>
    internal SagaServices? Services { get; init; }

    /// <summary>Makes the typed state of the input and the outputs; null if it has none.</summary>
    internal Func<SagaStepContext, object>? State { get; init; }

    /// <summary>Compares its types with what a saga has stored; null if it has no typed state.</summary>
    internal Func<SagaStepContext, StoredState>? CheckStored { get; init; }

    /// <summary>Whether the output of a step changes the typed state; null if it has none.</summary>
    internal Func<string, bool>? TakesOutputOf { get; init; }

    /// <summary>Gives the typed state the application's serializer, and checks its type; null if it has none.</summary>
    internal Action<ValueSerializer>? UseValues { get; init; }

    /// <summary>Makes the typed state's part of a baseline from the input; null if it has no typed state.</summary>
    internal Func<string, JsonObject>? Baseline { get; init; }

    /// <inheritdoc cref="Typed.InitialState{TState}.NoteOnUnstored"/>
    internal Func<SagaStepContext, string?>? UnstoredDefaults { get; init; }

    /// <inheritdoc cref="Typed.StateFold{TState}.ConflictOf"/>
    internal Func<SagaStepContext, string?>? Conflict { get; init; }

    /// <summary>The placeholders by which conditions in JSON read outputs.</summary>
    internal IReadOnlyList<string> OutputsInConditions { get; init; } = [];

    /// <summary>Whether it is more than the first version of a row of calls.</summary>
    internal bool NeedsPlan => Version != 1 || Limit != 0 || KeyLimit is not null || Steps.Any(step => step.NeedsPlan);

    private int Limit { get; init; }

    private (int Limit, Func<SagaStepContext, string> Key)? KeyLimit { get; init; }

    /// <summary>Sets the version. Keep an earlier version registered for as long as sagas of it run.</summary>
    public SagaDefinition WithVersion(int version)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(version, 1);
        return this with { Version = version };
    }

    /// <inheritdoc cref="SagaRetries.Jitter"/>
    public SagaDefinition WithJitter(double share) =>
        share is >= 0 and <= 1 ? this with { Jitter = share } : throw Wrong("jitter must be a number from 0 to 1");

    /// <summary>
    /// At most so many sagas of this definition run at once in the cluster. The others wait in the order of their starts.
    /// </summary>
    public SagaDefinition WithLimit(int running)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(running, 1);
        return this with { Limit = running };
    }

    /// <summary>
    /// At most so many sagas of this definition with the same key run at once. The key is taken from the input at the start.
    /// </summary>
    public SagaDefinition WithLimitPerKey(int running, Func<SagaStepContext, string> key)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(running, 1);
        return this with { KeyLimit = (running, key) };
    }

    /// <summary>Sets how the calls of the last step are tried.</summary>
    public SagaDefinition Retrying(SagaRetries retries) => ChangeLast(step => retries switch
    {
        _ when step.Wait != SagaWait.None => throw Wrong($"step '{step.Name}' makes no call that could be tried again"),
        { MaxAttempts: < 1 } => throw Wrong($"step '{step.Name}' needs at least one attempt"),
        { Jitter: < 0 or > 1 or double.NaN } => throw Wrong($"the jitter of step '{step.Name}' must be a number from 0 to 1"),
        { Timeout.Ticks: <= 0 } => throw Wrong($"the time-out of step '{step.Name}' must be longer than 0"),
        { Backoff: var (min, max) } when min.Ticks < 0 || max < min =>
            throw Wrong($"the back-off of step '{step.Name}' is no range of times"),
        _ => step with { Retries = retries },
    });

    /// <summary>
    /// The last step runs only if a condition holds. It may be asked more than once, and must depend on its argument alone.
    /// </summary>
    public SagaDefinition When(Func<SagaStepContext, bool> condition) => ChangeLast(step =>
        step with { Condition = step.Condition is { } earlier ? context => earlier(context) && condition(context) : condition });

    /// <summary>Once the last step has succeeded, nothing is undone any more: a later step that fails leaves the saga stuck.</summary>
    public SagaDefinition AsPivot() => ChangeLast(step => step with { IsPivot = true });

    /// <summary>The steps that <paramref name="steps"/> adds run at the same time. The saga goes on when all of them have ended.</summary>
    public SagaDefinition Parallel(Func<SagaDefinition, SagaDefinition> steps)
    {
        var all = steps(this);
        return all.WithSteps(all.Steps.Select((step, at) => at > Steps.Count ? step with { IsParallel = true } : step));
    }

    /// <summary>Adds a durable timer.</summary>
    public SagaDefinition Sleep(string name, TimeSpan duration) => Add(SagaStep.Waiting(name, SagaWait.Timer, duration));

    /// <summary>Adds a durable timer that ends at a given time.</summary>
    public SagaDefinition SleepUntil(string name, Func<SagaStepContext, DateTimeOffset> time) =>
        Add(SagaStep.Waiting(name, SagaWait.Timer) with { Until = time });

    /// <summary>Adds a step that waits for a signal, whose data is its output. A signal that comes early is kept.</summary>
    /// <param name="name">The name of the step and of the signal.</param>
    /// <param name="timeout">The step fails after this time; null: never.</param>
    /// <param name="continueOnTimeout">It is passed over instead, and has no output.</param>
    public SagaDefinition WaitForSignal(string name, TimeSpan? timeout = null, bool continueOnTimeout = false) =>
        Add(SagaStep.Waiting(name, SagaWait.Signal, timeout) with
        {
            Subject = ("", name, _ => ""),
            ContinuesOnTimeout = continueOnTimeout,
        });

    /// <summary>
    /// Adds a step that waits for the first fitting event since the saga's start, or in a child since the start of its outermost parent.
    /// The event's data is its output.
    /// </summary>
    /// <param name="name">The step's name.</param>
    /// <param name="topic">The event's topic.</param>
    /// <param name="type">The event's type.</param>
    /// <param name="key">The event's key, taken from the input at the start; null: the saga's id.</param>
    /// <param name="timeout">The step fails after this time; null: never.</param>
    /// <param name="continueOnTimeout">It is passed over instead, and has no output.</param>
    public SagaDefinition WaitForEvent(
        string name, string topic, string type, Func<SagaStepContext, string>? key = null, TimeSpan? timeout = null,
        bool continueOnTimeout = false) =>
        Add(SagaStep.Waiting(name, SagaWait.Event, timeout) with
        {
            Subject = (topic, type, key ?? (context => context.SagaId)),
            ContinuesOnTimeout = continueOnTimeout,
        });

    /// <summary>
    /// Adds a step that runs another saga. The child's outputs are the step's output, and undoing the step undoes the child.
    /// </summary>
    /// <param name="name">The step's name.</param>
    /// <param name="definition">The name of a registered definition.</param>
    /// <param name="input">The child's input, JSON; null: this saga's.</param>
    /// <param name="timeout">The step fails after this time; null: never.</param>
    public SagaDefinition Child(string name, string definition, Func<SagaStepContext, string>? input = null, TimeSpan? timeout = null) =>
        Add(SagaStep.Waiting(name, SagaWait.Child, timeout) with { Child = (definition, null, input ?? (context => context.Input)) });

    internal SagaDefinition Add(SagaStep step)
    {
        if (step.Subject is var (topic, name, _))
        {
            if ((step.Wait == SagaWait.Signal ? Names.Check("signal", name) : Names.Check("topic", topic)) is { } rejection)
            {
                throw Wrong(rejection.Message);
            }

            if (step.Wait == SagaWait.Signal && Steps.Any(each => each.Wait == SagaWait.Signal && each.Subject?.Name == name))
            {
                throw Wrong($"two steps wait for the signal '{name}'");
            }
        }

        return Step(step.Name, step.Action).ChangeLast(_ => step);
    }

    /// <summary>The plan of a new saga; null if it needs none.</summary>
    /// <param name="start">Its id and input.</param>
    /// <param name="origin">Its parent or its time to start; null for neither.</param>
    /// <exception cref="SagaStepFailedException">A key cannot be taken from the input.</exception>
    internal SagaPlan? PlanFor(SagaStepContext start, SagaPlan? origin)
    {
        if (origin is null && !NeedsPlan)
        {
            return null;
        }

        return (origin ?? new SagaPlan()) with
        {
            Version = Version,
            Parallel = [.. IndexesOf(step => step.IsParallel)],
            Pivot = IndexesOf(step => step.IsPivot).Cast<int?>().FirstOrDefault(),
            Subscriptions = [.. IndexesOf(step => step.Subject is not null).Select(SubscriptionOf)],
            Limit = Limit,
            KeyLimit = KeyLimit?.Limit ?? 0,
            Key = KeyLimit is { } limit ? KeyOf(limit.Key, start) : "",
        };

        SagaSubscription SubscriptionOf(int step)
        {
            var (topic, name, _) = Steps[step].Subject!.Value;
            return new SagaSubscription(step, topic, name, EventKeyOf(step, start));
        }
    }

    /// <exception cref="SagaStepFailedException">The input has no key, and the step has no condition.</exception>
    internal string EventKeyOf(int step, SagaStepContext start)
    {
        try
        {
            return KeyOf(Steps[step].Subject!.Value.Key, start);
        }
        catch (SagaStepFailedException) when (Steps[step].Condition is not null)
        {
            // The step fails later, if its condition holds.
            return NoEventKey;
        }
    }

    private static string KeyOf(Func<SagaStepContext, string> key, SagaStepContext start) =>
        start.Evaluate(key) ?? throw new SagaStepFailedException("a key is null");

    /// <summary>Why the typed state cannot take an output that comes from outside; no later step or compensation could run then.</summary>
    internal string? ProblemWithOutput(SagaState saga, int step, ReadOnlyMemory<byte> output)
    {
        if (State is null)
        {
            return null;
        }

        try
        {
            SagaAttempt.ContextOf(saga, compensating: true).WithOutput(saga.Steps[step], output).Evaluate(State);
            return null;
        }
        catch (SagaStepFailedException cause)
        {
            return $"the saga's state cannot take the data for step '{saga.Steps[step]}': {cause.Message}";
        }
    }

    /// <summary>Whether a saga has these steps, in this arrangement.</summary>
    internal bool Fits(SagaState saga) => Steps.Select(step => step.Name).SequenceEqual(saga.Steps) && (saga.Flow?.Plan is { } plan
        ? IndexesOf(step => step.IsParallel).SequenceEqual(plan.Parallel)
            && IndexesOf(step => step.Subject is not null).SequenceEqual(plan.Subscriptions.Select(each => each.Step))
        : Steps.All(step => step is { IsCall: true, Condition: null }));

    private IEnumerable<int> IndexesOf(Func<SagaStep, bool> holds) => Enumerable.Range(0, Steps.Count).Where(at => holds(Steps[at]));

    private SagaDefinition ChangeLast(Func<SagaStep, SagaStep> change) =>
        Steps.Count == 0 ? throw Wrong("add the step first") : WithSteps([.. Steps.SkipLast(1), change(Steps[^1])]);

    private SagaDefinition WithSteps(IEnumerable<SagaStep> steps)
    {
        SagaStep[] all = [.. steps];
        return all.SkipWhile(step => !step.IsPivot).ToArray() switch
        {
            [_, .. var later] when later.Any(step => step.IsPivot) => throw Wrong("only one step can be the pivot"),
            [{ IsParallel: true }, ..] or [_, { IsParallel: true }, ..] => throw Wrong("the pivot cannot run beside other steps"),
            [{ Wait: not SagaWait.None } or { Condition: not null }, ..] => throw Wrong("the pivot must be an action without a condition"),
            _ => this with { Steps = all },
        };
    }

    private ArgumentException Wrong(string why) => new($"saga definition '{Name}': {why}");
}
