using System.Globalization;
using System.Reflection;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Tells whether a getter shows private numbers, flags or enums, by its results for copies with other values.</summary>
internal static class NumberFields
{
    /// <summary>The large ones are for getters that divide, such as one that turns ticks into days.</summary>
    private static readonly long[] s_samples = [0, 1, 2, 127, 30_000, 1_000_000_000, 1_000_000_000_000_000];

    public static bool Includes(FieldInfo field) =>
        Type.GetTypeCode(TypeOf(field)) is TypeCode.Boolean or (>= TypeCode.SByte and <= TypeCode.Decimal);

    /// <summary>All fields change at once, because neither factor alone changes <c>_price * _count</c> from zero.</summary>
    public static bool Affect(Func<object, object?> getter, List<FieldInfo> fields, object owner)
    {
        var kept = fields.FindAll(field => !IsIgnored(field, owner));
        var rounds = kept.Select(field => SamplesOf(field).Count).DefaultIfEmpty().Max();
        return Enumerable.Range(0, rounds).Any(round =>
        {
            var copy = kept.Aggregate(owner, (each, field) => GetterResults.CopyOf(each, field, SamplesOf(field).Take(round + 1).Last()));
            var own = GetterResults.Of(getter, owner);

            // A getter that reads the clock differs at every call.
            return !GetterResults.AreEqual(own, GetterResults.Of(getter, copy))
                && GetterResults.AreEqual(own, GetterResults.Of(getter, owner));
        });
    }

    /// <summary>An ignored property returns the field, as in <c>Version => _changes</c>.</summary>
    private static bool IsIgnored(FieldInfo field, object owner) => TypeFields.IgnoredGettersBeside(field).Any(property =>
        SamplesOf(field).TrueForAll(each => each.Equals(GetterResults.Of(property.GetValue, GetterResults.CopyOf(owner, field, each)))));

    private static Type TypeOf(FieldInfo field) => Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType;

    private static List<object> SamplesOf(FieldInfo field)
    {
        var type = TypeOf(field);
        if (type.IsEnum)
        {
            return [TypeFields.DefaultOf(type)!, .. Enum.GetValues(type).Cast<object>()];
        }

        var largest = Convert.ToDouble(type.GetField(nameof(int.MaxValue))?.GetValue(null) ?? 1, CultureInfo.InvariantCulture);
        return [.. s_samples.Where(each => each <= largest).Select(each => Convert.ChangeType(each, type, CultureInfo.InvariantCulture))];
    }
}
