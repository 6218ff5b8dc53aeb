using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActorCluster.Core.Records;

/// <summary>Finds a text in users' values, ignoring case, also where JSON has escaped it. Thread-safe.</summary>
/// <param name="Text">The text to find. It must not be empty.</param>
/// <param name="IsWhole">Whether parts of longer numbers and words are ignored: 1050 is then in "A1050", but not in "11050".</param>
internal sealed record TextPattern(string Text, bool IsWhole = false)
{
    private const string EscapeLetters = "\"\\/bfnrt";
    private const string EscapedCharacters = "\"\\/\b\f\n\r\t";

    public bool IsIn(ReadOnlySpan<byte> utf8)
    {
        var buffer = ArrayPool<char>.Shared.Rent(utf8.Length);
        var isFound = IsIn(buffer.AsSpan(0, Encoding.UTF8.GetChars(utf8, buffer)));
        ArrayPool<char>.Shared.Return(buffer);
        return isFound;
    }

    public bool IsIn(ReadOnlySpan<char> value) => IsLiterallyIn(value) || (value.Contains('\\') && IsInUnescaped(value));

    private static bool AreOfOneWord(char left, char right) =>
        (char.IsDigit(left) && char.IsDigit(right)) || (char.IsLetter(left) && char.IsLetter(right));

    /// <summary>Reads one character or JSON escape.</summary>
    private static (char Character, int Length) ReadCharacter(ReadOnlySpan<char> value)
    {
        if (value is ['\\', 'u', _, _, _, _, ..]
            && ushort.TryParse(value[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
        {
            return ((char)code, 6);
        }

        var escape = value is ['\\', var letter, ..] ? EscapeLetters.IndexOf(letter) : -1;
        return escape >= 0 ? (EscapedCharacters[escape], 2) : (value[0], 1);
    }

    private bool IsInUnescaped(ReadOnlySpan<char> value)
    {
        var buffer = ArrayPool<char>.Shared.Rent(value.Length);
        var written = 0;
        while (!value.IsEmpty)
        {
            var (character, length) = ReadCharacter(value);
            buffer[written++] = character;
            value = value[length..];
        }

        var isFound = IsLiterallyIn(buffer.AsSpan(0, written));
        ArrayPool<char>.Shared.Return(buffer);
        return isFound;
    }

    private bool IsLiterallyIn(ReadOnlySpan<char> value)
    {
        var from = 0;
        while (value[from..].IndexOf(Text, StringComparison.OrdinalIgnoreCase) is >= 0 and var distance)
        {
            var start = from + distance;
            var end = start + Text.Length;
            var continuesBefore = start > 0 && AreOfOneWord(value[start - 1], value[start]);
            var continuesAfter = end < value.Length && AreOfOneWord(value[end - 1], value[end]);
            if (!IsWhole || !(continuesBefore || continuesAfter))
            {
                return true;
            }

            from = start + 1;
        }

        return false;
    }
}
