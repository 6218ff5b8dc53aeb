using System.Globalization;
using System.Text;

namespace ActorCluster.Tests.Hocon;

/// <summary>
/// Random settings, and the many ways in which people write the same ones. A value is a text, null, a list or a dictionary.
/// </summary>
internal sealed class RandomSettings(Random random)
{
    private static readonly string[] Pieces =
    [
        "a", "b-1", "7", "0.50", "true", "null", "include", " ", "  ", "\t", "\n", "\r\n", ".", "..", "\"", "\"\"\"", "\\", "\\n", "/",
        "//", "#", "$", "${a}", "{", "}", "[", "]", "=", ":", ",",
        "+=", "ä", "€", "日本", "\U0001F600", "\uD83D", "\u0001", "\u0085", "\u00A0", "\u2028", "\uFEFF",
    ];

    public Dictionary<string, object?> Object(int levels = 4)
    {
        var fields = new Dictionary<string, object?>();
        for (var i = random.Next(5); i > 0; i--)
        {
            fields[Text()] = Value(levels - 1);
        }

        return fields;
    }

    /// <summary>The fields as a text of HOCON, in any of the forms that mean the same.</summary>
    public string Write(Dictionary<string, object?> fields)
    {
        var text = new StringBuilder();
        foreach (var (key, value) in fields)
        {
            text.Append(Blank()).Append(Quote(key));
            var separator = value is Dictionary<string, object?> && random.Next(2) == 0 ? "" : random.Next(2) == 0 ? "=" : ":";
            text.Append(Spaces()).Append(separator).Append(Spaces());
            text.Append(Written(value)).Append(Spaces()).Append(Separator());
        }

        return text.Append(Blank()).ToString();
    }

    private object? Value(int levels) => random.Next(levels > 0 ? 8 : 5) switch
    {
        0 => null,
        < 5 => Text(),
        5 => Enumerable.Range(0, random.Next(4)).Select(_ => Value(levels - 1)).ToList(),
        _ => Object(levels),
    };

    private string Text() => string.Concat(Enumerable.Range(0, random.Next(4)).Select(_ => Pieces[random.Next(Pieces.Length)]));

    private string Written(object? value) => value switch
    {
        null => "null",
        string text => random.Next(3) == 0 && !text.Contains('"') ? $"\"\"\"{text}\"\"\"" : Quote(text),
        List<object?> items => "[" + string.Concat(items.Select(item => Blank() + Written(item) + Separator())) + Blank() + "]",
        _ => "{" + Write((Dictionary<string, object?>)value) + "}",
    };

    private string Quote(string text)
    {
        if (text.Length > 0 && text != "null" && text != "include" && text.All(char.IsAsciiLetterOrDigit) && random.Next(2) == 0)
        {
            return text;
        }

        var quoted = new StringBuilder("\"");
        foreach (var c in text)
        {
            if (c is '\n' or '\r' || random.Next(8) == 0)
            {
                quoted.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}");
            }
            else
            {
                quoted.Append(c is '"' or '\\' ? "\\" : "").Append(c);
            }
        }

        return quoted.Append('"').ToString();
    }

    private string Separator() => random.Next(4) switch { 0 => ",", 1 => " , # why\n", 2 => "\r\n", _ => " // why\n" };

    private string Blank() => random.Next(4) switch { 0 => "\n\t", 1 => "# a comment: { \"\n", _ => Spaces() };

    private string Spaces() => random.Next(3) switch { 0 => " ", 1 => "\t ", _ => "" };
}
