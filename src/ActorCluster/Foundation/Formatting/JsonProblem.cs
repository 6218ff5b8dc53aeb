using System.Buffers;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Formatting;

/// <summary>Explains in plain words why a text is not valid JSON, and gives the line, the position in the line and the field.</summary>
internal static class JsonProblem
{
    private const int MaxShownLength = 20;
    private const string WrongQuotes = "names and texts stand in double quotes";
    private static readonly SearchValues<byte> s_hexDigits = SearchValues.Create("0123456789abcdefABCDEF"u8);
    private static readonly SearchValues<byte> s_wordEnds = SearchValues.Create(" \t\r\n,:[]{}\""u8);

    /// <summary>Returns the first problem; null if the text is valid JSON with at most <paramref name="maxDepth"/> levels.</summary>
    public static string? Of(ReadOnlySpan<byte> json, int maxDepth)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = maxDepth });
        var (place, read) = (new Place(), 0);
        try
        {
            while (reader.Read())
            {
                place.Pass(ref reader);
                read = (int)reader.BytesConsumed;
            }

            return null;
        }
        catch (JsonException)
        {
            var next = SkipWhiteSpace(json, read);
            if (next == json.Length && place.Last == JsonTokenType.None)
            {
                return "it is empty";
            }

            var hasComma = next < json.Length && json[next] == ',' && place.IsAfterValue;
            next = hasComma ? SkipWhiteSpace(json, next + 1) : next;
            var (problem, at) = Explain(json, next, place, hasComma, maxDepth);
            return $"{problem} ({Where(json, at)}{place.Field})";
        }
    }

    private static (string Problem, int At) Explain(ReadOnlySpan<byte> json, int at, Place place, bool hasComma, int maxDepth)
    {
        if (place.IsAtEnd)
        {
            return ("something follows behind its end", at);
        }

        if (at == json.Length || (place.Opened is not null && IsTruncatedWord(json[at..])))
        {
            at = json.Length;
            return (place.Opened is { } opened ? $"it breaks off before the {opened} is closed" : "it breaks off", at);
        }

        var next = (char)json[at];
        if (next == '/')
        {
            return ("JSON has no comments", at);
        }

        if (place.IsAfterValue && !hasComma)
        {
            return (next is '}' or ']' ? $"'{next}' does not close the {place.Opened}" : "a comma is missing", at);
        }

        if (next is '}' or ']')
        {
            return (hasComma ? $"a comma stands before the end of the {place.Opened}" : "a value is missing", at);
        }

        return next switch
        {
            '"' => ExplainText(json, at, place.IsBeforeName),
            '\'' => (WrongQuotes, at),
            _ when place.IsBeforeName => ($"a name in double quotes is missing before {Word(json[at..])}", at),
            '{' or '[' => ($"it is nested more than {maxDepth} levels deep", at),
            ',' or ':' => ("a value is missing", at),
            _ => ($"{Word(json[at..])} is no value: {WrongQuotes}; else there are numbers, true, false and null", at),
        };
    }

    private static (string Problem, int At) ExplainText(ReadOnlySpan<byte> json, int start, bool isName)
    {
        for (var at = start + 1; at < json.Length; at++)
        {
            switch (json[at])
            {
                case (byte)'"':
                    return isName ? ("a colon is missing behind the name", SkipWhiteSpace(json, at + 1)) : ("a text is broken", start);
                case (byte)'\n' or (byte)'\r':
                    return ("a text has a line break in it, which JSON writes as \\n, or its closing quote is missing", at);
                case < 0x20:
                    return ($"a text has a control character in it, which JSON writes as \\u{json[at]:x4}", at);
                case (byte)'\\' when !IsEscape(json[at..]):
                    return ("a backslash in a text begins no escape that JSON has; the backslash itself is \\\\", at);
                case (byte)'\\':
                    at++;
                    break;
            }
        }

        return ("it breaks off inside a text", json.Length);
    }

    private static bool IsEscape(ReadOnlySpan<byte> text) =>
        text.Length < 2
        || "\"\\/bfnrt"u8.Contains(text[1])
        || (text[1] == 'u' && !text[2..Math.Min(6, text.Length)].ContainsAnyExcept(s_hexDigits));

    /// <summary>
    /// Whether the text ends in a number or literal that may be truncated. The reader accepts such a token only if a delimiter follows.
    /// </summary>
    private static bool IsTruncatedWord(ReadOnlySpan<byte> text) =>
        char.IsAsciiLetterOrDigit((char)text[0]) && !text.ContainsAny(s_wordEnds);

    private static string Word(ReadOnlySpan<byte> text)
    {
        var end = text[1..].IndexOfAny(s_wordEnds);
        var word = Encoding.UTF8.GetString(end < 0 ? text : text[..(end + 1)]);
        return $"'{PlainText.OneLine(word.Length > MaxShownLength ? $"{word[..MaxShownLength]}…" : word)}'";
    }

    private static int SkipWhiteSpace(ReadOnlySpan<byte> json, int at)
    {
        var blanks = json[at..].IndexOfAnyExcept(" \t\r\n"u8);
        return blanks < 0 ? json.Length : at + blanks;
    }

    private static string Where(ReadOnlySpan<byte> json, int at)
    {
        var before = json[..at];
        var position = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]);
        return $"line {before.Count((byte)'\n') + 1}, position {position + 1}";
    }

    /// <summary>The reader's position in the structure of the document.</summary>
    private sealed class Place
    {
        private readonly List<Level> _levels = [];

        public JsonTokenType Last { get; private set; }

        public bool IsAtEnd => _levels.Count == 0 && Last != JsonTokenType.None;

        /// <summary>Whether a comma or the end of an object or a list must follow.</summary>
        public bool IsAfterValue =>
            _levels.Count > 0 && Last is not (JsonTokenType.PropertyName or JsonTokenType.StartObject or JsonTokenType.StartArray);

        public bool IsBeforeName => _levels.Count > 0 && _levels[^1].IsObject && Last != JsonTokenType.PropertyName;

        /// <summary>The kind of the innermost open container, "object" or "list"; null if none is open.</summary>
        public string? Opened => _levels.Count == 0 ? null : _levels[^1].IsObject ? "object" : "list";

        /// <summary>The path of the last field read, as a suffix for the line and position; empty if there is none.</summary>
        public string Field
        {
            get
            {
                var path = string.Concat(
                    _levels.Select(level => level.IsObject ? level.Name is null ? "" : $".{level.Name}" : $"[{level.Index}]"))
                    .TrimStart('.');
                return path.Length == 0 ? "" : $", field {PlainText.OneLine(path)}";
            }
        }

        public void Pass(ref Utf8JsonReader reader)
        {
            Last = reader.TokenType;
            switch (Last)
            {
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    _levels.Add(new Level(Last == JsonTokenType.StartObject));
                    return;
                case JsonTokenType.PropertyName:
                    _levels[^1].Name = Encoding.UTF8.GetString(reader.ValueSpan);
                    return;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    _levels.RemoveAt(_levels.Count - 1);
                    break;
            }

            if (_levels.Count > 0)
            {
                _levels[^1].Index++;
            }
        }

        private sealed class Level(bool isObject)
        {
            public bool IsObject => isObject;

            public string? Name { get; set; }

            public int Index { get; set; }
        }
    }
}
