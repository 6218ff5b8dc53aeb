using System.Text.Json.Nodes;

namespace ActorCluster.Sagas.Definitions;

/// <summary>Reads the fields of a definition in JSON. Each method throws a <see cref="FormatException"/> that names the place.</summary>
internal static class SagaFields
{
    /// <summary>An object with none but the given fields; null: with any.</summary>
    public static JsonObject Object(JsonNode? node, string place, string[]? fields)
    {
        var found = node as JsonObject ?? throw new FormatException($"{place}: an object is needed");
        var unknown = fields is null ? null : found.Select(field => field.Key).FirstOrDefault(name => !fields.Contains(name));
        return unknown is null
            ? found
            : throw new FormatException($"{place}: '{unknown}' is not known; there are {string.Join(", ", fields!)}");
    }

    public static IEnumerable<(JsonNode? Item, string Place)> Items(JsonNode? node, string place, string what) =>
        node is JsonArray { Count: > 0 } items
            ? items.Select((item, at) => (item, $"{place}[{at}]"))
            : throw new FormatException($"{place}: a list with at least one {what} is needed");

    public static string Text(JsonObject parent, string name, string place) =>
        parent[name] is JsonValue value && value.TryGetValue(out string? text) && text.Length > 0
            ? text
            : throw new FormatException($"{place}: '{name}' must be a text, and not empty");

    public static string? OptionalText(JsonObject parent, string name, string place) =>
        parent[name] is null ? null : Text(parent, name, place);

    public static int? Count(JsonObject parent, string name, string place) => parent[name] switch
    {
        null => null,
        JsonValue value when value.TryGetValue(out decimal count) && count is >= 1 and <= int.MaxValue && count % 1 == 0 => (int)count,
        _ => throw new FormatException($"{place}: '{name}' must be a whole number from 1"),
    };

    public static bool Flag(JsonObject parent, string name, string place) =>
        parent[name] is JsonValue value && value.TryGetValue(out bool flag)
        ? flag
        : throw new FormatException($"{place}: '{name}' must be true or false");

    public static TimeSpan Duration(JsonObject parent, string name, string place) =>
        DurationText.ParseWithTimeSpans(Text(parent, name, place))
        ?? throw new FormatException($"{place}: '{name}' must be a duration such as 200ms or 5s");

    /// <summary>The fields on attempts that a definition and a step have in common.</summary>
    public static SagaRetries Retries(JsonObject parent, string place, string backoffPlace, string timeout)
    {
        var retries = new SagaRetries
        {
            MaxAttempts = Count(parent, "maxAttempts", place),
            Timeout = parent[timeout] is null ? null : Duration(parent, timeout, place),
        };
        if (parent["backoff"] is null)
        {
            return retries;
        }

        var backoff = Object(parent["backoff"], backoffPlace, ["min", "max", "jitter"]);
        var (min, max) = (Duration(backoff, "min", backoffPlace), Duration(backoff, "max", backoffPlace));
        return retries with
        {
            Backoff = min <= max ? (min, max) : throw new FormatException($"{backoffPlace}: 'max' is shorter than 'min'"),
            Jitter = backoff["jitter"] switch
            {
                null => null,
                JsonValue value when value.TryGetValue(out double share) && share is >= 0 and <= 1 => share,
                _ => throw new FormatException($"{backoffPlace}: 'jitter' must be a number from 0 to 1"),
            },
        };
    }
}
