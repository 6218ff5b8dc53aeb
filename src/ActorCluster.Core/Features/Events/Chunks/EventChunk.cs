using System.Collections.ObjectModel;
using System.Text;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events;

/// <summary>A file of chunks that never changes. The rules only read it: its content is a function of the log.</summary>
internal interface IEventFile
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

/// <summary>A file that can have batches as their publishers sent them.</summary>
internal interface IBatchFile : IEventFile
{
    Unpacker Unpack { get; }

    /// <summary>Whether a read has thrown this because the file is corrupt or missing, so that a retry does not help.</summary>
    bool IsDamage(Exception cause) => false;

    /// <summary>Reads a chunk whose checksum is not in the file. Throws if it is lost or damaged.</summary>
    ReadOnlyMemory<byte> Read(long position, int length, uint checksum);
}

/// <summary>Where a chunk is on disk.</summary>
internal readonly record struct ChunkPlace(IEventFile File, long Position, int Length)
{
    /// <summary>Set if the file is a segment of the journal, which has no checksum for a part of an entry.</summary>
    internal uint? Checksum { get; init; }

    internal ReadOnlyMemory<byte> Read() =>
        Checksum is { } checksum ? ((IBatchFile)File).Read(Position, Length, checksum) : File.Read(Position, Length);
}

/// <summary>
/// The events at consecutive offsets of a topic as bytes, in memory or in a file. Each node cuts and encodes its own chunks: no rule may
/// depend on their borders or forms.
/// <code>
/// chunk := event… | (gaps-before event)… if it has gaps | a piece of a publisher's batch
/// event := at type key data parts [message-id traceparent tracestate count (name value)…] [expires-after] [erased-bytes] [form]
/// </code>
/// </summary>
internal sealed class EventChunk
{
    /// <summary>A chunk ends after so many bytes; with ordinary events it stays off the large object heap.</summary>
    internal const int FullBytes = 64 << 10;

    private readonly ReadOnlyMemory<byte> _content;
    private readonly ChunkPlace _place;

    internal EventChunk(OffsetRange range, long lastAtUnixMs, EventTally kept, ReadOnlyMemory<byte> content, ChunkPlace place = default)
    {
        Range = range;
        LastAtUnixMs = lastAtUnixMs;
        Kept = kept;
        _content = content;
        _place = place;
    }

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

    internal OffsetRange Range { get; }

    internal long First => Range.First;

    internal long Last => Range.Last;

    /// <summary>How many offsets it has, with its gaps.</summary>
    internal long Count => Last - First + 1;

    /// <summary>The time of its last event. All events of a batch have this time.</summary>
    internal long LastAtUnixMs { get; }

    /// <summary>The events that are not dropped.</summary>
    internal EventTally Kept { get; }

    internal long Bytes => Kept.Bytes;

    internal bool HasGaps => Kept.Count < Count;

    internal ChunkPlace? Place => _place.File is null ? null : _place;

    internal int StoredLength => Place?.Length ?? _content.Length;

    /// <summary>Set if it is a piece of a publisher's batch.</summary>
    internal BatchForm? Batch { get; init; }

    /// <summary>It has no bytes anywhere: it comes from a backup that could not read it.</summary>
    internal bool IsLost { get; init; }

    internal ChunkEdits? Edits { get; private init; }

    /// <summary>Set if it is yet to be written: the neighbouring chunks whose events it will have.</summary>
    internal IReadOnlyList<EventChunk>? Sources { get; private init; }

    /// <summary>The offsets of erased events that <see cref="Stored"/> still has.</summary>
    internal IReadOnlyList<long> Erased => Edits?.Erased ?? [];

    /// <summary>This chunk without its <see cref="Edits"/>.</summary>
    internal EventChunk Original => Edits?.Original ?? this;

    /// <summary>Its bytes, without erased and dropped events. Any thread may ask.</summary>
    public ReadOnlyMemory<byte> Content() => Edits is null && Sources is null
        ? Stored()
        : Of(Range, LastAtUnixMs, [.. (Sources ?? [this]).SelectMany(each => each.EventsFrom(each.Decode(), each.First))])._content;

