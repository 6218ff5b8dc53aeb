using System.Numerics;
using System.Text;
using System.Text.Unicode;

namespace ActorCluster.Kafka.Protocol;

/// <summary>Reads the primitive types of a request. Each method throws a <see cref="FormatException"/> for other bytes.</summary>
internal sealed class FrameReader(ReadOnlyMemory<byte> frame)
{
    /// <summary>An element can take a hundred times more memory than bytes.</summary>
    private const int MaxElements = 50_000;

    private int _elements;

    public ReadOnlyMemory<byte> Rest { get; private set; } = frame;

    public T Number<T>()
        where T : IBinaryInteger<T> => T.ReadBigEndian(Take(T.Zero.GetByteCount()).Span, isUnsigned: false);

    public string? Text() => Number<short>() is var length && length == -1 ? null
        : Take(length).Span is var bytes && Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes)
        : throw new FormatException("a text is not UTF-8");

    /// <summary>A slice of the frame; empty for null.</summary>
    public ReadOnlyMemory<byte> Bytes() => Number<int>() is not -1 and var length ? Take(length) : default;

    /// <summary>The length of an array; negative for null.</summary>
    public int Count()
    {
        var count = Number<int>();
        return count <= Rest.Length && (_elements += Math.Max(0, count)) <= MaxElements
            ? count
            : throw new FormatException($"its arrays are cut short, or have more than {MaxElements} elements");
    }

    public ReadOnlyMemory<byte> Take(int length)
    {
        var taken = length >= 0 && length <= Rest.Length ? Rest[..length] : throw new FormatException("a field is cut short");
        Rest = Rest[length..];
        return taken;
    }
}
