using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace ActorCluster.Kafka.Protocol;

/// <summary>Collects a response. Records are not copied until the frame is sent.</summary>
internal sealed class FrameWriter
{
    private readonly ArrayBufferWriter<byte> _fields = new();
    private readonly List<(int At, ReadOnlyMemory<byte> Bytes)> _blocks = [];

    /// <inheritdoc cref="FrameReader.IsFlexible"/>
    public bool IsFlexible { get; set; }

    /// <summary>Null while no error code is written.</summary>
    public ResponseError? Error { get; set; }

    public int Length => _fields.WrittenCount + _blocks.Sum(block => block.Bytes.Length);

    public void Number<T>(T value)
        where T : IBinaryInteger<T> => _fields.Advance(value.WriteBigEndian(_fields.GetSpan(sizeof(long))));

    /// <summary>A message that quotes a client's long name is cut to the longest text that the protocol has.</summary>
    public void Text(string? value)
    {
        var bytes = Encoding.UTF8.GetBytes(value ?? "");
        var length = (short)Math.Min(bytes.Length, short.MaxValue);
        if (IsFlexible)
        {
            Count(value is null ? -1 : length);
        }
        else
        {
            Number(value is null ? (short)-1 : length);
        }

        _fields.Write(bytes.AsSpan(0, length));
    }

    public void Bytes(ReadOnlyMemory<byte> value)
    {
        Count(value.Length);
        Raw(value);
    }

    public void Raw(ReadOnlyMemory<byte> value) => _blocks.Add((_fields.WrittenCount, value));

    public void Uuid(Guid value) => _fields.Write(value.ToByteArray(bigEndian: true));

    /// <summary>The length of an array or of bytes; -1 for null.</summary>
    public void Count(int count)
    {
        if (!IsFlexible)
        {
            Number(count);
            return;
        }

        var rest = count + 1;
        for (; rest >= 0x80; rest >>= 7)
        {
            Number((byte)(rest | 0x80));
        }

        Number((byte)rest);
    }

    /// <summary>Says that there are no tagged fields.</summary>
    public void EndOfFields() => _fields.Write<byte>(IsFlexible ? [0] : []);

    /// <summary>Writes the frame with its length.</summary>
    public void CopyTo(IBufferWriter<byte> output)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), Length);
        output.Advance(sizeof(int));
        var copied = 0;
        foreach (var (at, bytes) in _blocks)
        {
            output.Write(_fields.WrittenSpan[copied..at]);
            output.Write(bytes.Span);
            copied = at;
        }

        output.Write(_fields.WrittenSpan[copied..]);
    }
}
