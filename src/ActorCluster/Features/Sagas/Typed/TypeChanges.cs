using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Sagas.Starting;

namespace ActorCluster.Sagas.Typed;

/// <summary>
/// Finds the changes of a definition's types that would give a running saga wrong values. A member that is gone while another is new
/// counts as renamed. A member that is only added or only removed changes no other value.
/// </summary>
/// <param name="state">The shape of the state.</param>
/// <param name="received">The shapes of the signals, events and children's outputs that the state takes, by step.</param>
/// <param name="actions">The steps whose outputs are members of the state.</param>
internal sealed class TypeChanges(TypeShape state, IReadOnlyDictionary<string, TypeShape> received, IReadOnlyList<string> actions)
{
    private const string Shapes = "shapes";

    /// <summary>The key of the state's shape. No step has this name.</summary>
    private const string OfState = "";

    private readonly JsonElement _shapes =
        JsonSerializer.SerializeToElement(received.Prepend(new(OfState, state)).ToDictionary(each => each.Key, each => each.Value.Json));

    public void RecordIn(JsonObject baseline) => baseline[Shapes] = JsonObject.Create(_shapes);

    public StoredState In(SagaStepContext context)
    {
        var recorded = SagaBaseline.Find(context.Baseline, Shapes)?.Deserialize<JsonElement>();
        if (recorded is { } shapes && JsonElement.DeepEquals(shapes, _shapes))
        {
            return default;
        }

        // An output with a note is left out: a person has given it, or the history names its loss already.
        var saga = context.Saga!;
        var written = saga.History.Where(entry => entry is { Outcome: "succeeded", Compensating: false, Error: "" })
            .Select(entry => saga.Steps[entry.Step]).Intersect(actions).Select(OutputOf);
        var findings = received.Select(each => Compare(each.Value, Earlier(each.Key), [OutputOf(each.Key)], [], []))
            .Prepend(Compare(state, Earlier(OfState), [context.Input, .. actions.Select(OutputOf)], [.. written], DefaultsIn(context)))
            .ToList();
        return new(findings.Find(each => each.Problem is not null).Problem, findings[0].LostProperty);

        string OutputOf(string step) => context.Outputs.GetValueOrDefault(step, "");

        JsonElement? Earlier(string key) => recorded is { } all && all.TryGetProperty(key, out var shape) ? shape : null;
    }

    /// <summary>The paths of the stored defaults, such as generated IDs. An empty default is no loss.</summary>
    private static IEnumerable<string> DefaultsIn(SagaStepContext context) =>
        from stored in InitialState<object>.StoredIn(context)
        where stored.Value?.ToJsonString() is not (null or "0" or "false" or "\"\"" or "[]" or "{}")
        select string.Join('.', stored.Key.Split('/').Where(part => !part.All(char.IsAsciiDigit)));

    /// <param name="earlier">Null for a saga of an earlier release. Then only <paramref name="written"/> shows what the type had.</param>
    /// <param name="stored">All JSON for this type. That of callers may have members that the type never had.</param>
    /// <param name="written">The part of it that the type itself has written.</param>
    private static StoredState Compare(TypeShape now, JsonElement? earlier, string[] stored, string[] written, IEnumerable<string> defaults)
    {
        var values = stored.SelectMany(now.ValuesIn).ToList();
        var lost = written.SelectMany(now.ValuesIn).Where(value => value is { IsNull: false, Member: null }).Select(value => value.Path);
        var known = values.Select(value => value.Path);
        List<string> causes = [];
        if (earlier is { } shape)
        {
            // A member without a getter has [JsonIgnore], which says that its value is dropped on purpose.
            var wereRead = TypeShape.ReadPathsOf(shape);
            var unread = values.Where(value => !value.IsNull && value.Member is null or { Get: not null })
                .Where(value => value.Member is null or { IsExtensionData: true } || !TypeFields.IsRead(value.Member))
                .Where(value => value.Member is null || !ComputedMembers.MayShowHiddenData(value.Member));
            lost = unread.Select(value => value.Path).Concat(defaults.Where(path => !now.Has(path))).Where(wereRead.Contains)
                .Concat(lost.Where(path => !shape.TryGetProperty(path, out _)));
            known = wereRead;
            if (now.RenumberedSince(shape) is { } renumbered)
            {
                causes.Add(renumbered);
            }
        }

        var gone = lost.FirstOrDefault();
        if (gone is not null && now.ReadPaths.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } added)
        {
            causes.Insert(0, $"it no longer has '{gone}', and '{added}' is new");
        }

        return causes.Count > 0 ? new(string.Join("; ", causes), null) : new(null, gone);
    }
}
