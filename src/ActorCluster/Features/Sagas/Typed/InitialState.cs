using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Sagas.Starting;

namespace ActorCluster.Sagas.Typed;

/// <summary>
/// The state before the first step: the input, and the defaults that its type had at the start. Without those, a default such as
/// <c>Guid.NewGuid()</c> would differ in each attempt.
/// </summary>
/// <remarks>
/// The defaults are in the saga's baseline. A generated value can be missing there: an earlier release has started the saga, a person has
/// changed its input, or a deployment has added a property. The leader then records it in the history, which every release can store.
/// </remarks>
internal sealed class InitialState<TState>(StateJson<TState> json)
    where TState : class
{
    /// <summary>Begins such a line of the history. Stored histories hold this text, so it must not change.</summary>
    private const string Recorded = "generated defaults: ";

    private const string Defaults = "defaults";

    /// <summary>The baseline of a new saga.</summary>
    public JsonObject BaselineOf(string input)
    {
        if (!IsObject(input))
        {
            return [];
        }

        var state = json.Read<TState>(input);
        var written = json.Write(state);
        var paths = StateValues.Absent(written, JsonElement.Parse(input)).Union(Generated(state, written, json.Read<TState>(input)));
        return StateValues.Pick(written, paths) is { Count: > 0 } defaults ? new() { [Defaults] = defaults } : [];
    }

    public TState Read(SagaStepContext context)
    {
        var state = json.Read<TState>(context.Input);
        if (StoredIn(context) is not { Count: > 0 } stored)
        {
            return state;
        }

        var written = json.Write(state);
        var restored = StateValues.With(written, stored);
        if (context.History.Any(entry => entry is { Outcome: "mended", Error: not SagaInterventions.LateSkip }
            && !entry.Error.StartsWith(Recorded, StringComparison.Ordinal)))
        {
            // A new input may give a value that was a default, or one from which a default is derived.
            restored = StateValues.With(written, StateValues.Pick(restored, Generated(state, written, json.Read<TState>(context.Input))));
        }

        return StateJson<TState>.Changes(written, restored) is { Count: > 0 } changes ? json.Merge(state, JsonText.Of(changes)) : state;
    }

    /// <summary>The line of the history that fixes the generated values which are not stored yet; null if there are none.</summary>
    public string? NoteOnUnstored(SagaStepContext context)
    {
        var state = Read(context);
        var written = json.Write(state);
        var paths = Generated(state, written, Read(context)).Except(StoredIn(context).Select(value => value.Key));
        return StateValues.Pick(written, paths) is { Count: > 0 } values ? Recorded + JsonText.Of(values) : null;
    }

    /// <summary>A definition without actions may have a list as its state.</summary>
    private static bool IsObject(string input) => input.AsSpan().TrimStart().StartsWith('{');

    public static List<KeyValuePair<string, JsonNode?>> StoredIn(SagaStepContext context) =>
    [
        .. SagaBaseline.Find(context.Baseline, Defaults)?.AsObject() ?? [],
        .. context.History.Where(entry => entry.Outcome == "mended" && entry.Error.StartsWith(Recorded, StringComparison.Ordinal))
            .SelectMany(entry => JsonNode.Parse(entry.Error[Recorded.Length..])!.AsObject()),
    ];

    /// <summary>The values that differ in a second reading. Those that differ in each writing, as by encryption, do not.</summary>
    private IEnumerable<string> Generated(TState state, JsonObject written, TState second) =>
        StateValues.Differing(written, json.Write(second)).ToList() is { Count: > 0 } paths
            ? paths.Except(StateValues.Differing(written, json.Write(state)))
            : [];
}
