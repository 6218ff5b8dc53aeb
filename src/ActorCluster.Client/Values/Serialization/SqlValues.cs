using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Adapts a <see cref="ValueSerializer"/> to SQL, which has columns for members and its own forms of flags and times.</summary>
internal sealed class SqlValues(ValueSerializer values)
{
    /// <summary>
    /// A parameter in this form is a local <see cref="DateTime"/>. SQLite's driver stores those without an offset, so the node reads such
    /// stored times at the parameter's offset instead of UTC.
    /// </summary>
    public const string LocalTimeFormat = "yyyy-MM-dd HH:mm:ss.fffffffzzz";

    private static readonly ConditionalWeakTable<ValueSerializer, SqlValues> s_adapted = [];

    private readonly ValueSerializer _values = values.With(
        new Form<bool>(cell => cell.GetInt64() != 0, (writer, flag) => writer.WriteBooleanValue(flag)),
        new Form<decimal>(cell => cell.Deserialize<decimal>(JsonSerializerOptions.Web), WriteWithFraction),
        new Form<DateTime>(cell => IsoOf(cell).GetDateTime(), WriteTime),
        new Form<DateTimeOffset>(cell => InstantOf(IsoOf(cell)), (writer, time) => writer.WriteStringValue(time)));

    public static SqlValues Of(ValueSerializer values) => s_adapted.GetValue(values, each => new(each));

    /// <summary>The JSON of one parameter, or of an object or a dictionary that holds them all.</summary>
    /// <exception cref="JsonException">A member would be lost.</exception>
    public Bytes Write(object? parameters) => _values.Write(parameters);

    /// <summary>Columns fill the members of their names. A tuple takes them in order, and a simple type takes the only one.</summary>
    /// <exception cref="JsonException">A value does not fit its member, or no column fits any member.</exception>
    public IReadOnlyList<T> Rows<T>(IReadOnlyList<string> columns, IEnumerable<IEnumerable<object?>> rows)
    {
        var contract = _values.ContractOf(typeof(T));
        var type = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);
        var isSimple = columns.Count == 1 && (type.IsEnum || type == typeof(bool) || type == typeof(string) || type == typeof(byte[])
            || (TypeFields.IsOfFramework(type) && type.IsAssignableTo(typeof(IFormattable))));
        var names = NamesOf(columns, contract);
        var shaped = rows.Select(row => isSimple ? row.First() : names.Zip(row).DistinctBy(cell => cell.First).ToDictionary());
        return [.. shaped.Select(row => _values.Read<T>(ValueSerializer.Default.WriteUnverified(row, typeof(object)))!)];
    }

    private static List<string> NamesOf(IReadOnlyList<string> columns, JsonTypeInfo contract)
    {
        var members = contract.Properties;
        var names = columns.Select(column => (members.FirstOrDefault(member => Plain(member.Name) == Plain(column))
            ?? members.FirstOrDefault(member => Plain(TypeFields.NameOf(member)) == Plain(column)))?.Name).ToList();
        if (members.Count == 0 || names.Exists(name => name is not null) || members.Any(member => member.IsExtensionData))
        {
            return [.. names.Zip(columns, (name, column) => name ?? column)];
        }

        return contract.Type.IsAssignableTo(typeof(ITuple)) && members.Count == columns.Count
            ? [.. members.Select(member => member.Name)]
            : throw new JsonException(
                $"no column fills {contract.Type.Name}.{TypeFields.NameOf(members[0])}: the query has {string.Join(", ", columns)}");

        static string Plain(string name) => name.Replace("_", "").ToUpperInvariant();
    }

    /// <summary>Both databases write a space between date and time, where JSON has a T.</summary>
    private static JsonElement IsoOf(JsonElement text) => JsonSerializer.SerializeToElement(text.GetString()?.Replace(' ', 'T'));

    /// <summary>SQLite's functions give UTC without saying so.</summary>
    private static DateTimeOffset InstantOf(JsonElement text) =>
        text.GetDateTime() is { Kind: DateTimeKind.Unspecified } time ? new DateTimeOffset(time, TimeSpan.Zero) : text.GetDateTimeOffset();

    /// <summary>The node would take 9 for an integer, but takes 9.0 for a decimal.</summary>
    private static void WriteWithFraction(Utf8JsonWriter writer, decimal number) => writer.WriteNumberValue(number + 0.0m);

    private static void WriteTime(Utf8JsonWriter writer, DateTime time)
    {
        if (time.Kind == DateTimeKind.Local && writer.CurrentDepth <= 1 && TimeZoneInfo.Local.GetUtcOffset(time) != TimeSpan.Zero)
        {
            writer.WriteStringValue(time.ToString(LocalTimeFormat, CultureInfo.InvariantCulture));
        }
        else
        {
            writer.WriteStringValue(time);
        }
    }

    private sealed class Form<T>(Func<JsonElement, T> read, Action<Utf8JsonWriter, T> write) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                return read(JsonElement.ParseValue(ref reader));
            }
            catch (Exception cause) when (cause is JsonException or FormatException or InvalidOperationException)
            {
                // The serializer gives an exception without a message one that names the member.
                throw new JsonException(null, cause);
            }
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => write(writer, value);
    }
}
