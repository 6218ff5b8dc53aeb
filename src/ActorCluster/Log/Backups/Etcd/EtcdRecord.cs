namespace ActorCluster.Backups.Etcd;

/// <summary>
/// A protobuf message from etcd's database. Unlike a generated parser, this one refuses unknown fields: in a file without a checksum
/// they are a sign of damage, and skipping them would lose data.
/// </summary>
internal sealed class EtcdRecord
{
    private const int Varint = 0;
    private const int LengthDelimited = 2;

    private readonly List<(long Tag, long Number, ReadOnlyMemory<byte> Bytes)> _values = [];

    /// <param name="bytes">The message.</param>
    /// <param name="fields">The highest field number of its type.</param>
    /// <exception cref="FormatException">The bytes are not such a message.</exception>
    public EtcdRecord(ReadOnlyMemory<byte> bytes, int fields)
    {
        for (var reader = new CompactReader(bytes); !reader.IsAtEnd;)
        {
            var tag = reader.Number();
            if (tag >> 3 < 1 || tag >> 3 > fields || (tag & 7) is not (Varint or LengthDelimited))
            {
                throw Damaged();
            }

            _values.Add((tag & 7) == Varint ? (tag, reader.Number(), default) : (tag, 0, reader.Bytes()));
        }
    }

    public long Number(int field) => Single(field, Varint).Number;

    public ReadOnlyMemory<byte> Bytes(int field) => Single(field, LengthDelimited).Bytes;

    public IEnumerable<ReadOnlyMemory<byte>> Repeated(int field) =>
        _values.Where(value => value.Tag >> 3 == field).Select(value => (value.Tag & 7) == LengthDelimited ? value.Bytes : throw Damaged());

    private static FormatException Damaged() => new("a record is damaged");

    private (long Tag, long Number, ReadOnlyMemory<byte> Bytes) Single(int field, int wireType)
    {
        (long Tag, long, ReadOnlyMemory<byte>) found = default;
        foreach (var value in _values)
        {
            if (value.Tag >> 3 == field)
            {
                found = found.Tag == 0 && (value.Tag & 7) == wireType ? value : throw Damaged();
            }
        }

        return found;
    }
}
