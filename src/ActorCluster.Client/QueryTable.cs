using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client;

/// <summary>The answer to a query.</summary>
public sealed class QueryTable
{
    private static readonly JsonSerializerOptions RowOptions = new(JsonSerializerDefaults.Web)
    {
        Converters =
        {
            new FlagConverter(),
            new TimeConverter<DateTime>(text => text.Deserialize<DateTime>()),
            new TimeConverter<DateTimeOffset>(InstantOf),
            new JsonStringEnumConverter(),
        },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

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

    /// <summary>
    /// The rows as objects. A column such as <c>order_id</c> fills the property <c>OrderId</c>, and a decimal keeps all digits.
    /// </summary>
    /// <exception cref="JsonException">A value does not fit its property.</exception>
    public IReadOnlyList<T> As<T>() => RowsAs<T>(Columns, _rows.EnumerateArray().Select(row => row.EnumerateArray().Cast<object?>()));

    internal static IReadOnlyList<T> RowsAs<T>(IReadOnlyList<string> columns, IEnumerable<IEnumerable<object?>> rows)
    {
        var properties = RowOptions.GetTypeInfo(typeof(T)).Properties.Select(each => each.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var names = columns.Select(name => properties.TryGetValue(name.Replace("_", ""), out var property) ? property : name).ToList();
        var objects = rows.Select(row => names.Zip(row).DistinctBy(cell => cell.First).ToDictionary());
        return JsonSerializer.Deserialize<List<T>>(JsonSerializer.SerializeToUtf8Bytes(objects), RowOptions)!;
    }

    private static object? ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.Number => value.TryGetInt64(out var whole) ? whole : (object)value.GetDouble(),
        _ => value.ToString(),
    };

    /// <summary>SQLite's functions give UTC without saying so.</summary>
    private static DateTimeOffset InstantOf(JsonElement text) => text.Deserialize<DateTime>() is { Kind: DateTimeKind.Unspecified } time
        ? new DateTimeOffset(time, TimeSpan.Zero)
        : text.Deserialize<DateTimeOffset>();

    /// <summary>Both databases write a space between date and time, where JSON has a T.</summary>
    private sealed class TimeConverter<T>(Func<JsonElement, T> read) : JsonConverter<T>
        where T : struct
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            read(JsonSerializer.SerializeToElement(reader.GetString()?.Replace(' ', 'T')));

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value);
    }

    /// <summary>Answers have 1 and 0 for true and false.</summary>
    private sealed class FlagConverter : JsonConverter<bool>
    {
        public override bool Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetInt64() != 0;

        public override void Write(Utf8JsonWriter writer, bool value, JsonSerializerOptions options) => writer.WriteBooleanValue(value);
    }
}
