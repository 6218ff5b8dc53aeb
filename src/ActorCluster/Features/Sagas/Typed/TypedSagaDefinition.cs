using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Running;
using ActorCluster.Sagas.Typed;

namespace ActorCluster.Sagas;

/// <summary>A step's action on typed state: it returns the state after it. Otherwise as <see cref="SagaStepAction"/>.</summary>
public delegate Task<TState> SagaAction<TState>(TState state, SagaStepContext context, CancellationToken cancellationToken);

/// <summary>A step's compensation. The state has the changes of all actions that are known to have succeeded.</summary>
public delegate Task SagaCompensation<in TState>(TState state, SagaStepContext context, CancellationToken cancellationToken);

/// <summary>
/// A definition whose steps work on typed state. The saga's input is the first state. An action's output is the properties that it has
/// changed, so the changes of parallel steps are merged. If two change the same property, the saga reports a conflict.
/// </summary>
/// <typeparam name="TState">A type that System.Text.Json writes as an object and reads back.</typeparam>
public sealed class SagaDefinition<TState>
    where TState : class
{
    private readonly StateJson<TState> _json;

    /// <summary>How the output of each step changes the state.</summary>
    private IReadOnlyList<(string Step, Func<TState, string, TState> Apply)> _changes = [];

    /// <summary>The steps whose outputs are properties of the state.</summary>
    private IReadOnlyList<string> _actions = [];

    /// <summary>The steps whose outputs come from outside, with the types that read them.</summary>
    private IReadOnlyList<(string Step, Type Data)> _received = [];
    private Action<SagaServices>? _ensure;
    private SagaDefinition _definition;

    internal SagaDefinition(SagaDefinition definition, JsonSerializerOptions? json) =>
        (_json, _definition) = (new(definition.Name, json), definition with { Checks = [ProblemWith] });

    /// <summary>The definition to register at a node.</summary>
    /// <exception cref="InvalidOperationException">Its steps need the services of a host: give it to <c>AddSaga</c> there.</exception>
    public SagaDefinition Build() => _ensure is null
        ? Build(null)
        : throw new InvalidOperationException($"saga definition '{_definition.Name}' needs services: give it to AddSaga without Build");

    /// <summary>The state of a saga of this definition, as far as it has come.</summary>
    internal TState StateOf(SagaState saga) => Fold(SagaAttempt.ContextOf(saga, compensating: true));

    /// <summary>Adds a step.</summary>
    public SagaDefinition<TState> Step(string name, SagaAction<TState> action, SagaCompensation<TState>? compensation = null)
    {
        var longer = With(saga => saga.Step(name, DoAsync, compensation is null ? null : UndoAsync)).Changing(name, _json.Merge);
        longer._actions = [.. _actions, name];
        return longer;

        async Task<string> DoAsync(SagaStepContext context, CancellationToken cancellationToken)
        {
            var state = State(context);
            var before = _json.Write(state);
            var next = await action(state, context, cancellationToken);
            return _json.OutputOf(before, next, mayListRemoved: !context.Baseline.IsEmpty);
        }

        async Task<string> UndoAsync(SagaStepContext context, CancellationToken cancellationToken)
        {
            await compensation(State(ParallelChanges.ForCompensation(context)), context, cancellationToken);
            return "";
        }
    }

    /// <summary>
    /// Adds a step whose calls are methods of a class. Each call gets an instance with the services of a scope of its own.
    /// </summary>
    /// <typeparam name="T">The class. It needs no registration.</typeparam>
    public SagaDefinition<TState> Step<T>(
        string name, Func<T, SagaAction<TState>> action, Func<T, SagaCompensation<TState>>? compensation = null)
        where T : class
    {
        var next = Step(name, DoAsync, compensation is null ? null : UndoAsync);
        next._ensure += services => services.Ensure<T>();
        return next;

        Task<TState> DoAsync(TState state, SagaStepContext context, CancellationToken cancellationToken) =>
            context.Definition!.Services!.UseAsync((T steps) => action(steps)(state, context, cancellationToken));

        Task UndoAsync(TState state, SagaStepContext context, CancellationToken cancellationToken) =>
            context.Definition!.Services!.UseAsync(async (T steps) =>
            {
                await compensation(steps)(state, context, cancellationToken);
                return true;
            });
    }

    /// <summary>Sets what needs no state: <c>saga => saga.PublishingTo("orders").WithVersion(2)</c>.</summary>
    public SagaDefinition<TState> With(Func<SagaDefinition, SagaDefinition> change)
    {
        var next = (SagaDefinition<TState>)MemberwiseClone();
        next._definition = change(_definition);
        return next;
    }

    /// <inheritdoc cref="SagaDefinition.WithLimitPerKey"/>
    public SagaDefinition<TState> WithLimitPerKey(int running, Func<TState, string> key) =>
        With(saga => saga.WithLimitPerKey(running, Of(key)));

    /// <inheritdoc cref="SagaDefinition.Retrying"/>
    public SagaDefinition<TState> Retrying(SagaRetries retries) => With(saga => saga.Retrying(retries));

    /// <inheritdoc cref="SagaDefinition.When"/>
    public SagaDefinition<TState> When(Func<TState, bool> condition) => With(saga => saga.When(Of(condition)));

    /// <inheritdoc cref="SagaDefinition.AsPivot"/>
    public SagaDefinition<TState> AsPivot() => With(saga => saga.AsPivot());

    /// <inheritdoc cref="SagaDefinition.Parallel"/>
    public SagaDefinition<TState> Parallel(Func<SagaDefinition<TState>, SagaDefinition<TState>> steps) =>
        steps(this).With(all => _definition.Parallel(_ => all));

    /// <inheritdoc cref="SagaDefinition.Sleep"/>
    public SagaDefinition<TState> Sleep(string name, TimeSpan duration) => With(saga => saga.Sleep(name, duration));

    /// <inheritdoc cref="SagaDefinition.SleepUntil"/>
    public SagaDefinition<TState> SleepUntil(string name, Func<TState, DateTimeOffset> time) =>
        With(saga => saga.SleepUntil(name, Of(time)));

    /// <inheritdoc cref="SagaDefinition.WaitForSignal"/>
    public SagaDefinition<TState> WaitForSignal(string name, TimeSpan? timeout = null, bool continueOnTimeout = false) =>
        With(saga => saga.WaitForSignal(name, timeout, continueOnTimeout));

    /// <inheritdoc cref="SagaDefinition.WaitForEvent"/>
    public SagaDefinition<TState> WaitForEvent(
        string name, string topic, string type, Func<TState, string>? key = null, TimeSpan? timeout = null,
        bool continueOnTimeout = false) =>
        With(saga => saga.WaitForEvent(name, topic, type, key is null ? null : Of(key), timeout, continueOnTimeout));

    /// <summary>Adds a step that runs a registered definition as a child saga; without <paramref name="input"/>, on this state.</summary>
    public SagaDefinition<TState> Child(string name, string definition, Func<TState, object>? input = null, TimeSpan? timeout = null) =>
        With(saga => saga.Child(name, definition, Of(state => _json.TextOf(input?.Invoke(state) ?? state)), timeout));

    /// <summary>
    /// Takes the output of the last step into the state: the data of its signal or event, or the outputs of its child by step. The function
    /// runs whenever the state is needed, and must depend on its arguments alone. If it throws, the step fails.
    /// </summary>
    public SagaDefinition<TState> Receiving<TData>(Func<TState, TData, TState> apply)
    {
        if (_definition.Steps is not [.., var last])
        {
            throw new ArgumentException($"saga definition '{_definition.Name}': add the step first");
        }

        var next = Changing(last.Name, (state, output) => apply(state, _json.Read<TData>(output)));
        next._received = [.. _received, (last.Name, typeof(TData))];
        return next;
    }

    internal SagaDefinition Build(SagaServices? services)
    {
        _ensure?.Invoke(services!);
        var fold = NewFold();
        var types = new Lazy<TypeChanges>(NewTypeChanges);
        return _definition with
        {
            Services = services,
            State = fold.StateOf,
            Conflict = fold.ConflictOf,
            Baseline = input => BaselineOf(input, types.Value),
            UnstoredDefaults = new InitialState<TState>(_json).NoteOnUnstored,
            CheckStored = context => CheckStored(context, types.Value),
            TakesOutputOf = step => _changes.Any(change => change.Step == step),
            UseValues = UseValues,
        };
    }

    // Only the finished definition knows the later steps, whose changes a compensation sees.
    private static TState State(SagaStepContext context) => (TState)context.Evaluate(context.Definition!.State!);

    private static Func<SagaStepContext, T> Of<T>(Func<TState, T> function) => context => function(State(context));

    private SagaDefinition<TState> Changing(string step, Func<TState, string, TState> apply)
    {
        var next = With(saga => saga);
        next._changes = [.. _changes, (step, apply)];
        return next;
    }

    private StateFold<TState> NewFold() => new(_json, _definition.Steps, _changes);

    private TState Fold(SagaStepContext context) => NewFold().StateOf(context);

    private void UseValues(ValueSerializer application)
    {
        _json.Use(application);
        try
        {
            _json.Values.Check(typeof(TState));
        }
        catch (JsonException cause)
        {
            throw new ArgumentException($"saga definition '{_definition.Name}': {cause.Message}", cause);
        }
    }

    private TypeChanges NewTypeChanges()
    {
        var received = _received.DistinctBy(each => each.Step).Where(each => each.Data != typeof(Client.Bytes));
        return new(ShapeOf(typeof(TState)), received.ToDictionary(each => each.Step, each => ShapeOf(each.Data)), _actions);

        TypeShape ShapeOf(Type type) => new(_json.Values.ContractOf(type));
    }

    private JsonObject BaselineOf(string input, TypeChanges types)
    {
        // A state that cannot be stored is refused now, and not after its first action.
        _json.Values.WriteReadable(_json.Read<TState>(input));
        var baseline = new InitialState<TState>(_json).BaselineOf(input);
        types.RecordIn(baseline);
        return baseline;
    }

    private StoredState CheckStored(SagaStepContext context, TypeChanges types)
    {
        var found = types.In(context);
        if (found.Problem is not null)
        {
            return found;
        }

        // The output of an untyped action was never checked, so it says nothing of an earlier type.
        var untyped = _definition.Steps.Where(step => step.IsCall).Select(step => step.Name).Except(_actions);
        Fold(context with { Outputs = context.Outputs.ExceptBy(untyped, output => output.Key).ToDictionary() });
        return found;
    }

    private string? ProblemWith(string? input)
    {
        try
        {
            _ = input is null ? null : _json.Read<TState>(input);
            return null;
        }
        catch (Exception cause) when (cause is JsonException or ArgumentException or NotSupportedException or TargetInvocationException)
        {
            return $"the input is no {typeof(TState).Name}: {cause.Message}";
        }
    }
}
