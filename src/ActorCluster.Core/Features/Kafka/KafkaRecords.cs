using System.Collections.ObjectModel;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Events;

namespace ActorCluster.Core.Kafka;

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

    /// <exception cref="FormatException">These are not so many records.</exception>
    public static void Check(ReadOnlyMemory<byte> records, int count)
    {
        var reader = Begin(records, count);
        for (var i = 0; i < count; i++)
        {
            var headers = new Reader(reader.NextRecord().Headers);
            for (var left = headers.Count(); left > 0; left--)
            {
                _ = headers.NextHeader();
            }

            headers.End();
        }

        reader.End();
    }

    /// <inheritdoc cref="Check" path="/exception"/>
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

        public (long DeltaMs, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, ReadOnlyMemory<byte> Headers) NextRecord()
        {
            var content = Take(Count());
            var fields = new Reader(content);
            var (_, deltaMs, _, key, value) = (fields.Take(1), fields.Number(), fields.Number(), fields.Bytes(), fields.Bytes());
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
