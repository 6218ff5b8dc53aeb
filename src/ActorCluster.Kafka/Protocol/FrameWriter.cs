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

    /// <summary>Kafka's flexible encoding. Only ApiVersions needs it, which has one short array and no texts.</summary>
    public bool IsFlexible { get; init; }

    public int Length => _fields.WrittenCount + _blocks.Sum(block => block.Bytes.Length);

    public void Number<T>(T value)
        where T : IBinaryInteger<T> => _fields.Advance(value.WriteBigEndian(_fields.GetSpan(sizeof(long))));

    /// <summary>A message that quotes a client's long name is cut to the longest text that the protocol has.</summary>
    public void Text(string? value)
    {
        var bytes = Encoding.UTF8.GetBytes(value ?? "");
        var length = (short)Math.Min(bytes.Length, short.MaxValue);
        Number(value is null ? (short)-1 : length);
        _fields.Write(bytes.AsSpan(0, length));
    }

    public void Bytes(ReadOnlyMemory<byte> value)
    {
        Number(value.Length);
        Raw(value);
    }

    public void Raw(ReadOnlyMemory<byte> value) => _blocks.Add((_fields.WrittenCount, value));

    public void Count(int count)
    {
        if (IsFlexible)
        {
            Number(checked((sbyte)(count + 1)));
        }
        else
        {
            Number(count);
        }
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
