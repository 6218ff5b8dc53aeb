using System.Globalization;
using System.Text;

namespace ActorCluster.Hocon;

/// <summary>Walks over the characters of a text: white space, comments, keys, quoted and unquoted texts.</summary>
internal sealed class HoconScanner(HoconSource source)
{
    private const string NeedQuotes = "$\"{}[]:=,#`^?!@*&\\";

    private readonly string _text = source.Text;
    private int _at;

    public HoconPlace Here => new(source, _at);

    public bool AtEnd => _at >= _text.Length;

    /// <summary>True where nothing more of a value can follow on this line.</summary>
    public bool AtEndOfValue => AtEnd || Peek() is '\n' or ',' or '}' or ']' || AtComment;

    private bool AtComment => Peek() == '#' || (Peek() == '/' && Peek(1) == '/');

    /// <summary>The next character; U+0000, which no source has, at the end.</summary>
    public char Peek(int ahead = 0) => _at + ahead < _text.Length ? _text[_at + ahead] : '\0';

    public bool Take(string expected)
    {
        if (string.CompareOrdinal(_text, _at, expected, 0, expected.Length) != 0)
        {
            return false;
        }

        _at += expected.Length;
        return true;
    }

    /// <summary>Takes a word only where it does not go on, as "include" does in "included".</summary>
    public bool TakeWord(string word)
    {
        var start = _at;
        if (ReadUnquoted() == word)
        {
            return true;
        }

        _at = start;
        return false;
    }

    /// <summary>Skips white space up to the end of the line, and returns it.</summary>
    public string SkipSpaces()
    {
        var start = _at;
        while (!AtEnd && Peek() != '\n' && IsSpace(Peek()))
        {
            _at++;
        }

        return _text[start.._at];
    }

    /// <summary>Skips white space, ends of lines and comments. True where a line ended.</summary>
    public bool SkipBlank()
    {
        var start = _at;
        while (!AtEnd && (IsSpace(Peek()) || AtComment))
        {
            _at = AtComment ? EndOfLine() : _at + 1;
        }

        return _text.AsSpan(start, _at - start).Contains('\n');
    }

    /// <summary>
    /// Keys with dots between them. Quoted and unquoted parts beside each other, with the spaces between them, are one key.
    /// </summary>
    public string[] ReadPath()
    {
        var keys = new List<string>();
        do
        {
            SkipSpaces();
            keys.Add(ReadKey());
        }
        while (Take("."));
        return [.. keys];
    }

    /// <summary>What stands here without quotes; empty where a character needs them.</summary>
    public string ReadUnquoted(bool isKey = false)
    {
        var start = _at;
        while (!AtEnd && IsUnquoted(Peek()) && !AtComment && !(isKey && Peek() == '.') && !(Peek() == '+' && Peek(1) == '='))
        {
            _at++;
        }

        return _text[start.._at];
    }

    /// <summary>A text in quotes, or in three, which may have several lines and escapes nothing.</summary>
    public string ReadQuoted()
    {
        var opening = Here;
        if (Take("\"\"\""))
        {
            return ReadTripleQuoted(opening);
        }

        _at++;
        var text = new StringBuilder();
        while (Peek() != '"')
        {
            if (AtEnd || Peek() == '\n')
            {
                throw opening.Error(
                    "this quote is not closed on its line; close it, or put a text of several lines between three quotes (\"\"\")");
            }

            text.Append(Peek() == '\\' ? ReadEscape() : _text[_at++]);
        }

        _at++;
        return text.ToString();
    }

    public HoconException Expected(string what)
    {
        if (AtEnd || Peek() is '\n' or '\r')
        {
            return Here.Error($"{what} was expected, but the {(AtEnd ? "text" : "line")} ends");
        }

        var next = Peek();
        var fix = IsUnquoted(next) || "{}[],".Contains(next) ? "" : "; put a text that has it between quotes";
        return Here.Error($"{what} was expected, but there is '{next}'{fix}");
    }

    private string ReadKey()
    {
        var key = new StringBuilder();
        var isEmpty = true;
        var spaces = "";
        while (Peek() == '"' || ReadsUnquotedKey())
        {
            key.Append(spaces).Append(Peek() == '"' ? ReadQuoted() : ReadUnquoted(isKey: true));
            isEmpty = false;
            spaces = SkipSpaces();
        }

        return isEmpty ? throw Expected("a key") : key.ToString();
    }

    private bool ReadsUnquotedKey()
    {
        var start = _at;
        var found = ReadUnquoted(isKey: true).Length > 0;
        _at = start;
        return found;
    }

    private string ReadTripleQuoted(HoconPlace opening)
    {
        var start = _at;
        var end = _text.IndexOf("\"\"\"", start, StringComparison.Ordinal);
        if (end < 0)
        {
            throw opening.Error("these three quotes are not closed; put three more behind the text");
        }

        // Of more than three quotes the last three close the text.
        while (end + 3 < _text.Length && _text[end + 3] == '"')
        {
            end++;
        }

        _at = end + 3;
        return _text[start..end];
    }

    private char ReadEscape()
    {
        var place = Here;
        _at += 2;
        switch (Peek(-1))
        {
            case '"' or '\\' or '/':
                return Peek(-1);
            case 'b':
                return '\b';
            case 'f':
                return '\f';
            case 'n':
                return '\n';
            case 'r':
                return '\r';
            case 't':
                return '\t';
            case 'u' when ushort.TryParse(Ahead(4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code):
                _at += 4;
                return (char)code;
            default:
                throw place.Error("a backslash begins an escape (\\n, \\t, \\u20AC) in quotes; write \\\\ for one backslash");
        }
    }

    private ReadOnlySpan<char> Ahead(int length) => _text.AsSpan(_at, Math.Min(length, _text.Length - _at));

    private int EndOfLine()
    {
        var end = _text.IndexOf('\n', _at);
        return end < 0 ? _text.Length : end;
    }

    private static bool IsUnquoted(char c) => !IsSpace(c) && !NeedQuotes.Contains(c);

    /// <summary>
    /// HOCON's white space: Unicode's separators, the control characters among them, and the byte order mark; not U+0085.
    /// </summary>
    private static bool IsSpace(char c) => c is (>= '\u001C' and <= '\u001F') or '\uFEFF' || (char.IsWhiteSpace(c) && c != '\u0085');
}
