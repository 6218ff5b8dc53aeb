using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values;

namespace ActorCluster.ReadModels.Parameters;

/// <summary>A parameter that is an object around one value, as a typed ID is, or a list of them. A column may hold either form.</summary>
/// <param name="Json">The parameter as it was sent.</param>
/// <param name="Inner">The value inside. For a list, a JSON list of the values inside, followed by the objects.</param>
/// <param name="IsList">Whether it is a list.</param>
internal sealed record WrappedValue(string Json, object? Inner, bool IsList)
{
    /// <summary>Null for any other object or list.</summary>
    public static WrappedValue? Of(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Array)
        {
            return Inside(json) is { } inner ? new(json.GetRawText(), ParameterValues.Of(inner), IsList: false) : null;
        }

        if (json.GetArrayLength() == 0 || json.EnumerateArray().Any(item => Inside(item) is null))
        {
            return null;
        }

        var both = json.EnumerateArray().Select(item => Inside(item)!.Value).Concat(json.EnumerateArray());
        return new(json.GetRawText(), $"[{string.Join(',', both.Select(item => item.GetRawText()))}]", IsList: true);
    }

    /// <summary>Makes comparisons use the values inside, which it adds to <paramref name="values"/>. Functions get the JSON.</summary>
    public static string Unwrap(string sql, Dictionary<string, object?> values)
    {
        if (!values.Values.Any(value => value is WrappedValue))
        {
            return sql;
        }

        var tokens = new SqlTokens(sql);
        for (var at = 0; at < tokens.Count; at++)
        {
            if (values.GetValueOrDefault(tokens[at]) is not WrappedValue wrapped || (wrapped.IsList && tokens.JsonListOwnerAt(at) is null))
            {
                continue;
            }

            var (inner, comparison) = ($"{tokens[at]}$inner", tokens.ComparisonAt(at));
            values[inner] = wrapped.Inner;
            if (comparison is { IsOrdering: false })
            {
                var other = $"{tokens[comparison.Column]} {comparison.Operator} {inner}";
                tokens.Surround(comparison.First, comparison.Last, "(", $" {(comparison.IsInequality ? "AND" : "OR")} {other})");
            }
            else if (comparison is not null || wrapped.IsList)
            {
                tokens.Replace(at, inner);
            }
            else if (tokens.ListOwnerAt(at) is not null)
            {
                tokens.Surround(at, at, "", $", {inner}");
            }
        }

        return tokens.ToString();
    }

    private static JsonElement? Inside(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object || json.GetPropertyCount() != 1)
        {
            return null;
        }

        var only = json.EnumerateObject().First().Value;
        return only.ValueKind switch
        {
            JsonValueKind.Number => only,
            JsonValueKind.String => JsonElement.Parse(JsonSurrogates.EscapeHalves(((Bytes)only.GetRawText()).Memory).Span),
            _ => Inside(only),
        };
    }
}
