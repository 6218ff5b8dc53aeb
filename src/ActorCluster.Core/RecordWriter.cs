using System.Text;

namespace ActorCluster.Core;

/// <summary>Writes what <see cref="CompactReader"/> reads, one block after another. A block that was taken is its taker's own.</summary>
internal sealed class RecordWriter
{
    private byte[] _bytes = [];

    /// <summary>The bytes of the block so far.</summary>
    public int Length { get; private set; }

    /// <summary>The block so far. Later writes do not change these bytes.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <summary>Begins a block.</summary>
    /// <param name="capacity">Bytes that it will probably have.</param>
    /// <param name="reserve">Bytes at its start that are left as they are, for a header.</param>
    public void Begin(int capacity, int reserve)
    {
        _bytes = GC.AllocateUninitializedArray<byte>(capacity);
        Length = reserve;
    }

    /// <summary>Ends the block.</summary>
    public Memory<byte> Take()
    {
        var taken = _bytes.AsMemory(0, Length);
        (_bytes, Length) = ([], 0);
        return taken;
    }

    /// <summary>Makes room for the block's last bytes, so that its buffer need not double.</summary>
    public void Expect(int size)
    {
        if (_bytes.Length - Length < size)
        {
            Array.Resize(ref _bytes, Length + size);
        }
    }

    public void Octet(byte value) => Room(1)[0] = value;

    /// <summary>Bytes without their length.</summary>
    public void Raw(ReadOnlySpan<byte> value) => value.CopyTo(Room(value.Length));

    public void Number(long value)
    {
        var room = Room(10);
        var size = 0;
        var rest = (ulong)value;
        for (; rest >= 0x80; rest >>= 7)
        {
            room[size++] = (byte)(rest | 0x80);
        }

        room[size++] = (byte)rest;
        Length -= 10 - size;
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Number(value.Length);
        value.CopyTo(Room(value.Length));
    }

    public void Text(string value)
    {
        var size = Encoding.UTF8.GetByteCount(value);
        Number(size);
        Encoding.UTF8.GetBytes(value, Room(size));
    }

    private Span<byte> Room(int size)
    {
        if (_bytes.Length - Length < size)
        {
            Array.Resize(ref _bytes, Math.Max((int)Math.Min(2L * _bytes.Length, Array.MaxLength), Length + size));
        }

        Length += size;
        return _bytes.AsSpan(Length - size, size);
    }
}
