using System.Collections.ObjectModel;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Events.Partitions;

namespace ActorCluster.Core.Events.Batches;

/// <summary>
/// Reads the records of a batch in Kafka's format 2. They enter the log as they came. Numbers are zigzag varints, and -1 is a null.
/// <code>
/// record := length attributes timestamp-delta offset-delta key value count (name value)…
/// </code>
/// </summary>
internal static class KafkaRecords
{
    /// <summary>Carries an event's type in both directions.</summary>
    public const string TypeHeader = "actorcluster-type";

    /// <summary>Begins the text of a key or header that is not UTF-8.</summary>
    private const string BinaryPrefix = "base64:";

    private const int SmallestRecordBytes = 7;

    /// <summary>Checks and measures records, with no object for an ordinary one.</summary>
    /// <returns>Null if consumers cannot be sent these bytes, or the rules will refuse a record.</returns>
    /// <exception cref="FormatException">These are not so many records.</exception>
    public static RawBatch? Scan(ReadOnlyMemory<byte> records, int count, long baseUnixMs)
    {
        Span<ulong> names = stackalloc ulong[HeaderScan.MaxCount];
        var reader = Begin(records, count);
        List<BatchPiece> pieces = [];
        var hasKeyless = false;
        for (var next = 0; next < count;)
        {
            int begin = reader.Position, first = next;
            long bytes = 0, maxUnixMs = long.MinValue;
            for (; next < count && reader.Position - begin < EventChunk.FullBytes; next++)
            {
                var at = reader.Position;
                var (deltaMs, key, value, headers) = reader.NextRecord();
                if (SizeOfTextHeaders(headers, names) is { } size)
                {
                    bytes += SizeOfKey(key.GetValueOrDefault().Span) + (value?.Length ?? 0) + size;
                }
                else
                {
                    var decoded = Decode(records[at..reader.Position], 1, baseUnixMs)[0];
                    bytes += EventChunk.SizeOf(decoded.StoredAt(0, 0, null));
                    reader.IsIrregular |= EventChunk.SizeOfHeaders(decoded.Headers) > EventRules.MaxHeaderBytes;
                }

                hasKeyless |= key is null;
                maxUnixMs = Math.Max(maxUnixMs, baseUnixMs + deltaMs);
            }

            pieces.Add(new(records[begin..reader.Position], next - first, bytes, new KafkaForm(baseUnixMs, maxUnixMs, first)));
        }

        reader.End();
        return reader.IsIrregular ? null : new(pieces) { HasKeyless = hasKeyless };
    }

    /// <summary>Decodes a small batch, and only scans a large one.</summary>
    /// <inheritdoc cref="Scan" path="/exception"/>
    public static IReadOnlyList<NewEvent> Read(ReadOnlyMemory<byte> records, int count, long baseUnixMs) =>
        records.Length >= RawBatch.SmallestBytes && Scan(records, count, baseUnixMs) is { } batch
            ? batch
            : Decode(records, count, baseUnixMs);

    /// <inheritdoc cref="Scan" path="/exception"/>
    public static NewEvent[] Decode(ReadOnlyMemory<byte> records, int count, long baseUnixMs)
    {
        var reader = Begin(records, count);
        var (events, before) = (new NewEvent[count], (RecordForm?)null);
        for (var i = 0; i < count; i++)
        {
            var (deltaMs, key, value, encoded) = reader.NextRecord();
            var (headers, areExact) = HeadersOf(encoded);
            var (unixMs, exactKey) = (baseUnixMs + deltaMs, key is { IsEmpty: false } text && Utf8.IsValid(text.Span) ? null : key);
            var isSame = before is { Key: null, Headers.IsEmpty: true } && exactKey is null && areExact
                && (before.UnixMs, before.HasNullValue) == (unixMs, value is null);
            events[i] = new(headers.GetValueOrDefault(TypeHeader, ""), TextOf(key), value ?? default)
            {
                Headers = headers,
                Form = before = isSame ? before : new(unixMs, value is null, exactKey, areExact ? default : encoded),
            };
        }

        reader.End();
        return events;
    }

