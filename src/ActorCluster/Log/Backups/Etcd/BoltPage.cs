using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorCluster.Backups.Etcd;

/// <summary>A key with its value. In a branch page, the value is the number of a child page.</summary>
internal readonly record struct BoltEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>
/// A node of bbolt's B+ tree. An offset counts from its element. Keys and values follow the elements without gaps.
/// <code>
/// page           := number(8) kind(2) count(2) overflow-pages(4) element… (key value)…
/// branch element := offset(4) key-size(4) child(8)
/// leaf element   := flags(4) offset(4) key-size(4) value-size(4)
/// </code>
/// </summary>
internal sealed record BoltPage(bool IsLeaf, BoltEntry[] Entries)
{
    public const int HeaderBytes = 16;

    private const int ElementBytes = 16;
    private const ushort Branch = 1;
    private const ushort Leaf = 2;

    /// <exception cref="FormatException">The page is damaged.</exception>
    public static BoltPage Read(ReadOnlyMemory<byte> page)
    {
        Require(page.Length >= HeaderBytes);
        var (kind, count) = (ReadUInt16LittleEndian(page.Span[8..]), ReadUInt16LittleEndian(page.Span[10..]));
        var (isLeaf, entries, next) = (kind == Leaf, new BoltEntry[count], HeaderBytes + (count * ElementBytes));
        Require(kind is Branch or Leaf && next <= page.Length);
        Require(count > 0 || (isLeaf && !page.Span[HeaderBytes..].ContainsAnyExcept((byte)0)));
        for (var i = 0; i < count; i++)
        {
            var at = HeaderBytes + (i * ElementBytes);
            var fields = page.Span[(isLeaf ? at + 4 : at)..];
            long keyBytes = ReadUInt32LittleEndian(fields[4..]);
            long valueBytes = isLeaf ? ReadUInt32LittleEndian(fields[8..]) : 0;
            Require(at + ReadUInt32LittleEndian(fields) == next && next + keyBytes + valueBytes <= page.Length);
            var value = isLeaf ? page.Slice(next + (int)keyBytes, (int)valueBytes) : page.Slice(at + 8, sizeof(long));
            entries[i] = new BoltEntry(page.Slice(next, (int)keyBytes), value);
            next += (int)(keyBytes + valueBytes);
        }

        return new BoltPage(isLeaf, entries);
    }

    private static void Require(bool holds)
    {
        if (!holds)
        {
            throw new FormatException("a page is damaged");
        }
    }
}
