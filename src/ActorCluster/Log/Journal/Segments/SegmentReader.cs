using System.Runtime.InteropServices;

namespace ActorCluster.Journal.Segments;

/// <summary>A record whose header is intact.</summary>
/// <param name="Header">The header.</param>
/// <param name="Position">Its place in the segment.</param>
/// <param name="Rows">Its events that are not deleted; null if its body is torn or damaged.</param>
internal readonly record struct FoundRecord(RecordHeader Header, long Position, List<EventRow>? Rows);

/// <summary>Reads one segment's records, also those after a damaged part, and notes the intact ones in the segment.</summary>
internal sealed class SegmentReader(Stream file, Segment segment, long deleted)
{
    private const int SearchedBytes = 64 << 10;

    private readonly long _length = file.Length;
    private byte[] _buffer = new byte[SearchedBytes];
    private bool _hasReadFailed;

    /// <summary>Whether the disk has failed to read a part of the file.</summary>
    public bool HasBadSectors { get; private set; }

    /// <summary>Whether the bytes directly after the last intact record cannot be read. They may be an intact record too.</summary>
    public bool HasUnreadableEnd { get; private set; }

    /// <summary>Whether the file has bytes other than intact records, zeros, and a last record that is cut short.</summary>
    public bool HasWrongBytes { get; private set; }

    /// <summary>Whether the last intact record is followed by bytes that may have been further events.</summary>
    public bool HasBadEnd { get; private set; }

    public IEnumerable<FoundRecord> Records(long from = 0)
    {
        for (var position = from; position + RecordHeader.Bytes <= _length;)
        {
            if (RecordHeader.Read(ReadAt(position, RecordHeader.Bytes), segment.Id, position) is not { } header)
            {
                HasUnreadableEnd |= _hasReadFailed && position == segment.Length;
                position = NextCandidate(position + 1);
                continue;
            }

            var end = position + RecordHeader.Bytes + header.BodyBytes;
            var rows = end <= _length ? RowsOf(header, position) : null;
            HasBadEnd = header.Last > segment.Last;
            HasUnreadableEnd = HasBadEnd && (HasUnreadableEnd || _hasReadFailed);
            yield return new(header, position, rows);
            position = end;
        }

        if (segment.Suffix == Segment.SealedSuffix && segment.Length != _length)
        {
            segment.ForgetHash();
        }
    }

    private List<EventRow>? RowsOf(RecordHeader header, long position)
    {
        var record = ReadAt(position, RecordHeader.Bytes + header.BodyBytes);
        if (Crc32C.Of(record[RecordHeader.Bytes..]) != header.BodyChecksum)
        {
            HasWrongBytes = true;
            return null;
        }

        segment.AddRecord(record, position);
        var reader = new CompactReader(_buffer.AsMemory(RecordHeader.Bytes, header.BodyBytes));
        List<EventRow> rows = [];
        for (var sequenceNr = header.First; sequenceNr <= header.Last; sequenceNr++)
        {
            var serializerId = reader.Number();
            var manifest = reader.Text();
            MemoryMarshal.TryGetArray(reader.Bytes(), out var message);
            segment.AddEvent(sequenceNr, position + message.Offset);
            if (sequenceNr > deleted)
            {
                rows.Add(new(sequenceNr, [.. message], manifest, serializerId, null, 0));
            }
        }

        return rows;
    }

    private long NextCandidate(long from)
    {
        var bytes = ReadAt(from, (int)Math.Min(SearchedBytes, _length - from));
        var found = bytes.IndexOf(RecordHeader.Magic);
        var skipped = found >= 0 ? found : bytes.Length - RecordHeader.Magic.Length;
        var areWrong = bytes[..skipped].ContainsAnyExcept((byte)0);
        HasWrongBytes |= areWrong;
        HasBadEnd |= areWrong;
        return from + skipped;
    }

    private Span<byte> ReadAt(long position, int count)
    {
        if (count > _buffer.Length)
        {
            _buffer = new byte[count + (count / 4)];
        }

        var read = BadSectors.Read(file, position, _buffer.AsSpan(0, count));
        if (read.Count < count)
        {
            throw new EndOfStreamException($"{segment.Name} was truncated while it was read");
        }

        _hasReadFailed = !read.AreReadable;
        HasBadSectors |= _hasReadFailed;
        return _buffer.AsSpan(0, count);
    }
}
