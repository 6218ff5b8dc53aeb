using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Core.Records;
using static ActorCluster.Sagas.Definitions.SagaFields;

namespace ActorCluster.Sagas.Definitions;

/// <summary>A step of a definition in JSON, and where it stands there.</summary>
internal readonly record struct PlacedStep(JsonObject Fields, string Place);

/// <summary>
/// Unrolls the steps with <c>forEach</c>. The lists are part of the input, so a saga's steps are fixed at its start, and the rules see a
/// plain row of steps. With two items:
/// <code>
/// { "name": "reserve", "forEach": "{input.items}", … "{item.sku}" … }  →  reserve-0 … "{input.items[0].sku}" …
///                                                                         reserve-1 … "{input.items[1].sku}" …
/// "{outputs.reserve.id}" in a step over the same list                  →  "{outputs.reserve-1.id}", of its own item
/// "{outputs.reserve.id}" in any other step                             →  ["{outputs.reserve-0.id}", "{outputs.reserve-1.id}"]
/// </code>
/// </summary>
internal sealed partial class SagaLoops
{
    /// <summary>Each transition rewrites the saga's row, so the work grows with the square of this.</summary>
    public const int MaxItems = 256;

    private const string ForEach = "forEach";

    private readonly List<Loop> _loops;

    private SagaLoops(List<Loop> loops) => _loops = loops;

    /// <summary>The lengths by which a definition is checked before it has an input. Two items show what must not be repeated.</summary>
    public int[] SampleCounts => [.. _loops.Select(_ => 2)];

    /// <returns>Null if no step has <c>forEach</c>.</returns>
    /// <exception cref="FormatException">A <c>forEach</c> is invalid.</exception>
    public static SagaLoops? In(IEnumerable<PlacedStep> steps) =>
        steps.Where(step => step.Fields.ContainsKey(ForEach)).Select(Read).ToList() is [_, ..] loops ? new(loops) : null;

    /// <summary>Whether a step of a definition is a loop that is unrolled into the saga's step of this name.</summary>
    public static bool IsLoopOf(JsonNode step, string name) =>
        step[ForEach] is not null && ItemSuffix().Replace(name, "") == (string?)step["name"];

    /// <summary>The length of each loop's list.</summary>
    /// <exception cref="FormatException">A list is missing or too long.</exception>
    public int[] CountsIn(string input)
    {
        using var document = JsonDocument.Parse(input);
        return [.. _loops.Select(loop => JsonPath.Parse(loop.List["input".Length..]).Find(document.RootElement) switch
        {
            { ValueKind: JsonValueKind.Array } list when list.GetArrayLength() is var count => count <= MaxItems
                ? count
                : throw new FormatException($"{loop.Place}.forEach: {{{loop.List}}} has {count} items, and the limit is {MaxItems}"),
            _ => throw new FormatException($"{loop.Place}.forEach: the input has no list at {{{loop.List}}}"),
        })];
    }

    /// <summary>The steps that stand for one step of the definition.</summary>
    /// <exception cref="FormatException">The step uses the outputs of a loop where no list can stand.</exception>
    public IEnumerable<PlacedStep> Unroll(PlacedStep step, int[] counts)
    {
        var at = _loops.FindIndex(each => each.Place == step.Place);
        if (at < 0)
        {
            return [step with { Fields = (JsonObject)new Copier(_loops, counts, null, 0, step.Place).Copy(step.Fields, false)! }];
        }

        var loop = _loops[at];
        return counts[at] == 0 ? [step with { Fields = Skipped(loop.Name) }] : Enumerable.Range(0, counts[at]).Select(index =>
        {
            var fields = (JsonObject)new Copier(_loops, counts, loop.List, index, step.Place).Copy(step.Fields, false)!;
            fields.Remove(ForEach);
            fields["name"] = $"{loop.Name}-{index}";
            return step with { Fields = fields };
        });
    }

