using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorCluster.Core.Records;

/// <summary>
/// A path into a JSON document, such as <c>a.b</c>, <c>items[0].x</c> or <c>['a.b']</c>. The empty path is the document itself.
/// As in typed values, the case of a name counts only if an object has two names that differ in nothing else.
/// </summary>
internal sealed partial class JsonPath
{
    private readonly object[] _steps;

    private JsonPath(object[] steps)
    {
        _steps = steps;
    }

    /// <summary>The property name if the path consists of a single name; otherwise null.</summary>
    public string? OnlyName => _steps is [string name] ? name : null;

    public static JsonPath Parse(string text) => new([.. StepPattern().Matches(text).Select(step => StepOf(step.Value))]);

    /// <summary>Returns the element at this path; null if there is none.</summary>
    public JsonElement? Find(JsonElement json)
    {
        foreach (var step in _steps)
        {
            if (step is int index)
            {
                if (json.ValueKind != JsonValueKind.Array || index >= json.GetArrayLength())
                {
                    return null;
                }

                json = json[index];
            }
            else if (json.ValueKind != JsonValueKind.Object || !TryGetMember(json, (string)step, out json))
            {
                return null;
            }
        }

        return json;
    }

    private static bool TryGetMember(JsonElement owner, string name, out JsonElement value)
    {
        if (owner.TryGetProperty(name, out value))
        {
            return true;
        }

        foreach (var member in owner.EnumerateObject())
        {
            // Most names are plain ASCII, and are compared without making a string. Half of a surrogate pair cannot become one.
            var raw = JsonMarshal.GetRawUtf8PropertyName(member);
            var isSame = Ascii.IsValid(name)
                ? Ascii.EqualsIgnoreCase(raw, name)
                : raw.IndexOf(@"\ud"u8) < 0 && raw.IndexOf(@"\uD"u8) < 0 && name.Equals(member.Name, StringComparison.OrdinalIgnoreCase);
            if (isSame)
            {
                value = member.Value;
                return true;
            }
        }

        return false;
    }

    private static object StepOf(string step) => step switch
    {
        ['[', '\'', .. var name, '\'', ']'] => name.Replace("''", "'", StringComparison.Ordinal),
        ['[', .. var inner, ']'] when int.TryParse(inner, NumberStyles.None, CultureInfo.InvariantCulture, out var index) => index,
        _ => step,
    };

    [GeneratedRegex(@"\['(?:[^']|'')*'\]|[^.][^.\[]*")]
    private static partial Regex StepPattern();
}
