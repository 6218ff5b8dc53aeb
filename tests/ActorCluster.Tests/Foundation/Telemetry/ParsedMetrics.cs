using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.Tests.Telemetry;

/// <summary>
/// Prometheus' text format 0.0.4, read strictly: what the format allows and no writer needs (timestamps, free comments, numbers of a metric
/// in several places, a metric without HELP or TYPE) is an error, too.
/// </summary>
internal sealed partial class ParsedMetrics
{
    private readonly Dictionary<string, double> _values = [];
    private readonly Dictionary<string, string> _types = [];

    private ParsedMetrics()
    {
    }

    /// <summary>The names of all metrics, with their types.</summary>
    public IReadOnlyDictionary<string, string> Types => _types;

    /// <summary>The value of a series, such as <c>up{node="n1"}</c>; null where it is not there.</summary>
    public double? this[string series] => _values.TryGetValue(series, out var value) ? value : null;

    /// <summary>All series of a name.</summary>
    public IReadOnlyList<(string Series, double Value)> Of(string name) =>
        [.. _values.Where(each => each.Key.Split('{')[0] == name).Select(each => (each.Key, each.Value))];

    public static ParsedMetrics Parse(string text)
    {
        var parsed = new ParsedMetrics();
        if (!text.EndsWith('\n'))
        {
            throw new FormatException("the last line has no end");
        }

        string? helped = null, typed = null;
        foreach (var line in text[..^1].Split('\n'))
        {
            if (Help().Match(line) is { Success: true } help)
            {
                (helped, typed) = (help.Groups["name"].Value, null);
            }
            else if (Type().Match(line) is { Success: true } type && type.Groups["name"].Value == helped)
            {
                typed = helped;
                parsed._types.Add(typed, type.Groups["type"].Value);
            }
            else if (Series().Match(line) is { Success: true } series && typed is not null)
            {
                parsed.Add(typed, series);
            }
            else
            {
                throw new FormatException($"not a line that may stand here: {line}");
            }
        }

        foreach (var (name, _) in parsed._types.Where(each => each.Value == "histogram"))
        {
            parsed.CheckHistogram(name);
        }

        return parsed;
    }

    private void Add(string metric, Match series)
    {
        var name = series.Groups["name"].Value;
        string[] allowed = _types[metric] == "histogram" ? [$"{metric}_bucket", $"{metric}_sum", $"{metric}_count"] : [metric];
        if (!allowed.Contains(name) || series.Groups["key"].Captures.Select(key => key.Value).Distinct().Count() != series.Groups["key"].Captures.Count)
        {
            throw new FormatException($"not a series of {metric}: {series.Value}");
        }

        var value = series.Groups["value"].Value;
        _values.Add($"{name}{series.Groups["labels"].Value}", value == "+Inf" ? double.PositiveInfinity : double.Parse(value, CultureInfo.InvariantCulture));
    }

    /// <summary>Bounds ascend to +Inf, counts do not fall, and the last one is the count of all.</summary>
    private void CheckHistogram(string name)
    {
        foreach (var series in Of($"{name}_bucket").GroupBy(each => Le().Replace(each.Series, "")))
        {
            var bounds = series.Select(each => Le().Match(each.Series).Groups["le"].Value).ToList();
            var finite = bounds[..^1].Select(bound => double.Parse(bound, CultureInfo.InvariantCulture)).ToList();
            var counts = series.Select(each => each.Value).ToList();
            var labels = series.Key[$"{name}_bucket".Length..];
            if (bounds[^1] != "+Inf" || !finite.SequenceEqual(finite.Distinct().Order()) || !counts.SequenceEqual(counts.Order())
                || this[$"{name}_count{labels}"] != counts[^1] || this[$"{name}_sum{labels}"] is null)
            {
                throw new FormatException($"no histogram: {series.Key}");
            }
        }
    }

    [GeneratedRegex(@"^# HELP (?<name>[a-zA-Z_:][a-zA-Z0-9_:]*) ([^\\]|\\\\|\\n)+\z")]
    private static partial Regex Help();

    [GeneratedRegex(@"^# TYPE (?<name>[a-zA-Z_:][a-zA-Z0-9_:]*) (?<type>gauge|counter|histogram)\z")]
    private static partial Regex Type();

    [GeneratedRegex("""^(?<name>[a-zA-Z_:][a-zA-Z0-9_:]*)(?<labels>\{(,?(?<key>[a-zA-Z_][a-zA-Z0-9_]*)="([^"\\]|\\\\|\\n|\\")*")+\})? (?<value>\+Inf|-?\d+(\.\d+)?(E[+-]\d+)?)\z""")]
    private static partial Regex Series();

    [GeneratedRegex(""",le="(?<le>[^"]+)"(?=\}$)""")]
    private static partial Regex Le();
}
