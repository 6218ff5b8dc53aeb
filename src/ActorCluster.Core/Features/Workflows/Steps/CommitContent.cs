using System.Text.Json;

namespace ActorCluster.Core.Workflows.Steps;

/// <summary>The streams that a workflow's commit reads or appends to, and the types of its events.</summary>
internal sealed record CommitContent(IReadOnlyList<(string Topic, string Key)> Streams, IReadOnlyList<string> EventTypes)
{
    private static readonly CommitContent Empty = new([], []);

    /// <param name="input">The commit's JSON in the history. A worker can send any text, which then has no content.</param>
    public static CommitContent Of(string? input)
    {
        try
        {
            return input is null ? Empty : Read(JsonElement.Parse(input));
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException)
        {
            return Empty;
        }
    }

    /// <exception cref="InvalidOperationException">A value has another type than in a commit.</exception>
    private static CommitContent Read(JsonElement json)
    {
        var commit = json.ValueKind == JsonValueKind.Array ? json.EnumerateArray().Single() : json;
        var batches = Items(commit, "publish").ToList();
        var appended = from batch in batches
                       from stream in Field(batch, "expectedVersions")?.EnumerateObject() ?? Enumerable.Empty<JsonProperty>()
                       select (Text(batch, "topic"), stream.Name);
        var read = Items(commit, "streamConditions").Select(each => (Text(each, "topic"), Text(each, "key")));
        var types = batches.SelectMany(batch => Items(batch, "events")).Select(each => Text(each, "type"));
        return new([.. appended.Union(read)], [.. types.Where(type => type != "")]);
    }

    private static JsonElement? Field(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    private static IEnumerable<JsonElement> Items(JsonElement json, string name) =>
        Field(json, name)?.EnumerateArray() ?? Enumerable.Empty<JsonElement>();

    private static string Text(JsonElement json, string name) => Field(json, name)?.GetString() ?? "";
}
