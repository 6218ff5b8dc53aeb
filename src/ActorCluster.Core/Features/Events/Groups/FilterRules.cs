using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Groups;

/// <summary>Applies a checked <see cref="GroupFilter"/>. Data that is not JSON has no value at any path.</summary>
internal sealed class FilterRules(GroupFilter filter)
{
    private const int MaxParts = 100;
    private const int MaxLength = 2000;

    private readonly string[][] _types = Array.ConvertAll(filter.Types, pattern => pattern.Split('*'));
    private readonly (ConditionText Text, JsonPath Steps)[] _conditions = Array.ConvertAll(filter.Where, Compile);

    public GroupFilter Filter => filter;

    public static Rejection? Check(GroupFilter filter)
    {
        string?[] all = [.. filter.Types, filter.KeyPrefix, .. filter.Where];
        var problem = all.Length > MaxParts + 1 || Array.Exists(all, text => text is not { Length: <= MaxLength })
            ? $"it takes at most {MaxParts} types and conditions, each a string of at most {MaxLength} characters"
            : filter.Types.Select(ProblemOfType).Concat(filter.Where.Select(ProblemOfCondition)).FirstOrDefault(found => found is not null);
        return problem is null ? null : new(RejectionReason.Invalid, $"the filter is invalid: {problem}");
    }

    public bool Matches(Event each)
    {
        var viewed = new FilteredEvent(each);
        return Matches(ref viewed);
    }

    public bool Matches(ref FilteredEvent each)
    {
        if (!each.Event.Key.StartsWith(filter.KeyPrefix, StringComparison.Ordinal) || !HasType(each.Event.Type))
        {
            return false;
        }

        foreach (var (condition, steps) in _conditions)
        {
            var holds = false;
            for (var i = 0; i < condition.Values.Count && !holds; i++)
            {
                holds = Holds(condition, steps, condition.Values[i], ref each);
            }

            if (!holds)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Describes a condition that gives only names for a path at which the sampled events have only numbers; null if there is none. That is
    /// an enum which is stored as a number, and its names would never match.
    /// </summary>
    public string? NameComparedWithNumbers(Lazy<List<Event>> sample)
    {
        var ofData = _conditions.Where(each => each.Text.Path.StartsWith('$'));
        foreach (var ofPath in ofData.GroupBy(each => each.Text.Path, StringComparer.OrdinalIgnoreCase))
        {
            var values = ofPath.SelectMany(each => each.Text.Values).ToList();
            var name = values.OfType<string>().FirstOrDefault(text => text is [var first, ..] && char.IsLetter(first));
            if (name is not null && !values.OfType<decimal>().Any() && HasOnlyNumbers(sample.Value, ofPath.First().Steps))
            {
                return $"{ofPath.Key} is a number in the topic's events, so it never equals '{name}': "
                    + "give the enum's number, or publish enums as names";
            }
        }

        return null;
    }

    /// <summary>The wildcards of NATS and RabbitMQ would be taken literally, and the group would pass every event.</summary>
    private static string? ProblemOfType(string pattern, int index) => $".{pattern}.".IndexOf(".>.", StringComparison.Ordinal) is var nats
        && Math.Max(nats, $".{pattern}.".IndexOf(".#.", StringComparison.Ordinal)) is >= 0 and var at
            ? $"type {index + 1}, \"{pattern}\": at position {at + 1}, expected *, which is the only wildcard and also matches dots"
            : null;

    private static string? ProblemOfCondition(string text, int index) => ConditionText.Parse(text) switch
    {
        null => $"condition {index + 1}, \"{text}\": {ConditionText.ProblemIn(text)}",
        { Path: var path } when ConditionText.IsOfItem(path) =>
            $"condition {index + 1}, \"{text}\": at position {text.IndexOf('@') + 1}, @item and @index are only for read models",
        _ => null,
    };

    private static (ConditionText, JsonPath) Compile(string text)
    {
        var condition = ConditionText.Parse(text)!.WithTimes();
        return (condition, JsonPath.Parse(condition.Path.IndexOfAny(['.', '[']) is > 0 and var steps ? condition.Path[steps..] : ""));
    }

    private static bool Holds(ConditionText condition, JsonPath steps, object? value, ref FilteredEvent each)
    {
        var source = each.Event;
        try
        {
            object? found = condition.Path switch
            {
                ['$', ..] => each.Json is { } json ? steps.Find(json) : null,
                "@offset" => source.Offset.Value,
                "@at" => value is string or DateTimeOffset ? TextOfTime(source.AtUnixMs) : source.AtUnixMs,
                "@type" => source.Type,
                "@key" => source.Key,
                "@data" => Encoding.UTF8.GetString(source.Data.Span),
                _ => source.Headers.GetValueOrDefault(steps.OnlyName!),
            };
            return condition.Holds(found, value);
        }
        catch (InvalidOperationException)
        {
            // A name or string is not valid Unicode, so it equals nothing that a condition can hold.
            return condition.Holds(source, value);
        }
    }

    private static string TextOfTime(long unixMs) => DateTimeOffset
        .FromUnixTimeMilliseconds(Math.Clamp(unixMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        .ToString("O", CultureInfo.InvariantCulture);

    /// <param name="type">The event's type.</param>
    /// <param name="pieces">The texts between the pattern's stars.</param>
    private static bool Fits(ReadOnlySpan<char> type, string[] pieces)
    {
        if (pieces is [var whole])
        {
            return type.SequenceEqual(whole);
        }

        if (type.Length < pieces[0].Length + pieces[^1].Length || !type.StartsWith(pieces[0]) || !type.EndsWith(pieces[^1]))
        {
            return false;
        }

        type = type[pieces[0].Length..^pieces[^1].Length];
        foreach (var piece in pieces.AsSpan(1..^1))
        {
            if (type.IndexOf(piece) is not (>= 0 and var at))
            {
                return false;
            }

            type = type[(at + piece.Length)..];
        }

        return true;
    }

    private static JsonValueKind KindAt(JsonPath steps, Event each)
    {
        try
        {
            return (new FilteredEvent(each).Json is { } json ? steps.Find(json) : null)?.ValueKind ?? JsonValueKind.Null;
        }
        catch (InvalidOperationException)
        {
            return JsonValueKind.Null; // A name is not valid Unicode.
        }
    }

    private bool HasOnlyNumbers(List<Event> events, JsonPath steps) => events
        .Where(each => each.Key.StartsWith(filter.KeyPrefix, StringComparison.Ordinal) && HasType(each.Type))
        .Select(each => KindAt(steps, each))
        .Where(kind => kind != JsonValueKind.Null)
        .Distinct()
        .SequenceEqual([JsonValueKind.Number]);

    private bool HasType(string type)
    {
        foreach (var pieces in _types)
        {
            if (Fits(type, pieces))
            {
                return true;
            }
        }

        return _types.Length == 0;
    }
}

/// <summary>An event whose JSON is parsed at most once for all filters.</summary>
internal struct FilteredEvent(Event source)
{
    private JsonElement? _json;
    private bool _isParsed;

    public readonly Event Event => source;

    /// <summary>Null if the data is not JSON.</summary>
    public JsonElement? Json
    {
        get
        {
            (_json, _isParsed) = (_isParsed || source.IsBinary ? _json : Parse(source.Data.Span), true);
            return _json;
        }
    }

    private static JsonElement? Parse(ReadOnlySpan<byte> data)
    {
        try
        {
            return JsonElement.Parse(data.StartsWith("\uFEFF"u8) ? data[3..] : data, new() { MaxDepth = 1000 });
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
