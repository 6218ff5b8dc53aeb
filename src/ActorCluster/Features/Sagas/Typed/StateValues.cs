using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Sagas.Typed;

/// <summary>Finds and sets single values in the JSON of a state, by JSON Pointers (RFC 6901) such as <c>/lines/0/id</c>.</summary>
internal static class StateValues
{
    /// <summary>The values of a state that its input does not mention.</summary>
    public static IEnumerable<string> Absent(JsonNode? state, JsonElement input, string path = "")
    {
        if (state is JsonArray items && input.ValueKind == JsonValueKind.Array)
        {
            return items.Zip(input.EnumerateArray()).SelectMany((pair, at) => Absent(pair.First, pair.Second, $"{path}/{at}"));
        }

        if (state is not JsonObject fields || input.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        var given = input.EnumerateObject().ToLookup(each => each.Name, each => each.Value, StringComparer.OrdinalIgnoreCase);
        return fields.Where(each => each.Value is not null).SelectMany(each =>
            given.Contains(each.Key) ? Absent(each.Value, given[each.Key].Last(), Below(path, each.Key)) : [Below(path, each.Key)]);
    }

    /// <summary>The innermost values that differ.</summary>
    public static IEnumerable<string> Differing(JsonNode? one, JsonNode? other, string path = "") => (one, other) switch
    {
        _ when JsonNode.DeepEquals(one, other) => [],
        (JsonArray left, JsonArray right) when left.Count == right.Count =>
            left.SelectMany((item, at) => Differing(item, right[at], $"{path}/{at}")),
        (JsonObject left, JsonObject right) when path.Length == 0 || left.All(each => right.ContainsKey(each.Key)) =>
            left.SelectMany(each => Differing(each.Value, right[each.Key], Below(path, each.Key))),
        _ => [path],
    };

    /// <summary>Copies of some values, by path.</summary>
    public static JsonObject Pick(JsonObject state, IEnumerable<string> paths) =>
        new(paths.Select(path => KeyValuePair.Create(path, Find(state, path)?.DeepClone())));

    /// <summary>A copy of a state with other values. A path that the state no longer has is left out.</summary>
    public static JsonObject With(JsonObject state, IEnumerable<KeyValuePair<string, JsonNode?>> values)
    {
        var copy = state.DeepClone().AsObject();
        foreach (var (path, value) in values)
        {
            var last = path.LastIndexOf('/');
            var name = Unescape(path[(last + 1)..]);
            switch (Find(copy, path[..last]))
            {
                case JsonObject fields when fields.ContainsKey(name):
                    fields[name] = value?.DeepClone();
                    break;
                case JsonArray items when IndexIn(items, name) is { } at:
                    items[at] = value?.DeepClone();
                    break;
            }
        }

        return copy;
    }

    private static JsonNode? Find(JsonNode? state, string path) => path.Split('/').Skip(1).Aggregate(state, (node, name) => node switch
    {
        JsonObject fields => fields[Unescape(name)],
        JsonArray items when IndexIn(items, name) is { } at => items[at],
        _ => null,
    });

    private static int? IndexIn(JsonArray items, string name) =>
        int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var at) && at < items.Count ? at : null;

    private static string Below(string path, string name) => $"{path}/{name.Replace("~", "~0").Replace("/", "~1")}";

    private static string Unescape(string name) => name.Replace("~1", "/").Replace("~0", "~");
}
