using System.Globalization;
using System.Reflection;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>Tells whether a getter shows private numbers, flags, enums, times or GUIDs, by trying other values in copies.</summary>
internal static class ScalarFields
{
    /// <summary>The large ones are for getters that divide, such as one that turns ticks into days.</summary>
    private static readonly long[] s_numbers = [0, 1, -1, 2, 127, 30_000, 1_000_000_000, 1_000_000_000_000_000];

    private static readonly object[] s_others =
    [
        DateTime.MinValue, DateTime.MaxValue, DateTimeOffset.MinValue, DateTimeOffset.MaxValue, DateOnly.MinValue, DateOnly.MaxValue,
        TimeSpan.Zero, TimeSpan.MinValue, TimeSpan.MaxValue, Guid.Empty, new Guid("ffffffff-ffff-ffff-ffff-ffffffffffff"),
    ];

    public static bool Includes(FieldInfo field) => SamplesOf(field).Count > 0;

    public static bool Affect(Func<object, object?> getter, List<FieldInfo> fields, object owner) =>
        VariantsOf(owner, fields.FindAll(field => !IsIgnored(field, owner))).Any(copy =>
        {
            var own = GetterResults.Of(getter, owner);

            // A getter that reads the clock differs at every call.
            return !GetterResults.AreEqual(own, GetterResults.Of(getter, copy))
                && GetterResults.AreEqual(own, GetterResults.Of(getter, owner));
        });

    /// <summary>
    /// Changes all fields for <c>_price * _count</c>, one for <c>_paid - _spent</c>, and all but one for a product of a difference.
    /// </summary>
    private static IEnumerable<object> VariantsOf(object owner, List<FieldInfo> fields)
    {
        var samples = fields.ToDictionary(field => field, SamplesOf);
        var rounds = samples.Values.Select(each => each.Count).DefaultIfEmpty().Max();
        for (var round = 1; round <= rounds; round++)
        {
            var changed = fields.Aggregate(owner, (each, field) => GetterResults.CopyOf(each, field, samples[field].Take(round).Last()));
            yield return changed;
            foreach (var field in fields)
            {
                yield return GetterResults.CopyOf(owner, field, field.GetValue(changed));
                yield return GetterResults.CopyOf(changed, field, field.GetValue(owner));
            }
        }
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

        if (Type.GetTypeCode(type) is not (TypeCode.Boolean or (>= TypeCode.SByte and <= TypeCode.Decimal)))
        {
            return [.. s_others.Where(type.IsInstanceOfType)];
        }

        var smallest = Convert.ToDouble(type.GetField(nameof(int.MinValue))?.GetValue(null) ?? 0, CultureInfo.InvariantCulture);
        var largest = Convert.ToDouble(type.GetField(nameof(int.MaxValue))?.GetValue(null) ?? 1, CultureInfo.InvariantCulture);
        var numbers = s_numbers.Where(each => each >= smallest && each <= largest);
        return [.. numbers.Select(each => Convert.ChangeType(each, type, CultureInfo.InvariantCulture))];
    }
}
