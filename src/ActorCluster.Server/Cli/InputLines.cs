using System.Runtime.CompilerServices;
using System.Text;

namespace ActorCluster.Server.Cli;

/// <summary>The lines of a text that comes in, each as soon as it is there. They end with LF, CR or both. Blank lines are left out.</summary>
internal static class InputLines
{
    /// <summary>Stands for bytes that are not UTF-8, so that their line is known. Unicode reserves it for such uses.</summary>
    private const char NotUtf8 = '\uFFFF';
    private const int BufferSize = 64 << 10;

    private static readonly Encoding Utf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{NotUtf8}"));

    /// <summary>The lines with their numbers, which count from 1, blank lines too.</summary>
    /// <param name="input">UTF-8, or what its byte order mark says.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <param name="before">What an error says of the lines before it.</param>
    /// <exception cref="FormatException">A line is not in the encoding; says which line. Those before it were given.</exception>
    public static async IAsyncEnumerable<(int Number, string Text)> NumberedAsync(
        Stream input, [EnumeratorCancellation] CancellationToken cancellation, string before = "")
    {
        using var reader = new StreamReader(input, Utf8, detectEncodingFromByteOrderMarks: true, BufferSize, leaveOpen: true);
        for (var number = 1; await reader.ReadLineAsync(cancellation) is { } line; number++)
        {
            if (line.AsSpan().ContainsAny(NotUtf8, '\0'))
            {
                throw new FormatException(
                    $"line {number} of the input cannot be read: it is not UTF-8. Save it as UTF-8{(number > 1 ? before : "")}");
            }

            if (!string.IsNullOrWhiteSpace(line))
            {
                yield return (number, line);
            }
        }
    }
}
