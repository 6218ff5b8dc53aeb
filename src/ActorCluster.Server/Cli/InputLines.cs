using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;

namespace ActorCluster.Server.Cli;

/// <summary>The lines of a text that comes in, each as soon as it is there. They end with LF, CR or both. Blank lines are left out.</summary>
internal static class InputLines
{
    private const int LongestMark = 4;
    private const int BufferSize = 64 << 10;

    /// <summary>The lines with their numbers, which count from 1, blank lines too.</summary>
    /// <param name="input">UTF-8, or what its byte order mark says.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <param name="before">What an error says of the lines before it.</param>
    /// <exception cref="FormatException">A line is not in the encoding; says which line. Those before it were given.</exception>
    public static async IAsyncEnumerable<(int Number, string Text)> NumberedAsync(
        Stream input, [EnumeratorCancellation] CancellationToken cancellation, string before = "")
    {
        var reader = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: BufferSize));
        if (TextBytes.MarkedEncodingOf(await BeginningAsync(reader, cancellation)) is { } marked)
        {
            reader = PipeReader.Create(Encoding.CreateTranscodingStream(reader.AsStream(), marked, Encoding.UTF8));
        }

        var lines = new LineReader(reader);
        for (var number = 1; await TextAsync(lines, number, before, cancellation) is { } line; number++)
        {
            if (!string.IsNullOrWhiteSpace(line))
            {
                yield return (number, line);
            }
        }
    }

    /// <summary>As many bytes as tell a byte order mark. A line that begins otherwise is not kept waiting for more.</summary>
    private static async Task<byte[]> BeginningAsync(PipeReader reader, CancellationToken cancellation)
    {
        while (true)
        {
            var read = await reader.ReadAsync(cancellation);
            var beginning = read.Buffer.Slice(0, Math.Min(LongestMark, read.Buffer.Length)).ToArray();
            var isEnough = read.IsCompleted || beginning.Length == LongestMark || (beginning.Length > 0 && beginning[0] is not (0 or 0xFE or 0xFF));
            reader.AdvanceTo(read.Buffer.Start, isEnough ? read.Buffer.Start : read.Buffer.End);
            if (isEnough)
            {
                return beginning;
            }
        }
    }

    private static async Task<string?> TextAsync(LineReader lines, int number, string before, CancellationToken cancellation)
    {
        try
        {
            return await lines.NextAsync(cancellation) is { } line ? TextBytes.Decode(line) : null;
        }
        catch (Exception e) when (e is EncodingException or DecoderFallbackException)
        {
            // A line that is looked at alone is line 1 to the message.
            var place = e.Message.Replace(" at line 1, byte ", " at byte ", StringComparison.Ordinal);
            throw new FormatException(
                $"line {number} of the input cannot be read: {place}. Save it as UTF-8{(number > 1 ? before : "")}", e);
        }
    }

    private sealed class LineReader(PipeReader reader)
    {
        private bool _isBehindReturn;

        /// <summary>The next line without its end; null behind the last one.</summary>
        public async Task<byte[]?> NextAsync(CancellationToken cancellation)
        {
            while (true)
            {
                var read = await reader.ReadAsync(cancellation);
                var rest = WithoutFeed(read.Buffer);
                if (EndOf(rest) is { } end)
                {
                    var line = rest.Slice(0, end).ToArray();
                    _isBehindReturn = rest.Slice(end).FirstSpan[0] == '\r';
                    reader.AdvanceTo(rest.GetPosition(1, end));
                    return line;
                }

                if (read.IsCompleted)
                {
                    var last = rest.ToArray();
                    reader.AdvanceTo(rest.End);
                    return last.Length > 0 ? last : null;
                }

                reader.AdvanceTo(rest.Start, rest.End);
            }
        }

        private static SequencePosition? EndOf(ReadOnlySequence<byte> rest)
        {
            var reader = new SequenceReader<byte>(rest);
            return reader.TryReadToAny(out ReadOnlySequence<byte> _, "\r\n"u8, advancePastDelimiter: false) ? reader.Position : null;
        }

        /// <summary>A line feed behind a carriage return belongs to it, and may come later: the line before was not kept waiting for it.</summary>
        private ReadOnlySequence<byte> WithoutFeed(ReadOnlySequence<byte> rest)
        {
            if (!_isBehindReturn || rest.IsEmpty) return rest;
            _isBehindReturn = false;
            return new SequenceReader<byte>(rest).IsNext((byte)'\n') ? rest.Slice(1) : rest;
        }
    }
}
