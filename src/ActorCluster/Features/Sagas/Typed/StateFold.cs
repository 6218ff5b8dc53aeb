using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Sagas.Typed;

/// <summary>Applies the outputs of steps to the initial state in the order of the definition, and finds changes that this loses.</summary>
internal sealed class StateFold<TState>
    where TState : class
{
    private readonly StateJson<TState> _json;
    private readonly InitialState<TState> _initial;
    private readonly ILookup<string, Func<TState, string, TState>> _changes;

    /// <summary>The steps that change the state. Those of one stage run in parallel.</summary>
    private readonly List<List<string>> _stages = [];

    public StateFold(
        StateJson<TState> json, IEnumerable<SagaStep> steps, IEnumerable<(string Step, Func<TState, string, TState> Apply)> changes)
    {
        (_json, _initial, _changes) = (json, new(json), changes.ToLookup(change => change.Step, change => change.Apply));
        foreach (var step in steps)
        {
            if (!step.IsParallel)
            {
                _stages.Add([]);
            }

            if (_changes.Contains(step.Name))
            {
                _stages[^1].Add(step.Name);
            }
        }
    }

    public TState StateOf(SagaStepContext context) => Before(_stages.Count, context);

    /// <summary>Says which change is lost between the context's step and a step beside it; null if none is.</summary>
    public string? ConflictOf(SagaStepContext context)
    {
        var stage = _stages.FindIndex(steps => steps.Contains(context.Step));
        if (stage < 0 || _stages[stage].FindAll(context.Outputs.ContainsKey) is not { Count: > 1 } done)
        {
            return null;
        }

        // The functions of an application may change a state in place, so each use reads its own.
        TState Start() => Before(stage, context);
        var merged = Start();
        var before = _json.Write(merged);
        List<(string Step, JsonObject Changes)> earlier = [];
        foreach (var step in done)
        {
            var changes = StateJson<TState>.Changes(before, _json.Write(Apply(Start(), step, context)));
            merged = Apply(merged, step, context);
            var after = _json.Write(merged);
            foreach (var other in earlier.Where(other => step == context.Step || other.Step == context.Step))
            {
                // A function that builds on the earlier change, such as one that adds to a list, gives another value than it does alone.
                var lost = changes.Select(change => change.Key).Where(name =>
                    other.Changes.ContainsKey(name) && JsonNode.DeepEquals(changes[name], after[name])
                    && !IsSameAssignment(merged, name, changes[name], other.Changes[name]) && !IsComputed(Start(), changes, name));
                if (string.Join("', '", lost) is { Length: > 0 } names)
                {
                    return $"{ParallelChanges.Conflict}'{other.Step}' and '{step}' have both changed '{names}'";
                }
            }

            earlier.Add((step, changes));
        }

        return null;
    }

    /// <summary>Equal numbers and collections do not count: two steps that each add 10 to a total give the same value.</summary>
    private static bool IsSameAssignment(TState state, string name, JsonNode? one, JsonNode? other) =>
        JsonNode.DeepEquals(one, other) && one?.GetValueKind() switch
        {
            JsonValueKind.Object or JsonValueKind.Array => false,
            JsonValueKind.Number => state.GetType().GetProperties().Any(property =>
                property.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                && (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType) is { IsEnum: true } type
                && !type.IsDefined(typeof(FlagsAttribute), inherit: false)),
            _ => true,
        };

    /// <summary>Whether a property follows from the other changes, or differs each time that it is written.</summary>
    private bool IsComputed(TState state, JsonObject changes, string name)
    {
        var others = changes.DeepClone().AsObject();
        others.Remove(name);
        try
        {
            var changed = _json.Merge(state, JsonText.Of(others));
            var value = _json.Write(changed)[name];
            return JsonNode.DeepEquals(value, changes[name]) || !JsonNode.DeepEquals(value, _json.Write(changed)[name]);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return false; // The type refuses the other changes without this one, so it reads the property.
        }
    }

    private TState Before(int stage, SagaStepContext context)
    {
        var state = _initial.Read(context);
        foreach (var steps in _stages.Take(stage))
        {
            var ordered = steps.Count > 1 ? ParallelChanges.InOrder(steps, context) : steps;
            state = ordered.Aggregate(state, (before, step) => Apply(before, step, context));
        }

        return state;
    }

    private TState Apply(TState state, string step, SagaStepContext context) =>
        context.Outputs.TryGetValue(step, out var output) ? _changes[step].Aggregate(state, (each, apply) => apply(each, output)) : state;
}
