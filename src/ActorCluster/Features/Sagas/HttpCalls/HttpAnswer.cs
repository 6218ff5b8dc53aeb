using System.Buffers;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas;

/// <summary>Reads the body of an answer as far as it comes, in whatever encoding it is: none of that makes a call fail.</summary>
internal static class HttpAnswer
{
    private const int MaxBytes = 256 << 10;
    private const int MaxCutLength = 1000;

    /// <summary>The output that a successful answer gives; the report says what could not be kept.</summary>
    public static async Task<string> OutputAsync(
        HttpContent content, SagaStepReport? report, IReadOnlyList<UsedSecret> secrets, CancellationToken cancellationToken)
    {
        var (text, problem) = await ReadAsync(content, MaxBytes, cancellationToken);
        text = SagaSecrets.Hide(text, secrets);
        if (problem is null)
        {
            return text;
        }

        report?.Add(problem);

        // The beginning of a JSON text may be another JSON text: 12 of 123.
        return JsonSerializer.Serialize(SagaText.Short(SagaSecrets.HideAtEnd(text, secrets), MaxCutLength));
    }

    /// <summary>The beginning of a body, on one line.</summary>
    public static async Task<string> BeginningAsync(
        HttpContent content, int maxLength, IReadOnlyList<UsedSecret> secrets, CancellationToken cancellationToken)
    {
        // A secret that is cut in two would not be found.
        var (text, problem) = await ReadAsync(content, secrets.Count > 0 ? MaxBytes : 4 * (maxLength + 1), cancellationToken);
        text = SagaSecrets.Hide(text, secrets);
        return SagaText.Short(problem is null ? text : SagaSecrets.HideAtEnd(text, secrets), maxLength);
    }

    /// <summary>The text of a body, and why it is not whole.</summary>
    private static async Task<(string Text, string? Problem)> ReadAsync(
        HttpContent content, int maxBytes, CancellationToken cancellationToken)
    {
        var (bytes, problem) = await ReadAsync(content.ReadAsStreamAsync(cancellationToken), maxBytes, cancellationToken);
        if (Unpacked(bytes, content) is { } unpacked)
        {
            // A service may name a compression that it has not done: then nothing comes out of it.
            var (inside, insideProblem) = await ReadAsync(Task.FromResult(unpacked), maxBytes, cancellationToken);
            if (insideProblem is null || inside.Length > 0)
            {
                (bytes, problem) = (inside, problem ?? insideProblem);
            }
        }

        return (Decode(problem is null ? bytes : WithoutHalfCharacter(bytes).ToArray(), content.Headers.ContentType?.CharSet), problem);
    }

    /// <summary>What was compressed, which some services do without being asked to; null where nothing was.</summary>
    private static Stream? Unpacked(byte[] bytes, HttpContent content) => content.Headers.ContentEncoding.LastOrDefault()?.ToLowerInvariant() switch
    {
        "gzip" or "x-gzip" => new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress),
        "deflate" => new ZLibStream(new MemoryStream(bytes), CompressionMode.Decompress),
        "br" => new BrotliStream(new MemoryStream(bytes), CompressionMode.Decompress),
        _ => null,
    };

    private static async Task<(byte[] Bytes, string? Problem)> ReadAsync(Task<Stream> opening, int maxBytes, CancellationToken cancellationToken)
    {
        using var read = new MemoryStream();
        string? problem = null;
        try
        {
            using var body = await opening;
            using var buffer = MemoryPool<byte>.Shared.Rent(16 << 10);
            while (read.Length <= maxBytes && await body.ReadAsync(buffer.Memory, cancellationToken) is > 0 and var count)
            {
                read.Write(buffer.Memory.Span[..count]);
            }

            if (read.Length > maxBytes)
            {
                read.SetLength(maxBytes);
                problem = $"{LostOutputs.Cut}has more than {maxBytes >> 10} KiB: only its beginning is kept";
            }
        }
        catch (Exception cause) when (cause is IOException or HttpRequestException or OperationCanceledException
            or InvalidDataException or InvalidOperationException)
        {
            // The last two: it is not compressed as it says.
            problem = $"{LostOutputs.Cut}broke off, only its beginning is kept: {cause.Message}";
        }

        return (read.ToArray(), problem);
    }

    /// <summary>Leaves out the last character of UTF-8 text that was cut, unless it is one byte.</summary>
    private static ReadOnlyMemory<byte> WithoutHalfCharacter(ReadOnlyMemory<byte> bytes)
    {
        var end = bytes.Length;
        while (end > 0 && bytes.Length - end < 4 && bytes.Span[end - 1] >= 0x80)
        {
            end--;
            if (bytes.Span[end] >= 0xC0)
            {
                break;
            }
        }

        return bytes[..end];
    }

    /// <summary>
    /// UTF-8 where the bytes are that, whatever the answer says of them: few texts in another encoding are. Otherwise what it says; where
    /// that is unknown, Latin-1.
    /// </summary>
    private static string Decode(byte[] bytes, string? charset)
    {
        if (Ascii.IsValid(bytes) && charset is null or "utf-8" or "UTF-8")
        {
            return Encoding.ASCII.GetString(bytes);
        }

        using var marked = new StreamReader(new MemoryStream(bytes), Encoding.Latin1, detectEncodingFromByteOrderMarks: true);
        marked.Peek();
        if (marked.CurrentEncoding != Encoding.Latin1)
        {
            return marked.ReadToEnd();
        }

        var named = Find(charset?.Trim('"', '\'', ' '));
        if (named is UnicodeEncoding or UTF32Encoding)
        {
            return named.GetString(bytes);
        }

        var fallback = named is null or UTF8Encoding ? Encoding.Latin1 : named;
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : fallback.GetString(bytes);
    }

    private static Encoding? Find(string? name)
    {
        if (string.IsNullOrEmpty(name))
        {
            return null;
        }

        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
        }
        catch (Exception cause) when (cause is ArgumentException or NotSupportedException)
        {
            // It has no such encoding, or none that is safe (UTF-7).
            return null;
        }
    }
}
