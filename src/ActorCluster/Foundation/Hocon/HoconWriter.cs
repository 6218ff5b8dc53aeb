using System.Globalization;
using System.Text;

namespace ActorCluster.Hocon;

/// <summary>
/// Writes settings, resolved, in the part of HOCON that Akka.NET's parser reads back as it was written: a key and a value on each line,
/// every text in quotes.
/// </summary>
internal sealed class HoconWriter
{
    private readonly HoconResolver _resolver;
    private readonly StringBuilder _text = new();
    private int _levels;

    private HoconWriter(HoconResolver resolver)
    {
        _resolver = resolver;
    }

    /// <exception cref="HoconException">A substitution has no value, or the whole is larger than any settings.</exception>
    public static string Write(ObjectNode root)
    {
        var writer = new HoconWriter(new HoconResolver(root));
        writer.WriteFields(root);
        return writer._text.ToString();
    }

    /// <summary>A path as it is written in a text: with quotes only where a key needs them.</summary>
    public static string Path(IEnumerable<string> keys) => string.Join('.', keys.Select(key => IsPlain(key) ? key : Quote(key)));

    /// <summary>A text in quotes.</summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder(text.Length + 2).Append('"');
        foreach (var c in text)
        {
            _ = c switch
            {
                '"' or '\\' => quoted.Append('\\').Append(c),
                '\n' => quoted.Append("\\n"),
                '\r' => quoted.Append("\\r"),
                '\t' => quoted.Append("\\t"),
                < ' ' => quoted.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
                _ => quoted.Append(c),
            };
        }

        return quoted.Append('"').ToString();
    }

    private static bool IsPlain(string key) => key.Length > 0 && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private void WriteFields(ObjectNode node)
    {
        foreach (var (key, assignments) in node.Fields)
        {
            if (_resolver.ValueOf(assignments) is { } value)
            {
                _text.Append(Quote(key)).Append(" = ");
                WriteValue(value, assignments[^1].Place);
                _text.Append('\n');
            }
        }
    }

    private void WriteValue(HoconNode value, HoconPlace place)
    {
        place.EnsureStack();
        if (++_levels > HoconLimits.Levels)
        {
            throw place.Error($"with its substitutions this value has more than {HoconLimits.Levels} levels; does it contain itself?");
        }

        if (_text.Length > HoconLimits.Length)
        {
            throw place.Error($"with all substitutions the settings have more than {HoconLimits.Length} characters");
        }

        switch (value)
        {
            case ObjectNode node:
                _text.Append("{\n");
                WriteFields(node);
                _text.Append('}');
                break;
            case ListNode list:
                _text.Append('[');
                foreach (var item in list.Items)
                {
                    WriteValue(item, item.Place);
                    _text.Append(',');
                }

                _text.Append(']');
                break;
            default:
                _text.Append(((TextNode)value).Text is { } text ? Quote(text) : "null");
                break;
        }

        _levels--;
    }
}
