using System.Text;

namespace ActorCluster.Core;

/// <summary>Reads varints and length-prefixed bytes. Bytes are not copied: the returned memory is a slice of the input.</summary>
/// <exception cref="FormatException">Every method throws this if the input ends too early.</exception>
internal struct CompactReader(ReadOnlyMemory<byte> bytes)
{
    private int _position;

    /// <summary>Whether all bytes are read.</summary>
    public readonly bool IsAtEnd => _position == bytes.Length;

    /// <summary>The bytes that are not read yet.</summary>
    internal readonly ReadOnlyMemory<byte> Rest => bytes[_position..];

    /// <summary>Reads one byte.</summary>
    public byte Octet() => _position < bytes.Length ? bytes.Span[_position++] : throw TooShort();

    /// <summary>Reads a varint. A negative number takes ten bytes.</summary>
    public long Number()
    {
        var span = bytes.Span;
        ulong value = 0;
        for (var shift = 0; shift < 70 && _position < span.Length; shift += 7)
        {
            var octet = span[_position++];
            value |= (ulong)(octet & 0x7f) << shift;
            if (octet < 0x80)
            {
                return (long)value;
            }
        }

        throw TooShort();
    }

    /// <summary>
    /// Reads the number of items that follow. Each item takes at least one byte, so the count must not exceed the remaining bytes.
    /// </summary>
    public int Count()
    {
        var count = Number();
        return count >= 0 && count <= bytes.Length - _position ? (int)count : throw TooShort();
    }

    /// <summary>Reads one byte, and returns true unless it is 0.</summary>
    public bool Flag() => Octet() != 0;

    /// <summary>Reads a UTF-8 string that is prefixed with its length in bytes.</summary>
    public string Text() => Encoding.UTF8.GetString(Bytes().Span);

    /// <summary>Reads length-prefixed bytes.</summary>
    public ReadOnlyMemory<byte> Bytes()
    {
        var length = Number();
        if (length < 0 || length > bytes.Length - _position)
        {
            throw TooShort();
        }

        var found = bytes.Slice(_position, (int)length);
        _position += (int)length;
        return found;
    }

    private static FormatException TooShort() => new("it ends too early");
}
