using System.Text;

namespace ActorCluster.Core.Events;

/// <summary>A file of chunks that never changes. The rules only read it: its content is a function of the log.</summary>
public interface IEventFile
{
    /// <summary>In bytes.</summary>
    long Length { get; }

    /// <summary>Reads one chunk. Throws if it is lost or damaged.</summary>
    ReadOnlyMemory<byte> Read(long position, int length);

    /// <summary>Keeps the file readable until the result is disposed, even if it is deleted.</summary>
    IDisposable Hold();

    /// <summary>Whether a read has thrown this because of the disk.</summary>
    bool IsReadFailure(Exception cause) => false;
}

/// <summary>Where a chunk is on disk.</summary>
public readonly record struct ChunkPlace(IEventFile File, long Position, int Length);

/// <summary>
/// Consecutive events of a topic as bytes, in memory or in a file. Each node cuts its own chunks: no rule may depend on their borders.
/// <code>
/// event := at type key data 0 | at type key data 1 message-id traceparent tracestate count (name value)…
/// </code>
/// </summary>
public sealed class EventChunk
{
    /// <summary>A chunk ends after so many bytes; with ordinary events it stays off the large object heap.</summary>
    internal const int FullBytes = 64 << 10;

    private readonly ReadOnlyMemory<byte> _content;
    private readonly ChunkPlace _place;

    internal EventChunk(long first, int count, long lastAtUnixMs, long bytes, ReadOnlyMemory<byte> content, ChunkPlace place = default) =>
        (First, Count, LastAtUnixMs, Bytes, _content, _place) = (first, count, lastAtUnixMs, bytes, content, place);

    internal long First { get; }

    internal int Count { get; }

    internal long Last => First + Count - 1;

    internal long LastAtUnixMs { get; }

    /// <summary>The sum of <see cref="SizeOf"/>.</summary>
    internal long Bytes { get; }

    internal ChunkPlace? Place => _place.File is null ? null : _place;

    /// <summary>Its bytes. Any thread may ask.</summary>
    public ReadOnlyMemory<byte> Content() =>
        Place is { } place ? place.File.Read(place.Position, place.Length) : _content;

    internal EventChunk MovedTo(ChunkPlace place) => new(First, Count, LastAtUnixMs, Bytes, default, place);

    internal Event[] Decode()
    {
        var reader = new CompactReader(Content());
        var events = new Event[Count];
        for (var i = 0; i < events.Length; i++)
        {
            events[i] = Read(ref reader, new Offset(First + i));
        }

        return events;
    }

    /// <summary>What an event counts for retention.</summary>
    internal static long SizeOf(Event each) =>
        each.Data.Length + Utf8(each.Type) + Utf8(each.Key) + Utf8(each.MessageId) + SizeOfHeaders(each.Headers);

    internal static int SizeOfHeaders(IReadOnlyDictionary<string, string> headers) =>
        headers.Count == 0 ? 0 : headers.Sum(header => Utf8(header.Key) + Utf8(header.Value));

    internal static void WritePlain(RecordWriter writer, Event each)
    {
        writer.Number(each.AtUnixMs);
        writer.Text(each.Type);
        writer.Text(each.Key);
        writer.Bytes(each.Data.Span);
    }

    internal static void Write(RecordWriter writer, Event each)
    {
        WritePlain(writer, each);
        if (each is { MessageId: "", Trace: null, Headers.Count: 0 })
        {
            writer.Octet(0);
            return;
        }

        writer.Octet(1);
        writer.Text(each.MessageId);
        writer.Text(each.Trace?.Parent ?? "");
        writer.Text(each.Trace?.State ?? "");
        writer.Number(each.Headers.Count);
        foreach (var (name, value) in each.Headers)
        {
            writer.Text(name);
            writer.Text(value);
        }
    }

    internal static Event ReadPlain(ref CompactReader reader, Offset offset) =>
        new(offset, reader.Number(), reader.Text(), reader.Text(), reader.Bytes());

    internal static Event Read(ref CompactReader reader, Offset offset)
    {
        var plain = ReadPlain(ref reader, offset);
        if (!reader.Flag())
        {
            return plain;
        }

        var (id, trace) = (reader.Text(), TraceContext.Parse(reader.Text(), reader.Text()));
        Dictionary<string, string>? headers = null;
        for (var left = reader.Count(); left > 0; left--)
        {
            (headers ??= [])[reader.Text()] = reader.Text();
        }

        return plain with { MessageId = id, Trace = trace, Headers = headers ?? plain.Headers };
    }

    private static int Utf8(string text) => Encoding.UTF8.GetByteCount(text);
}
