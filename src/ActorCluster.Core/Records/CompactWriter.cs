using System.Text;

namespace ActorCluster.Core;

/// <summary>
/// Writes varints and length-prefixed bytes. A message is written in two passes: the first only counts bytes, and the second writes into an
/// array of exactly that size, so that payloads are copied once.
/// </summary>
internal ref struct CompactWriter(Span<byte> target, bool counts)
{
    private const int MinGatheredBytes = 256;

    private readonly Span<byte> _target = target;

    /// <summary>The payloads that <see cref="Gather"/> leaves where they are, each with its place among the written bytes.</summary>
    private List<(int At, ReadOnlyMemory<byte> Bytes)>? _gathered;

    internal delegate void Pass<in T>(ref CompactWriter writer, T message);

    /// <summary>The number of bytes written or counted so far.</summary>
    public int Length { get; private set; }

    /// <summary>Creates a writer that only counts bytes.</summary>
    public static CompactWriter Counting() => new(default, true);

    /// <summary>Creates a writer for a span, which must be large enough for the whole message.</summary>
    public static CompactWriter Into(Span<byte> target) => new(target, false);

    /// <summary>Makes both passes. The caller fills the header, which precedes the message.</summary>
    internal static byte[] Encode<T>(T message, Pass<T> write, int headerBytes = 0)
    {
        var counting = Counting();
        write(ref counting, message);
        var bytes = GC.AllocateUninitializedArray<byte>(headerBytes + counting.Length);
        var writing = Into(bytes.AsSpan(headerBytes));
        write(ref writing, message);
        return bytes;
    }

    /// <summary>Encodes a message as a list of parts, without copying its larger <see cref="Payload"/>s.</summary>
    internal static List<ReadOnlyMemory<byte>> Gather<T>(T message, Pass<T> write)
    {
        var counting = Counting();
        counting._gathered = [];
        write(ref counting, message);
        var bytes = new byte[counting.Length];
        var writing = Into(bytes);
        writing._gathered = [];
        write(ref writing, message);
        List<ReadOnlyMemory<byte>> parts = [];
        var from = 0;
        foreach (var (at, payload) in writing._gathered!)
        {
            parts.Add(bytes.AsMemory(from..at));
            parts.Add(payload);
            from = at;
        }

        parts.Add(bytes.AsMemory(from));
        return parts;
    }

    /// <summary>Like <see cref="Bytes"/>, for memory that never changes.</summary>
    internal void Payload(ReadOnlyMemory<byte> value)
    {
        if (_gathered is null || value.Length < MinGatheredBytes)
        {
            Bytes(value.Span);
            return;
        }

        Number(value.Length);
        _gathered.Add((Length, value));
    }

    /// <summary>Writes one byte.</summary>
    public void Octet(byte value)
    {
        if (!counts)
        {
            _target[Length] = value;
        }

        Length++;
    }

    /// <summary>Writes a varint. A negative number takes ten bytes.</summary>
    public void Number(long value)
    {
        var rest = (ulong)value;
        for (; rest >= 0x80; rest >>= 7)
        {
            Octet((byte)(rest | 0x80));
        }

        Octet((byte)rest);
    }

    /// <summary>Writes one byte: 1 for true, 0 for false.</summary>
    public void Flag(bool value) => Octet(value ? (byte)1 : (byte)0);

    /// <summary>Writes a UTF-8 string, prefixed with its length in bytes.</summary>
    public void Text(string value)
    {
        var size = Encoding.UTF8.GetByteCount(value);
        Number(size);
        if (!counts)
        {
            Encoding.UTF8.GetBytes(value, _target.Slice(Length, size));
        }

        Length += size;
    }

    /// <summary>Writes bytes, prefixed with their length.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        Number(value.Length);
        if (!counts)
        {
            value.CopyTo(_target[Length..]);
        }

        Length += value.Length;
    }

    /// <summary>
    /// Writes a length prefix, and returns <paramref name="size"/> bytes for the caller to fill. A counting writer returns an empty span.
    /// </summary>
    public Span<byte> Room(int size)
    {
        Number(size);
        var room = counts ? default : _target.Slice(Length, size);
        Length += size;
        return room;
    }
}
