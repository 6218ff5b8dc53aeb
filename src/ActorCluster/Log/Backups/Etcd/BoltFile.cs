using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorCluster.Backups.Etcd;

/// <summary>
/// Reads the top-level buckets of a bbolt database, etcd's storage. Damage to its structure causes a <see cref="FormatException"/>.
/// </summary>
internal sealed class BoltFile
{
    /// <summary>A bucket begins with its root page and a sequence number. If the root is 0, the bucket's only page follows.</summary>
    private const int BucketHeaderBytes = 16;

    private readonly Stream _file;
    private readonly BoltMeta _meta;
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _buckets;

    /// <param name="file">A seekable stream that begins with the database.</param>
    /// <param name="bytes">The length of the database.</param>
    public BoltFile(Stream file, long bytes)
    {
        _file = file;

        // bbolt accepts one damaged meta page. That could lose the last commit unnoticed, so both must be intact here.
        var first = BoltMeta.Read(Read(0, BoltMeta.Bytes));
        var second = BoltMeta.Read(Read(first.PageBytes, BoltMeta.Bytes));
        _meta = first.Transaction > second.Transaction ? first : second;
        if (bytes % _meta.PageBytes != 0 || bytes / _meta.PageBytes < _meta.Pages)
        {
            throw CutShort();
        }

        _buckets = Walk(PageAt(_meta.Root)).ToDictionary(entry => Encoding.Latin1.GetString(entry.Key.Span), entry => entry.Value);
    }

    /// <summary>The entries of a bucket, in the order of their keys.</summary>
    public IEnumerable<BoltEntry> Bucket(string name)
    {
        if (!_buckets.TryGetValue(name, out var bucket) || bucket.Length < BucketHeaderBytes)
        {
            throw new FormatException($"it has no bucket '{name}', so it is damaged or another program's database");
        }

        var root = ReadInt64LittleEndian(bucket.Span);
        return (root, bucket.Length) switch
        {
            (0, _) => Walk(BoltPage.Read(bucket[BucketHeaderBytes..])),
            (_, BucketHeaderBytes) => Walk(PageAt(root)),
            _ => throw new FormatException($"the bucket '{name}' is damaged"),
        };
    }

    private static FormatException CutShort() => new("it is cut short");

    private IEnumerable<BoltEntry> Walk(BoltPage root)
    {
        var (pending, seen, lastKey) = (new Stack<long>(), new HashSet<long>(), ReadOnlyMemory<byte>.Empty);
        for (var page = root; page is not null; page = pending.TryPop(out var next) ? PageAt(next) : null)
        {
            if (page.IsLeaf)
            {
                foreach (var entry in page.Entries)
                {
                    var isInOrder = entry.Key.Span.SequenceCompareTo(lastKey.Span) > 0;
                    lastKey = isInOrder ? entry.Key : throw new FormatException("a page is damaged: its keys are out of order");
                    yield return entry;
                }
            }
            else
            {
                foreach (var child in page.Entries.Select(entry => ReadInt64LittleEndian(entry.Value.Span)).Reverse())
                {
                    pending.Push(seen.Add(child) ? child : throw new FormatException($"page {child} is used twice"));
                }
            }
        }
    }

    private BoltPage PageAt(long number)
    {
        if (number < 2 || number >= _meta.Pages)
        {
            throw new FormatException($"it refers to page {number}, which it does not have");
        }

        var header = Read(number * _meta.PageBytes, BoltPage.HeaderBytes);
        var pages = 1L + ReadUInt32LittleEndian(header.AsSpan(12));
        return ReadInt64LittleEndian(header) == number && number + pages <= _meta.Pages && pages * _meta.PageBytes <= Array.MaxLength
            ? BoltPage.Read(Read(number * _meta.PageBytes, (int)(pages * _meta.PageBytes)))
            : throw new FormatException($"page {number} is damaged");
    }

    private byte[] Read(long position, int count)
    {
        var bytes = new byte[count];
        _file.Position = position;
        return _file.ReadAtLeast(bytes, count, throwOnEndOfStream: false) == count ? bytes : throw CutShort();
    }
}
