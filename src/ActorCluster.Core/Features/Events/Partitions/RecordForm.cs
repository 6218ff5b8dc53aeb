using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>What a Kafka record has beyond an event, so that Kafka's consumers get it back exactly.</summary>
/// <param name="UnixMs">The producer's timestamp.</param>
/// <param name="HasNullValue">A tombstone. The event's data is empty.</param>
/// <param name="Key">A key that is empty or not UTF-8; null if the event's key says it all.</param>
/// <param name="Headers">The headers as Kafka encodes them, if a name repeats or a value is no text; otherwise empty.</param>
internal sealed record RecordForm(long UnixMs, bool HasNullValue, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte> Headers)
{
    private const int NullValueFlag = 1;
    private const int KeyFlag = 2;
    private const int HeadersFlag = 4;

    public int Bytes => (Key?.Length ?? 0) + Headers.Length;

    public static RecordForm Read(ref CompactReader reader)
    {
        var (unixMs, flags) = (reader.Number(), reader.Octet());
        var key = (flags & KeyFlag) != 0 ? reader.Bytes() : default(ReadOnlyMemory<byte>?);
        return new(unixMs, (flags & NullValueFlag) != 0, key, (flags & HeadersFlag) != 0 ? reader.Bytes() : default);
    }

    public void Write(RecordWriter writer)
    {
        writer.Number(UnixMs);
        writer.Octet((byte)((HasNullValue ? NullValueFlag : 0) | (Key is null ? 0 : KeyFlag) | (Headers.IsEmpty ? 0 : HeadersFlag)));
        if (Key is { } key)
        {
            writer.Bytes(key.Span);
        }

        if (!Headers.IsEmpty)
        {
            writer.Bytes(Headers.Span);
        }
    }
}