    private static Reader Begin(ReadOnlyMemory<byte> records, int count) => count > 0 && count <= records.Length / SmallestRecordBytes
        ? new(records)
        : throw new FormatException($"{records.Length} bytes cannot be {count} records");

    /// <summary>An event has a binary key twice: as it is, and as text.</summary>
    private static int SizeOfKey(ReadOnlySpan<byte> key) =>
        key.Length + (Utf8.IsValid(key) ? 0 : BinaryPrefix.Length + ((key.Length + 2) / 3 * 4));

    /// <summary>Includes the event's type. Null if the headers must be decoded.</summary>
    private static int? SizeOfTextHeaders(ReadOnlyMemory<byte> encoded, Span<ulong> names)
    {
        var reader = new Reader(encoded);
        var headers = new HeaderScan(names);
        var typeBytes = 0;
        for (var left = reader.Count(); left > 0; left--)
        {
            if (reader.NextHeader() is not (var name, { } value) || !headers.TryAdd(name.Span, value.Span))
            {
                return null;
            }

            typeBytes = Ascii.Equals(name.Span, TypeHeader) ? value.Length : typeBytes;
        }

        reader.End();
        return headers.Bytes + typeBytes;
    }

    /// <summary>The last value of each name as text, and whether that loses nothing.</summary>
    private static (IReadOnlyDictionary<string, string> Headers, bool AreExact) HeadersOf(ReadOnlyMemory<byte> encoded)
    {
        var (reader, areExact) = (new Reader(encoded), true);
        Dictionary<string, string>? headers = null;
        var count = reader.Count();
        for (var i = 0; i < count; i++)
        {
            var (name, value) = reader.NextHeader();
            (headers ??= [])[TextOf(name)] = TextOf(value);
            areExact &= value is { } bytes && Utf8.IsValid(bytes.Span) && Utf8.IsValid(name.Span);
        }

        reader.End();
        return headers is null ? (ReadOnlyDictionary<string, string>.Empty, true) : (headers, areExact && headers.Count == count);
    }

    private static string TextOf(ReadOnlyMemory<byte>? bytes) => bytes is not { Span: var span } ? ""
        : Utf8.IsValid(span) ? Encoding.UTF8.GetString(span)
        : BinaryPrefix + Convert.ToBase64String(span);

    private struct Reader(ReadOnlyMemory<byte> bytes)
    {
        private int _position;
        private int _records;

        public readonly int Position => _position;

        /// <summary>Whether a record has an attribute, or an offset delta that is not its place.</summary>
        public bool IsIrregular { get; set; }

        public (long DeltaMs, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, ReadOnlyMemory<byte> Headers) NextRecord()
        {
            var content = Take(Count());
            var fields = new Reader(content);
            IsIrregular |= fields.Take(1).Span[0] != 0;
            var deltaMs = fields.Number();
            IsIrregular |= fields.Number() != _records++;
            var key = fields.Bytes();
            var value = fields.Bytes();
            return (deltaMs, key, value, content[fields._position..]);
        }

        public (ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte>? Value) NextHeader() => (Take(Count()), Bytes());

        public int Count() => Number() is >= 0 and var count && count <= bytes.Length ? (int)count : throw Wrong();

        public readonly void End()
        {
            if (_position < bytes.Length)
            {
                throw Wrong();
            }
        }

        private static FormatException Wrong() => new("a length in a record does not fit its content");

        private ReadOnlyMemory<byte>? Bytes() => Number() is not -1 and var length ? Take(length) : default(ReadOnlyMemory<byte>?);

        private ReadOnlyMemory<byte> Take(long length) =>
            length >= 0 && length <= bytes.Length - _position ? bytes[_position..(_position += (int)length)] : throw Wrong();

        private long Number()
        {
            var span = bytes.Span;
            var value = 0UL;
            for (var shift = 0; shift < 64 && _position < span.Length; shift += 7)
            {
                value |= (span[_position] & 0x7FUL) << shift;
                if (span[_position++] < 0x80)
                {
                    return (long)(value >> 1) ^ -(long)(value & 1);
                }
            }

            throw Wrong();
        }
    }
}