    private static Loop Read(PlacedStep step)
    {
        var (fields, place) = step;
        var text = Text(fields, ForEach, place);
        var list = SagaTemplate.Placeholder().Match(text);
        if (list.Length != text.Length || !text.StartsWith("{input", StringComparison.Ordinal) || !SagaTemplate.HasReadablePath(list))
        {
            throw new FormatException(
                $"{place}.forEach: give a list in the input, such as {{input.items}}; for a list in an output, pass it to a child saga");
        }

        return fields["pivot"] is not null && Flag(fields, "pivot", place)
            ? throw new FormatException($"{place}: a step with forEach cannot be the pivot")
            : new(Text(fields, "name", place), list.Groups[1].Value, place);
    }

    /// <summary>An empty list leaves one step that never runs, because a saga needs at least one.</summary>
    private static JsonObject Skipped(string name) =>
        new() { ["name"] = name, ["sleep"] = "0s", ["when"] = new JsonObject { ["value"] = "{saga.id}", ["exists"] = false } };

    [GeneratedRegex(@"\{(?:index|item(?<path>[.\[][^{}]*)?|outputs\.(?<step>[^{}.\[]+)(?<path>[^{}]*))\}")]
    private static partial Regex Replaced();

    [GeneratedRegex(@"-[0-9]+\z")]
    private static partial Regex ItemSuffix();

    /// <param name="Name">The step.</param>
    /// <param name="List">Its list, such as <c>input.items</c>.</param>
    /// <param name="Place">Where the step stands.</param>
    private sealed record Loop(string Name, string List, string Place);

    /// <summary>Copies a step for one item. Without a list, the step is not a loop itself.</summary>
    private sealed class Copier(List<Loop> loops, int[] counts, string? list, int index, string place)
    {
        /// <param name="node">A part of the step.</param>
        /// <param name="isData">Whether any JSON can stand here, and not only a string.</param>
        public JsonNode? Copy(JsonNode? node, bool isData) => node switch
        {
            JsonObject fields => new JsonObject(fields.Select(each => KeyValuePair.Create(each.Key, Copy(each.Key, each.Value, isData)))),
            JsonArray items => new JsonArray([.. items.Select(item => Copy(item, isData))]),
            JsonValue value when value.TryGetValue(out string? text) => (isData ? Whole(text) : null) ?? Replaced().Replace(text, TextOf),
            _ => node?.DeepClone(),
        };

        /// <summary>An inline child has an input and steps of its own.</summary>
        private JsonNode? Copy(string name, JsonNode? value, bool isData) => !isData && name == "definition" && value is JsonObject
            ? value.DeepClone()
            : Copy(value, isData || name is "body" or "data" or "input" or "value" or "equals");

        /// <summary>The number or the list that a string stands for as a whole; null if it stays a string.</summary>
        private JsonNode? Whole(string text)
        {
            if (text == "{index}" && list is not null)
            {
                return index;
            }

            var match = Replaced().Match(text);
            return match.Length == text.Length && LoopOf(match) is >= 0 and var at && loops[at].List != list
                ? new JsonArray([.. Enumerable.Range(0, counts[at]).Select(each => (JsonNode)OutputOf(match, each))])
                : null;
        }

        private string TextOf(Match match) => (match.Groups["step"].Success, LoopOf(match)) switch
        {
            (true, >= 0 and var at) => loops[at].List == list
                ? OutputOf(match, index)
                : throw new FormatException($"{place}: {match.Value} is a list, which can only be a whole string in a body, data or input"),
            (false, _) when list is not null =>
                match.Value == "{index}" ? index.ToString(CultureInfo.InvariantCulture) : $"{{{list}[{index}]{match.Groups["path"]}}}",
            _ => match.Value,
        };

        private int LoopOf(Match match) => loops.FindIndex(loop => loop.Name == match.Groups["step"].Value);

        private static string OutputOf(Match match, int item) => $"{{outputs.{match.Groups["step"]}-{item}{match.Groups["path"]}}}";
    }
}
