using System.Text;

namespace ActorCluster.Core.Records;

/// <summary>
/// Writes blocks in the format that <see cref="CompactReader"/> reads. The caller of <see cref="Take"/> owns the returned block.
/// </summary>
internal sealed class RecordWriter
{
    private byte[] _bytes = [];

    /// <summary>The current length of the block, in bytes.</summary>
    public int Length { get; private set; }

    /// <summary>The block so far. Later writes do not change these bytes.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <summary>Begins a block.</summary>
    /// <param name="capacity">The expected size of the block, in bytes.</param>
    /// <param name="reserve">The number of bytes to leave uninitialized at the start of the block, for a header.</param>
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

    /// <summary>Begins again in the same buffer.</summary>
    public void Clear() => Length = 0;

    /// <summary>Takes back the bytes after a length, which no caller may have got from <see cref="Written"/>.</summary>
    public void Truncate(int length) => Length = length;

    public void Octet(byte value) => Reserve(1)[0] = value;

    public void Flag(bool value) => Octet(value ? (byte)1 : (byte)0);

    /// <summary>Writes bytes without a length prefix.</summary>
    public void Raw(ReadOnlySpan<byte> value) => value.CopyTo(Reserve(value.Length));

    public void Number(long value)
    {
        var room = Reserve(10);
        var size = 0;
        var rest = (ulong)value;
        for (; rest >= 0x80; rest >>= 7)
        {
            room[size++] = (byte)(rest | 0x80);
        }

        room[size++] = (byte)rest;
        Length -= 10 - size;
    }

    /// <summary>Writes numbers without their count.</summary>
    public void Numbers(params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            Number(number);
        }
    }

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Number(value.Length);
        value.CopyTo(Reserve(value.Length));
    }

    public void Text(string value)
    {
        var size = Encoding.UTF8.GetByteCount(value);
        Number(size);
        Encoding.UTF8.GetBytes(value, Reserve(size));
    }

    private Span<byte> Reserve(int size)
    {
        if (_bytes.Length - Length < size)
        {
            Array.Resize(ref _bytes, Math.Max((int)Math.Min(2L * _bytes.Length, Array.MaxLength), Length + size));
        }

        Length += size;
        return _bytes.AsSpan(Length - size, size);
    }
}
