using System.Buffers.Binary;
using System.Text;

namespace ActorCluster.Core.Storage;

/// <summary>Builds a key of several parts. Keys sort part by part, and the key of the first parts is a prefix of the whole.</summary>
internal sealed class StoreKey
{
    /// <summary>Follows a zero byte that is content. A zero byte followed by <see cref="End"/> ends the part.</summary>
    internal const byte Escape = 0xff;
    internal const byte End = 1;

    private byte[] _bytes = new byte[64];
    private int _length;

    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, _length);

    public static implicit operator ReadOnlySpan<byte>(StoreKey key) => key.Span;

    /// <summary>The lowest key above all keys with this prefix; empty if there is none.</summary>
    public static byte[] PrefixEnd(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd(byte.MaxValue).ToArray();
        if (end.Length > 0)
        {
            end[^1]++;
        }

        return end;
    }

    /// <summary>The shortest key above one key and not above the next. As a cursor, it fits a URL even if the keys do not.</summary>
    public static byte[] Between(ReadOnlySpan<byte> last, ReadOnlySpan<byte> next) => next[..(next.CommonPrefixLength(last) + 1)].ToArray();

    /// <summary>Begins the next key in the same buffer.</summary>
    public StoreKey Clear()
    {
        _length = 0;
        return this;
    }

    public StoreKey Number(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(Reserve(sizeof(long)), value ^ long.MinValue);
        return this;
    }

    public StoreKey Text(string value)
    {
        if (value.Contains('\0'))
        {
            return Bytes(Encoding.UTF8.GetBytes(value));
        }

        Encoding.UTF8.GetBytes(value, Reserve(Encoding.UTF8.GetByteCount(value)));
        return Raw([0, End]);
    }

    public StoreKey Bytes(ReadOnlySpan<byte> value)
    {
        for (int zero; (zero = value.IndexOf((byte)0)) >= 0; value = value[(zero + 1)..])
        {
            Raw(value[..zero]).Raw([0, Escape]);
        }

        return Raw(value).Raw([0, End]);
    }

    /// <summary>Appends bytes as they are: for the last part, or one of fixed length.</summary>
    public StoreKey Raw(ReadOnlySpan<byte> value)
    {
        value.CopyTo(Reserve(value.Length));
        return this;
    }

    private Span<byte> Reserve(int size)
    {
        if (_bytes.Length - _length < size)
        {
            Array.Resize(ref _bytes, 2 * (_length + size));
        }

        _length += size;
        return _bytes.AsSpan(_length - size, size);
    }
}

/// <summary>Reads the parts of a <see cref="StoreKey"/> in order.</summary>
internal ref struct StoreKeyReader(ReadOnlySpan<byte> key)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = key;

    public long Number()
    {
        var value = BinaryPrimitives.ReadInt64BigEndian(Rest) ^ long.MinValue;
        Rest = Rest[sizeof(long)..];
        return value;
    }

    public string Text() => Encoding.UTF8.GetString(Bytes());

    public byte[] Bytes()
    {
        var escaped = Rest[..Rest.IndexOf([(byte)0, StoreKey.End])];
        Rest = Rest[(escaped.Length + 2)..];
        var value = new byte[escaped.Length - escaped.Count((byte)0)];
        for (int read = 0, written = 0; written < value.Length; read += escaped[read] == 0 ? 2 : 1)
        {
            value[written++] = escaped[read];
        }

        return value;
    }
}
