using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// Records with rising keys: segments, then a tail in memory. Each node cuts its own segments, so no rule may depend on their borders.
/// <code>
/// record := key value
/// </code>
/// </summary>
internal sealed class RecordLog(EventArchive archive)
{
    private const int SegmentBytes = 32 << 10;

    /// <summary>A quiet actor adds a small segment to each file. So many are joined, or the index would grow with every event.</summary>
    private const int MaxSmallSegments = 8;

    private readonly List<Segment> _segments = new(1);
    private RecordWriter? _tail;
    private long _tailLast;

    public long Bytes { get; private set; }

    public long BytesInMemory { get; private set; }

    public static IEnumerable<(long Key, ReadOnlyMemory<byte> Value)> Decode(ReadOnlyMemory<byte> content)
    {
        for (var reader = new CompactReader(content); !reader.IsAtEnd;)
        {
            yield return (reader.Number(), reader.Bytes());
        }
    }

    public void Append(long key, ReadOnlySpan<byte> value)
    {
        var before = (_tail ??= new RecordWriter()).Length;
        _tail.Number(key);
        _tail.Bytes(value);
        _tailLast = key;
        Bytes += _tail.Length - before;
        BytesInMemory += _tail.Length - before;
        if (_tail.Length >= SegmentBytes)
        {
            Seal();
        }
    }

    /// <summary>The records above a key. It reads a segment when it gets there.</summary>
    public IEnumerable<(long Key, ReadOnlyMemory<byte> Value)> After(long key)
    {
        for (var index = IndexAfter(key); index <= _segments.Count; index++)
        {
            foreach (var record in Decode(ContentAt(index)))
            {
                if (record.Key > key)
                {
                    yield return record;
                }
            }
        }
    }

    /// <summary>The records up to a key, the highest first.</summary>
    public IEnumerable<(long Key, ReadOnlyMemory<byte> Value)> BackFrom(long key)
    {
        for (var index = IndexAfter(key); index >= 0; index--)
        {
            foreach (var record in Decode(ContentAt(index)).Where(record => record.Key <= key).Reverse())
            {
                yield return record;
            }
        }
    }

    /// <summary>The number of the first segment that can hold a higher key. The tail comes after the last one.</summary>
    public int IndexAfter(long key)
    {
        var (low, high) = (0, _segments.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _segments[middle].Last <= key ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Deletes the records up to a key. It reads one segment at most.</summary>
    public void Trim(long through)
    {
        if (IndexAfter(through) == _segments.Count)
        {
            Seal();
        }

        Remove(0, IndexAfter(through));
        if (_segments is [var first, ..])
        {
            var deleted = CompactWriter.Counting();
            foreach (var (key, value) in Decode(first.Content()).TakeWhile(record => record.Key <= through))
            {
                deleted.Number(key);
                deleted.Bytes(value.Span);
            }

            Replace(0, first with { Skip = first.Skip + deleted.Length });
        }
    }

    /// <summary>All records as they are now.</summary>
    public Segment[] Capture()
    {
        Seal();
        return [.. _segments];
    }

    public void Restore(Segment segment)
    {
        _segments.Add(segment);
        Count(segment, 1);
    }

    /// <summary>Adds the segments that are in memory or in a sparse file, and small neighbours that are worth joining.</summary>
    /// <param name="keeps">If given, all segments are rewritten with only these records.</param>
    public void Plan(List<SegmentMove> moves, IReadOnlySet<IEventFile> sparse, Func<ReadOnlyMemory<byte>, bool>? keeps = null)
    {
        Seal();
        for (int begin = 0, end; begin < _segments.Count; begin = end)
        {
            long bytes = _segments[begin].Length;
            for (end = begin + 1; end < _segments.Count && bytes + _segments[end].Length <= SegmentBytes; end++)
            {
                bytes += _segments[end].Length;
            }

            var joinsAll = keeps is not null || end - begin >= (end < _segments.Count ? 2 : MaxSmallSegments);
            while (!joinsAll && begin < end && _segments[begin] is { Memory: null } filed && !sparse.Contains(filed.Place.File))
            {
                begin++;
            }

            if (begin < end)
            {
                moves.Add(new SegmentMove(this, [.. _segments[begin..end]], keeps));
            }
        }
    }

    /// <summary>The move is on disk. If its first source was deleted meanwhile, the others stay where they are.</summary>
    public void Moved(SegmentMove move, ChunkPlace place)
    {
        var first = move.Sources[0];
        var index = IndexAfter(first.Last - 1);
        if (index == _segments.Count || _segments[index].Last != first.Last)
        {
            return;
        }

        if (place.Length == 0)
        {
            Remove(index, move.Sources.Length);
            return;
        }

        Remove(index + 1, move.Sources.Length - 1);
        Replace(index, new Segment(move.Sources[^1].Last, null, place, _segments[index].Skip - first.Skip));
    }

    private ReadOnlyMemory<byte> ContentAt(int index) => index < _segments.Count ? _segments[index].Content() : _tail?.Written ?? default;

    private void Seal()
    {
        if (_tail is not null)
        {
            _segments.Add(new Segment(_tailLast, _tail.Written.ToArray()));
            _tail = null;
        }
    }

    private void Replace(int index, Segment segment)
    {
        Count(segment, 1);
        Count(_segments[index], -1);
        _segments[index] = segment;
    }

    private void Remove(int index, int count)
    {
        for (var i = index; i < index + count; i++)
        {
            Count(_segments[i], -1);
        }

        _segments.RemoveRange(index, count);
    }

    private void Count(Segment segment, int sign)
    {
        Bytes += sign * segment.Length;
        if (segment.Memory is null)
        {
            archive.Count(segment.Place.File, sign * segment.Length);
        }
        else
        {
            BytesInMemory += sign * segment.Length;
        }
    }
}
