using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Files;

/// <summary>One run of an export. It writes the lines as the node has made them, up to the offset at which the topic first ended.</summary>
internal sealed class TopicExport(ClusterCalls calls, string topic, IProgress<long>? progress)
{
    private const int BufferSize = 64 << 10;

    private static readonly string[] IdentifyingFields = ["offset", "at", "type", "key", "data"];

    /// <summary>0: the first event that the topic still has.</summary>
    private long _next;
    private long _written;

    /// <returns>How many events the export has.</returns>
    public async Task<long> WriteAsync(Stream destination, CancellationToken cancellation)
    {
        var lines = new ArrayBufferWriter<byte>();
        long? end = null;
        while (end is null || _next <= end)
        {
            var page = await ReadAsync(_next, cancellation).ConfigureAwait(false);
            var last = page.GetProperty("lastOffset").GetInt64();
            end ??= last;
            if (last < end)
            {
                throw new ActorClusterException(
                    ErrorCodes.Compacted, $"topic '{topic}' now ends before offset {end}; perhaps the cluster was restored from a backup");
            }

            lines.ResetWrittenCount();
            foreach (var each in page.GetProperty("events").EnumerateArray().TakeWhile(each => OffsetOf(each) <= end))
            {
                lines.Write(JsonMarshal.GetRawUtf8Value(each));
                lines.Write("\n"u8);
                _written++;
            }

            await destination.WriteAsync(lines.WrittenMemory, cancellation).ConfigureAwait(false);
            _next = page.GetProperty("nextOffset").GetInt64();
            progress?.Report(_written);
        }

        await destination.FlushAsync(cancellation).ConfigureAwait(false);
        return _written;
    }

    /// <summary>The file gets its name only when it is complete, so an interrupted export cannot pass for a whole one.</summary>
    public async Task<long> SaveAsync(string path, CancellationToken cancellation)
    {
        if (Path.Exists(path))
        {
            throw new IOException($"{path} exists already: delete it, or choose another name");
        }

        // A missing topic or permission leaves no file behind.
        await ReadAsync(from: 0, cancellation).ConfigureAwait(false);
        var partialPath = $"{path}.partial";
        var notePath = $"{partialPath}-erasure";
        var file = new FileStream(partialPath, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        await using (file.ConfigureAwait(false))
        {
            await EmptyAfterErasureAsync(file, notePath, cancellation).ConfigureAwait(false);
            file.SetLength(await ResumeAsync(file, cancellation).ConfigureAwait(false));
            file.Seek(0, SeekOrigin.End);
            await WriteAsync(file, cancellation).ConfigureAwait(false);
            file.Flush(flushToDisk: true);
        }

        File.Move(partialPath, path);
        File.Delete(notePath);
        return _written;
    }

    private static long OffsetOf(JsonElement line) => line.GetProperty("offset").GetInt64();

    /// <summary>Counts the whole lines, and finds the last of them.</summary>
    private static async Task<(long Count, long Begin, long End)> MeasureAsync(FileStream file, CancellationToken cancellation)
    {
        (long Count, long Begin, long End) lines = default;
        var buffer = new byte[BufferSize];
        for (int length; (length = await file.ReadAsync(buffer, cancellation).ConfigureAwait(false)) > 0;)
        {
            for (var at = 0; (at = Array.IndexOf(buffer, (byte)'\n', at, length - at) + 1) > 0;)
            {
                lines = (lines.Count + 1, lines.End, file.Position - length + at);
            }
        }

        return lines;
    }

    /// <summary>
    /// The file may hold a stream that was erased since. A note beside it names the topic's last erasure before its first line; a topic
    /// without erasures needs none.
    /// </summary>
    private async Task EmptyAfterErasureAsync(FileStream file, string notePath, CancellationToken cancellation)
    {
        var erasures = await calls.GetAsync($"{TopicsClient.PathOf(topic)}/erasures?max=1", cancellation).ConfigureAwait(false);
        var last = erasures.Read<ErasuresReply>().LastErasure.ToString(CultureInfo.InvariantCulture);
        var noted = File.Exists(notePath) ? await File.ReadAllTextAsync(notePath, cancellation).ConfigureAwait(false) : "0";
        if (noted != last)
        {
            file.SetLength(0);
            file.Flush(flushToDisk: true);
            await File.WriteAllTextAsync(notePath, last, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Continues after the file's last whole line if the topic has that event. Otherwise the export begins again.</summary>
    /// <returns>How many bytes of the file stay.</returns>
    private async Task<long> ResumeAsync(FileStream file, CancellationToken cancellation)
    {
        var (count, begin, end) = await MeasureAsync(file, cancellation).ConfigureAwait(false);
        var line = new byte[end - begin];
        file.Position = begin;
        await file.ReadExactlyAsync(line, cancellation).ConfigureAwait(false);
        if (!line.AsSpan().StartsWith("{\"offset\":"u8) || !JsonSyntax.IsValid(line, Json.MaxDepth))
        {
            return 0;
        }

        var saved = JsonElement.Parse(line, NodeCalls.AnyDepth);
        if (!await HasAsync(saved, cancellation).ConfigureAwait(false))
        {
            return 0;
        }

        _next = OffsetOf(saved) + 1;
        _written = count;
        return end;
    }

    private async Task<bool> HasAsync(JsonElement saved, CancellationToken cancellation)
    {
        try
        {
            var events = (await ReadAsync(OffsetOf(saved), cancellation).ConfigureAwait(false)).GetProperty("events");
            return events.GetArrayLength() > 0
                && IdentifyingFields.All(name => saved.Optional(name)?.GetRawText() == events[0].Optional(name)?.GetRawText());
        }
        catch (ActorClusterException removed) when (removed.Code == ErrorCodes.Compacted)
        {
            return false;
        }
    }

    private Task<JsonElement> ReadAsync(long from, CancellationToken cancellation) =>
        calls.GetAsync($"{TopicsClient.PathOf(topic)}/export?from={from}", cancellation);
}
