using System.Buffers.Binary;

namespace ActorCluster.Core.Records;

/// <summary>
/// Reads protobuf's wire format field by field, without copying bytes fields. Used for the few messages that accompany every command; the
/// generated parsers read all others.
/// </summary>
/// <exception cref="FormatException">Every method throws this if the bytes are not a valid message.</exception>
internal struct WireReader(ReadOnlyMemory<byte> bytes)
{
    private int _position;
    private int _wireType;

    /// <summary>The number of the current field.</summary>
    public int Field { get; private set; }

    /// <summary>The wire type of the current field.</summary>
    public readonly int WireType => _wireType;

    /// <summary>How many bytes are read.</summary>
    public readonly int Position => _position;

    /// <summary>Moves to the next field; false at the end.</summary>
    public bool Next()
    {
        if (_position == bytes.Length)
        {
            return false;
        }

        var tag = RawVarint();
        (Field, _wireType) = ((int)(tag >> 3), (int)(tag & 7));
        return Field > 0 ? true : throw new FormatException("a field without a number");
    }

    public long Varint() => _wireType == 0 ? (long)RawVarint() : throw Mismatch();

    public ulong Fixed64()
    {
        if (_wireType != 1)
        {
            throw Mismatch();
        }

        var from = _position;
        Advance(8);
        return BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span[from..]);
    }

    public bool Bool() => Varint() != 0;

    public ReadOnlyMemory<byte> Bytes()
    {
        if (_wireType != 2)
        {
            throw Mismatch();
        }

        var length = RawVarint();
        if (length > (ulong)(bytes.Length - _position))
        {
            throw new FormatException("a field goes on past the end of its message");
        }

        var found = bytes.Slice(_position, (int)length);
        _position += (int)length;
        return found;
    }

    /// <summary>Skips the current field, such as one that a later version added.</summary>
    public void Skip()
    {
        switch (_wireType)
        {
            case 0:
                RawVarint();
                break;
            case 1:
                Advance(8);
                break;
            case 2:
                Bytes();
                break;
            case 5:
                Advance(4);
                break;
            default:
                throw new FormatException($"field {Field} has the unknown wire type {_wireType}");
        }
    }

    private FormatException Mismatch() => new($"field {Field} has the wrong wire type {_wireType}");

    private void Advance(int count) =>
        _position = _position + count <= bytes.Length
            ? _position + count
            : throw new FormatException("a field goes on past the end of its message");

    private ulong RawVarint()
    {
        var span = bytes.Span;
        ulong value = 0;
        for (var shift = 0; shift < 70 && _position < span.Length; shift += 7)
        {
            var octet = span[_position++];
            value |= (ulong)(octet & 0x7f) << shift;
            if (octet < 0x80)
            {
                return value;
            }
        }

        throw new FormatException("a number goes on past the end of its message");
    }
}
