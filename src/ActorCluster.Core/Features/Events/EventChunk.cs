using System.Collections.ObjectModel;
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
/// event := at type key data parts [message-id traceparent tracestate count (name value)…] [expires-after] [erased-bytes] [form]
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

    [Flags]
    private enum Parts : byte
    {
        None = 0,
        Described = 1,
        Binary = 2,
        Expiring = 4,
        Erased = 8,
        Form = 16,
    }

    internal long First { get; }

    internal int Count { get; }

    internal long Last => First + Count - 1;

    internal long LastAtUnixMs { get; }

    /// <summary>The sum of <see cref="SizeOf"/>.</summary>
    internal long Bytes { get; }

    internal ChunkPlace? Place => _place.File is null ? null : _place;

    /// <summary>The offsets of erased events that <see cref="Stored"/> still has.</summary>
    internal IReadOnlyList<long> Erased { get; private init; } = [];

    /// <summary>The chunk that this one was made from by erasing events, or this one.</summary>
    internal EventChunk Original { get => field ?? this; private init; }

    /// <summary>Its bytes, without erased events. Any thread may ask.</summary>
    public ReadOnlyMemory<byte> Content()
    {
        if (Erased.Count == 0)
        {
            return Stored();
        }

        var writer = new RecordWriter();
        Array.ForEach(Decode(), each => Write(writer, each));
        return writer.Take();
    }

    internal ReadOnlyMemory<byte> Stored() => Place is { } place ? place.File.Read(place.Position, place.Length) : _content;

    internal EventChunk Erasing(IEnumerable<long> offsets) =>
        new(First, Count, LastAtUnixMs, Bytes, _content, _place) { Erased = [.. Erased.Union(offsets)], Original = Original };

    /// <param name="place">Has the content of <paramref name="written"/>.</param>
    /// <param name="written">This chunk as it was then. More of its events may have been erased since.</param>
    internal EventChunk MovedTo(ChunkPlace place, EventChunk written) =>
        new(First, Count, LastAtUnixMs, Bytes, default, place) { Erased = written == this ? [] : [.. Erased.Except(written.Erased)] };

    internal Event[] Decode()
    {
        var reader = new CompactReader(Stored());
        var events = new Event[Count];
        for (var i = 0; i < events.Length; i++)
        {
            events[i] = Read(ref reader, new Offset(First + i));
        }

        foreach (var offset in Erased)
        {
            events[offset - First] = events[offset - First].Erased();
        }

        return events;
    }

    /// <summary>What an event counts for retention.</summary>
    internal static long SizeOf(Event each) =>
        each.Data.Length + Utf8(each.Type) + Utf8(each.Key) + Utf8(each.MessageId) + SizeOfHeaders(each.Headers) + each.ErasedBytes
        + (each.Form?.Bytes ?? 0);

    internal static int SizeOfHeaders(IReadOnlyDictionary<string, string> headers) =>
        headers.Count == 0 ? 0 : headers.Sum(header => Utf8(header.Key) + Utf8(header.Value));

    internal static void WritePlain(RecordWriter writer, Event each)
    {
        writer.Number(each.AtUnixMs);
        writer.Text(each.Type);
        writer.Text(each.Key);
        writer.Bytes(each.Data.Span);
    }

    /// <summary>Whether <see cref="WritePlain"/> loses nothing but the trace.</summary>
    internal static bool IsPlain(Event each) =>
        each is { MessageId: "", Headers.Count: 0 } && (PartsOf(each) & ~Parts.Described) == Parts.None;

    internal static void Write(RecordWriter writer, Event each)
    {
        WritePlain(writer, each);
        var parts = PartsOf(each);
        writer.Octet((byte)parts);
        if (parts.HasFlag(Parts.Described))
        {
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

        if (parts.HasFlag(Parts.Expiring))
        {
            writer.Number(each.ExpiresAfterMs);
        }

        if (parts.HasFlag(Parts.Erased))
        {
            writer.Number(each.ErasedBytes);
        }

        each.Form?.Write(writer);
    }

    internal static Event ReadPlain(ref CompactReader reader, Offset offset) =>
        new(offset, reader.Number(), reader.Text(), reader.Text(), reader.Bytes());

    internal static Event Read(ref CompactReader reader, Offset offset)
    {
        var (atUnixMs, type, key, data, parts) = (reader.Number(), reader.Text(), reader.Text(), reader.Bytes(), (Parts)reader.Octet());
        var isDescribed = parts.HasFlag(Parts.Described);
        return new(offset, atUnixMs, type, key, data)
        {
            MessageId = isDescribed ? reader.Text() : "",
            Trace = isDescribed ? TraceContext.Parse(reader.Text(), reader.Text()) : null,
            Headers = (isDescribed ? ReadHeaders(ref reader) : null) ?? ReadOnlyDictionary<string, string>.Empty,
            IsBinary = parts.HasFlag(Parts.Binary),
            ExpiresAfterMs = parts.HasFlag(Parts.Expiring) ? reader.Number() : 0,
            ErasedBytes = parts.HasFlag(Parts.Erased) ? (int)reader.Number() : 0,
            Form = parts.HasFlag(Parts.Form) ? RecordForm.Read(ref reader) : null,
        };
    }

    private static IReadOnlyDictionary<string, string>? ReadHeaders(ref CompactReader reader)
    {
        Dictionary<string, string>? headers = null;
        for (var left = reader.Count(); left > 0; left--)
        {
            (headers ??= [])[reader.Text()] = reader.Text();
        }

        return headers;
    }

    private static Parts PartsOf(Event each) =>
        (each is { MessageId: "", Trace: null, Headers.Count: 0 } ? Parts.None : Parts.Described)
        | (each.IsBinary ? Parts.Binary : Parts.None)
        | (each.ExpiresAfterMs > 0 ? Parts.Expiring : Parts.None)
        | (each.IsErased ? Parts.Erased : Parts.None)
        | (each.Form is null ? Parts.None : Parts.Form);

    private static int Utf8(string text) => Encoding.UTF8.GetByteCount(text);
}
