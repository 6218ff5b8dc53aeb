using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.ReadModels.Queries;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Parameters;

/// <summary>Gives a query's parameters one form, whether they arrive as JSON or as objects from the node's own process.</summary>
internal static class ParameterValues
{
    /// <summary>A list or an object becomes its JSON text, or a <see cref="WrappedValue"/>.</summary>
    public static object? Of(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.String => value.GetString(),
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        JsonValueKind.Number when value.TryGetInt64(out var whole) => whole,
        JsonValueKind.Number when value.TryGetDecimal(out var exact) && SqliteDatabase.Nearest(exact) == value.GetDouble() =>
            new ExactNumber(exact),
        JsonValueKind.Number => value.GetDouble(),
        _ => (object?)WrappedValue.Of(value) ?? value.GetRawText(),
    };

    /// <summary>The value that a client's JSON would give. Values that SQL has itself stay as they are.</summary>
    /// <exception cref="QueryRefusedException">The value cannot be written as JSON.</exception>
    public static object? Of(string name, object? value, ValueSerializer values)
    {
        try
        {
            return value is null or DBNull or string or byte[] or Memory<byte> or ReadOnlyMemory<byte> or ExactNumber or Enum
                or WrappedValue || value.GetType().IsPrimitive
                    ? value
                    : Of(JsonElement.Parse(SqlValues.Of(values).Write(value).Span));
        }
        catch (JsonException cause)
        {
            throw new QueryRefusedException($"the parameter {name} cannot be sent: {cause.Message}");
        }
    }

    /// <summary>The value of a number of any type; null for other values, and for numbers that no decimal holds.</summary>
    public static decimal? NumberOf(object? value) => value switch
    {
        ExactNumber exact => exact.Value,
        sbyte or byte or short or ushort or int or uint or long or ulong or Enum => Convert.ToDecimal(value, CultureInfo.InvariantCulture),
        double or float when double.IsFinite(Convert.ToDouble(value, CultureInfo.InvariantCulture))
            && Of(JsonSerializer.SerializeToElement(value)) is not double and var sent => NumberOf(sent),
        _ => null,
    };

    public static bool IsGuid(string text) => text.Length == 36 && Guid.TryParseExact(text, "D", out _);

    /// <summary>Whether a text is a date with a time, as JSON writes it.</summary>
    public static bool IsTime(string text) => text.Length >= 19 && text[10] == 'T' && TextCollations.UtcTicksOf(text, default) is not null;

    /// <summary>The time of a text in <see cref="SqlValues.LocalTimeFormat"/>; null for other texts.</summary>
    public static DateTimeOffset? LocalTimeOf(string text) =>
        DateTimeOffset.TryParseExact(text, SqlValues.LocalTimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? time
            : null;
}
