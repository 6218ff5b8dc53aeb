using System.Text.Json;
using ActorCluster.Client.ReadModels;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>
/// The answer to a query. Its rows cannot be read if a read model has skipped events, or the node's row limit has cut them, unless you call
/// <see cref="AcceptIncomplete"/>.
/// </summary>
public sealed class QueryTable
{
    private readonly JsonElement _rows;
    private readonly IReadOnlyList<IReadOnlyList<object?>> _values;
    private bool _acceptsIncomplete;

    internal QueryTable(JsonElement json)
    {
        _rows = json.GetProperty("rows");
        Stale = json.TryGetProperty("stale", out var stale) ? [.. stale.EnumerateArray().Select(name => name.GetString()!)] : [];
        Skipped = json.TryGetProperty("skipped", out var skipped) ? skipped.Deserialize<Dictionary<string, long>>()! : [];
        Columns = [.. json.GetProperty("columns").EnumerateArray().Select(column => column.GetString()!)];
        _values = [.. _rows.EnumerateArray().Select(row => (IReadOnlyList<object?>)[.. row.EnumerateArray().Select(ValueOf)])];
        IsTruncated = json.GetProperty("truncated").GetBoolean();
    }

    /// <summary>The names of the columns.</summary>
    public IReadOnlyList<string> Columns { get; }

    /// <summary>The rows. A value is a <see cref="long"/>, a <see cref="double"/>, a <see cref="string"/> or null.</summary>
    /// <exception cref="InvalidOperationException">The result is incomplete, and you have not accepted that.</exception>
    public IReadOnlyList<IReadOnlyList<object?>> Rows
    {
        get
        {
            RequireWhole();
            return _values;
        }
    }

    /// <summary>Whether there are more rows than a node answers with.</summary>
    public bool IsTruncated { get; }

    /// <summary>In a local read: the read models that are paused or stand still, so that the rows lack their latest changes.</summary>
    public IReadOnlyList<string> Stale { get; }

    /// <summary>The read models of this query that have skipped events, and how many: the rows lack those.</summary>
    public IReadOnlyDictionary<string, long> Skipped { get; }

    /// <summary>How many rows the caller expects at most. A result that is cut before that is incomplete.</summary>
    internal int WantedRows { get; init; }

    internal ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>The same answer, whose rows can be read whatever <see cref="IsTruncated"/> and <see cref="Skipped"/> report.</summary>
    public QueryTable AcceptIncomplete()
    {
        var accepted = (QueryTable)MemberwiseClone();
        accepted._acceptsIncomplete = true;
        return accepted;
    }

    /// <summary>
    /// The rows as objects. A column such as <c>order_id</c> fills the property <c>OrderId</c>, and a decimal keeps all digits. A tuple
    /// takes the columns in order, and a simple type such as <see cref="Guid"/> takes the only column.
    /// </summary>
    /// <exception cref="JsonException">A value does not fit its property.</exception>
    /// <exception cref="InvalidOperationException">The result is incomplete, and you have not accepted that.</exception>
    public IReadOnlyList<T> As<T>()
    {
        RequireWhole();
        return SqlValues.Of(Values).Rows<T>(Columns, _rows.EnumerateArray().Select(row => row.EnumerateArray().Cast<object?>()));
    }

    private static object? ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.Number => value.TryGetInt64(out var whole) ? whole : (object)value.GetDouble(),
        _ => value.ToString(),
    };

    private void RequireWhole()
    {
        var cutAfter = IsTruncated && _values.Count < WantedRows ? _values.Count : (int?)null;
        if (!_acceptsIncomplete && IncompleteResults.Describe(cutAfter, Skipped) is { } gap)
        {
            throw new InvalidOperationException($"{gap}. To read it anyway, call {nameof(AcceptIncomplete)}()");
        }
    }
}
