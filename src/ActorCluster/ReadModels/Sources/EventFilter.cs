using System.Globalization;
using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>
/// Chooses events by type and value. A missing value counts as null; values of different kinds are unequal and have no order.
/// </summary>
internal sealed class EventFilter(FilterSettings settings)
{
    private readonly (EventPath Path, ConditionText Text)[] _conditions =
        [.. settings.Where.Select(ConditionText.Parse).Select(text => (new EventPath(text!.Path), WithTimes(text)))];

    public static EventFilter? Of(FilterSettings? settings) => settings is null ? null : new EventFilter(settings);

    /// <summary>Whether a condition has a date with a time of day.</summary>
    public bool ComparesTimes => Array.Exists(_conditions, each => each.Text.Values.Any(value => value is DateTimeOffset));

    /// <param name="view">The event.</param>
    /// <param name="withItem">False leaves out the conditions on an element of a list.</param>
    public bool Takes(ParsedEvent view, bool withItem = true) =>
        (settings.Types.Count == 0 || settings.Types.Contains(view.Event.Type))
        && Array.TrueForAll(_conditions, each => (!withItem && ConditionText.IsOfItem(each.Text.Path))
            || each.Text.Values.Any(value =>
                Holds(each.Text.Operator, Compare(each.Path.Find(view, value is string or DateTimeOffset), value))));

    private static bool Holds(string comparison, int? order) => comparison switch
    {
        "!=" or "<>" => order != 0,
        "<" => order < 0,
        "<=" => order <= 0,
        ">" => order > 0,
        ">=" => order >= 0,
        _ => order == 0,
    };

    private static int? Compare(object? found, object? value) => (found, value) switch
    {
        (null or JsonElement { ValueKind: JsonValueKind.Null }, null) => 0,
        (JsonElement { ValueKind: JsonValueKind.True }, true) or (JsonElement { ValueKind: JsonValueKind.False }, false) => 0,
        (JsonElement { ValueKind: JsonValueKind.String } text, _) => Compare(text.GetString(), value),
        (JsonElement { ValueKind: JsonValueKind.Number } json, decimal other) =>
            json.TryGetDecimal(out var number) ? number.CompareTo(other) : Math.Sign(json.GetDouble()),
        (string text, DateTimeOffset other) => TimeText.Parse(text)?.CompareTo(other),
        (string text, string other) => string.CompareOrdinal(text, other),
        (string text, decimal other) when decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) =>
            number.CompareTo(other),
        (long number, decimal other) => decimal.Compare(number, other),
        _ => null,
    };

    private static ConditionText WithTimes(ConditionText condition) => condition with
    {
        Values = [.. condition.Values.Select(value => value is string text && text.Contains(':') ? TimeText.Parse(text) ?? value : value)],
    };
}
