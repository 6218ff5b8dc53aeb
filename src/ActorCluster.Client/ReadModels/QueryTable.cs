using System.Text.Json;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>The answer to a query.</summary>
public sealed class QueryTable
{
    private readonly JsonElement _rows;

    internal QueryTable(JsonElement json)
    {
        _rows = json.GetProperty("rows");
        Stale = json.TryGetProperty("stale", out var stale) ? [.. stale.EnumerateArray().Select(name => name.GetString()!)] : [];
        Skipped = json.TryGetProperty("skipped", out var skipped) ? skipped.Deserialize<Dictionary<string, long>>()! : [];
        Columns = [.. json.GetProperty("columns").EnumerateArray().Select(column => column.GetString()!)];
        Rows = [.. json.GetProperty("rows").EnumerateArray().Select(row => (IReadOnlyList<object?>)[.. row.EnumerateArray().Select(ValueOf)])];
        IsTruncated = json.GetProperty("truncated").GetBoolean();
    }

    /// <summary>The names of the columns.</summary>
    public IReadOnlyList<string> Columns { get; }

    /// <summary>The rows. A value is a <see cref="long"/>, a <see cref="double"/>, a <see cref="string"/> or null.</summary>
    public IReadOnlyList<IReadOnlyList<object?>> Rows { get; }

    /// <summary>Whether there are more rows than a node answers with.</summary>
    public bool IsTruncated { get; }

    /// <summary>In a local read: the read models that are paused or stand still, so that the rows lack their latest changes.</summary>
    public IReadOnlyList<string> Stale { get; }

    /// <summary>The read models of this query that have skipped events, and how many: the rows lack those.</summary>
    public IReadOnlyDictionary<string, long> Skipped { get; }

    /// <summary>How many rows the caller expects at most. A result that is cut before that is incomplete.</summary>
    internal int WantedRows { get; init; }

    internal ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>
    /// The rows as objects. A column such as <c>order_id</c> fills the property <c>OrderId</c>, and a decimal keeps all digits. A tuple
    /// takes the columns in order, and a simple type such as <see cref="Guid"/> takes the only column.
    /// </summary>
    /// <exception cref="JsonException">A value does not fit its property.</exception>
    /// <exception cref="InvalidOperationException">The node's row limit has cut the result, and the query did not ask for that.</exception>
    public IReadOnlyList<T> As<T>()
    {
        if (IsTruncated && Rows.Count < WantedRows)
        {
            throw new InvalidOperationException(
                $"the query has more than {Rows.Count} rows: read pages with LIMIT, pass maxRows: {Rows.Count} to accept a part, "
                + "or raise actorcluster.queries.max-rows");
        }

        return SqlValues.Of(Values).Rows<T>(Columns, _rows.EnumerateArray().Select(row => row.EnumerateArray().Cast<object?>()));
    }

    private static object? ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.Number => value.TryGetInt64(out var whole) ? whole : (object)value.GetDouble(),
        _ => value.ToString(),
    };
}
