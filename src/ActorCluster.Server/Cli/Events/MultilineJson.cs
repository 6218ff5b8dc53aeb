using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Server.Cli.Events;

/// <summary>
/// Joins the lines over which an object or an array is spread, as formatters save JSON. Any other line is a text of its own.
/// <code>
/// {"id": 1}     → {"id": 1}
/// {             → { "id": 2 }
///   "id": 2
/// }
/// [INFO] ready  → [INFO] ready
/// </code>
/// </summary>
internal static class MultilineJson
{
    /// <exception cref="FormatException">JSON that is spread over lines is broken or ends too early; says which, and why.</exception>
    public static async IAsyncEnumerable<string> JoinAsync(Stream input, [EnumeratorCancellation] CancellationToken cancellation)
    {
        OpenJson? open = null;
        await foreach (var (number, line) in InputLines.NumberedAsync(input, cancellation, "; the lines before it are published"))
        {
            open ??= new OpenJson();
            if (open.Add(number, line))
            {
                yield return open.Text;
                open = null;
            }
        }

        if (open is not null)
        {
            throw new FormatException($"the input ends inside the JSON that begins with {ArgumentTexts.Shown(open.Text)}{open.Before}");
        }
    }

    private sealed class OpenJson
    {
        private readonly StringBuilder _text = new();
        private readonly List<int> _numbers = [];
        private JsonReaderState _state = new(new JsonReaderOptions { MaxDepth = JsonText.MaxDepth });
        private byte[] _unread = [];
        private int _depth;

        public string Text => _text.ToString();

        /// <summary>Tells where to go on after an error.</summary>
        public string Before => _numbers[0] > 1 ? $"; the lines before line {_numbers[0]} are published" : "";

        /// <summary>Adds a line.</summary>
        /// <returns>The text is complete.</returns>
        public bool Add(int number, string line)
        {
            _numbers.Add(number);
            var isFirst = _text.Length == 0;
            _text.Append(isFirst ? "" : "\n").Append(line);
            if (isFirst && line.TrimStart('\uFEFF', ' ', '\t') is not ['{' or '[', ..])
            {
                return true;
            }

            try
            {
                Read([.. _unread, .. Encoding.UTF8.GetBytes($"{line.TrimStart('\uFEFF')}\n")]);
                return _depth == 0;
            }
            catch (JsonException) when (isFirst)
            {
                return true; // A text that only begins like JSON.
            }
            catch (JsonException e)
            {
                var problem = JsonText.ProblemIn(Encoding.UTF8.GetBytes(InPlace()), JsonText.MaxDepth) ?? JsonText.ProblemOf(e);
                throw new FormatException($"the JSON that begins with {ArgumentTexts.Shown(Text)} is broken: {problem}{Before}", e);
            }
        }

        /// <summary>The text with as many empty lines as put each of its lines where it stands in the input.</summary>
        private string InPlace() => string.Concat(
            Text.Split('\n').Select((line, i) => new string('\n', _numbers[i] - (i == 0 ? 1 : _numbers[i - 1])) + line));

        private void Read(byte[] bytes)
        {
            var reader = new Utf8JsonReader(bytes, isFinalBlock: false, _state);
            while (reader.Read())
            {
                _depth += reader.TokenType switch
                {
                    JsonTokenType.StartObject or JsonTokenType.StartArray => 1,
                    JsonTokenType.EndObject or JsonTokenType.EndArray => -1,
                    _ => 0,
                };
            }

            _state = reader.CurrentState;
            _unread = bytes[(int)reader.BytesConsumed..];
        }
    }
}