    /// <summary>Encodes events. The other offsets of the range are gaps.</summary>
    internal static EventChunk Of(OffsetRange range, long lastAtUnixMs, IReadOnlyList<Event> events)
    {
        var kept = EventTally.Of(events);
        var writer = new RecordWriter();
        writer.Begin((int)kept.Bytes + (EventLog.FrameBytes * events.Count), 0);
        var next = range.First;
        foreach (var each in events)
        {
            if (events.Count <= range.Last - range.First)
            {
                writer.Number(each.Offset.Value - next);
                next = each.Offset.Value + 1;
            }

            Write(writer, each);
        }

        return new(range, lastAtUnixMs, kept, writer.Take());
    }

    /// <summary>A chunk whose <see cref="Content"/> encodes the events of these anew.</summary>
    internal static EventChunk Joining(params IReadOnlyList<EventChunk> sources)
    {
        var kept = sources.Aggregate(default(EventTally), (sum, each) => sum + each.Kept);
        return new(new(sources[0].First, sources[^1].Last), sources[^1].LastAtUnixMs, kept, default) { Sources = sources };
    }

    internal ReadOnlyMemory<byte> Stored() => Place?.Read() ?? _content;

    /// <summary>This chunk with a copy of its stored bytes at another place.</summary>
    internal EventChunk At(ChunkPlace place)
    {
        var moved = new EventChunk(Range, LastAtUnixMs, Original.Kept, default, place) { Batch = Batch };
        return Edits is null ? moved : moved.Edited(Edits.Erased, Edits.Dropped, Kept);
    }

    /// <summary>A chunk that keeps no event needs no bytes, and lets go of its file.</summary>
    internal EventChunk Edited(IEnumerable<long> erased, IEnumerable<OffsetRange> dropped, EventTally kept) => kept.Count == 0
        ? new(Range, LastAtUnixMs, kept, default) { Edits = new(Original, [], [Range]) }
        : new(Range, LastAtUnixMs, kept, _content, _place)
        {
            Batch = Batch,
            IsLost = IsLost,
            Edits = (Edits ?? new(this, [], [])).With(erased, dropped),
        };

    /// <summary>The events of <see cref="Stored"/>, without <see cref="Edits"/>.</summary>
    internal Event[] Decode()
    {
        if (Kept.Count == 0)
        {
            return [];
        }

        var events = new Event[Original.Kept.Count];
        if (Batch?.Decode(Stored(), events.Length) is { } published)
        {
            for (var i = 0; i < events.Length; i++)
            {
                events[i] = published[i].StoredAt(First + i, LastAtUnixMs, (Batch as PublishedForm)?.Trace);
            }

            return events;
        }

        var reader = new CompactReader(Stored());
        var offset = First;
        for (var i = 0; i < events.Length; i++)
        {
            offset += Original.HasGaps ? reader.Number() : 0;
            events[i] = Read(ref reader, new Offset(offset++));
        }

        return events;
    }

    /// <summary>Picks an event from the result of <see cref="Decode"/>.</summary>
    internal Event EventAt(Event[] decoded, long offset) =>
        IndexOf(decoded, offset) is var at && at < decoded.Length && decoded[at].Offset.Value == offset && Shown(decoded[at]) is { } kept
            ? kept
            : Event.Gap(offset);

    /// <summary>Picks the kept events from the result of <see cref="Decode"/>.</summary>
    internal IEnumerable<Event> EventsFrom(Event[] decoded, long from, long through = long.MaxValue)
    {
        for (var at = IndexOf(decoded, from); at < decoded.Length && decoded[at].Offset.Value <= through; at++)
        {
            if (Shown(decoded[at]) is { } kept)
            {
                yield return kept;
            }
        }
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

    private int IndexOf(Event[] decoded, long offset) => decoded.Length == Count
        ? (int)Math.Max(0, offset - First)
        : decoded.FirstIndexWith(offset, static each => each.Offset.Value);

    private Event? Shown(Event stored) => Edits is null ? stored
        : Edits.IsDropped(stored.Offset.Value) ? null
        : Edits.IsErased(stored.Offset.Value) ? stored.Erased()
        : stored;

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
