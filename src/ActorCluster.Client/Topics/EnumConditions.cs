using System.Globalization;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Topics;

/// <summary>
/// Completes the conditions that name a member of an enum. Enums are stored as numbers by default, and a node does not know their names.
/// <code>
/// $.kind = 'Cash'   → $.kind in ('Cash', 1)
/// $.kind != 'Cash'  → $.kind != 'Cash', $.kind != 1
/// $.kind >= 'Cash'  → $.kind >= 1
/// </code>
/// </summary>
internal sealed partial class EnumConditions(ValueSerializer values)
{
    private const string Path = @"\$(\.(?<step>[\w-]+)|\['(?<step>[^']*)'\]|(?<step>\[[0-9]+\]))+";
    private const string Value = @"\s*(?<value>'[^']*'|""[^""]*""|[^\s,()'""]+)\s*";

    /// <param name="filter">Its other conditions stay as they are, and so does a path that is compared with a number already.</param>
    /// <param name="classes">The classes that the events may have. A name gets no number if they disagree about it.</param>
    public TopicFilter AddNumbers(TopicFilter filter, IEnumerable<Type> classes)
    {
        if (filter.Where is not { Count: > 0 } conditions)
        {
            return filter;
        }

        var parsed = conditions.Select(text => (Text: text, Match: Condition().Match(text ?? ""))).ToList();
        var numeric = parsed.Where(each => ValuesOf(each.Match).Any(value => long.TryParse(value, out _)))
            .Select(each => each.Match.Groups["path"].Value).ToHashSet();
        return filter with
        {
            Where =
            [
                .. parsed.SelectMany(each => each.Match.Success && !numeric.Contains(each.Match.Groups["path"].Value)
                    ? Complete(each.Match, classes)
                    : [each.Text]),
            ],
        };
    }

    [GeneratedRegex($@"^\s*(?<path>{Path})(\s*(?<op>==?|!=|<>|<=?|>=?){Value}|\s+(?<op>(?i:in))\s*\({Value}(,{Value})*\)\s*)$")]
    private static partial Regex Condition();

    private static IEnumerable<string> ValuesOf(Match condition) => condition.Groups["value"].Captures.Select(value => value.Value);

    private static Type TypeOf(MemberInfo member) =>
        member is PropertyInfo property ? property.PropertyType : ((FieldInfo)member).FieldType;

    /// <summary>The member at a path, with the type of its value; null if the class has none.</summary>
    private static (MemberInfo Member, Type Type)? Follow(Type type, IEnumerable<string> steps)
    {
        MemberInfo? member = null;
        foreach (var step in steps)
        {
            var isIndex = step is ['[', ..];
            member = isIndex ? member : Find(type, step);
            var next = isIndex
                ? type.GetElementType() ?? type.GenericTypeArguments.FirstOrDefault()
                : member is null ? null : TypeOf(member);
            if (next is null)
            {
                return null;
            }

            type = Nullable.GetUnderlyingType(next) ?? next;
        }

        return member is null ? null : (member, type);
    }

    /// <summary>Any naming policy of System.Text.Json changes only the case and the separators.</summary>
    private static MemberInfo? Find(Type type, string name)
    {
        var plain = name.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal);
        return type.GetMembers(BindingFlags.Instance | BindingFlags.Public).FirstOrDefault(member => member is PropertyInfo or FieldInfo
            && (member.GetCustomAttribute<JsonPropertyNameAttribute>() is { } given
                ? given.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                : member.Name.Equals(plain, StringComparison.OrdinalIgnoreCase)));
    }

    private string[] Complete(Match condition, IEnumerable<Type> classes)
    {
        var steps = condition.Groups["step"].Captures.Select(step => step.Value).ToList();
        var names = ValuesOf(condition).Where(value => value is ['\'' or '"', var first, ..] && char.IsLetter(first));
        var numbers = names.Select(name => NumberOf(name[1..^1], steps, classes)).OfType<string>().ToList();
        if (numbers.Count == 0)
        {
            return [condition.Value];
        }

        var path = condition.Groups["path"].Value;
        return condition.Groups["op"].Value switch
        {
            "!=" or "<>" => [condition.Value, $"{path} != {numbers[0]}"],
            ['<' or '>', ..] order => [$"{path} {order} {numbers[0]}"],
            _ => [$"{path} in ({string.Join(", ", ValuesOf(condition).Concat(numbers))})"],
        };
    }

    private string? NumberOf(string name, List<string> steps, IEnumerable<Type> classes)
    {
        HashSet<string?> numbers = [];
        foreach (var each in classes)
        {
            if (Follow(each, steps) is ({ } member, { IsEnum: true } type) && Enum.TryParse(type, name, ignoreCase: true, out var value))
            {
                var stored = member.IsDefined(typeof(JsonConverterAttribute)) ? "" : values.Write(value).ToString();
                numbers.Add(decimal.TryParse(stored, CultureInfo.InvariantCulture, out _) ? stored : null);
            }
        }

        return numbers.Count == 1 ? numbers.Single() : null;
    }
}
