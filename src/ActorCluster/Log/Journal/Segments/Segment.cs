using System.Buffers;
using System.Globalization;
using System.IO.Hashing;
using ActorCluster.Core;

namespace ActorCluster.Journal.Segments;

/// <summary>
/// One file of a journal. It is named <c>ID.open</c> while records are appended, and then <c>ID.segment</c>. A sealed file never changes,
/// because the snapshots' folder may have a hard link to it.
/// </summary>
/// <param name="id">The segment's number in the upper half, and random bits in the lower one.</param>
/// <param name="suffix">Ends the file's name.</param>
internal sealed class Segment(long id, string suffix) : IDisposable
{
    public const string OpenSuffix = ".open";
    public const string SealedSuffix = ".segment";
    public const string PartSuffix = ".part";

    private const int PageBytes = 4096;
    private const int ZeroedPages = 16;
    private static readonly byte[] ZeroPage = new byte[PageBytes];

    /// <summary>The position of each event's bytes, from <see cref="First"/> on.</summary>
    private readonly List<long> _positions = [];
    private XxHash128? _hash = new();
    private IJournalFile? _file;
    private long _zeroedEnd;

    public long Id => id;

    public long Number => id >> 32;

    public string Suffix { get; private set; } = suffix;

    public string Name => $"{id:x16}{Suffix}";

    /// <summary>The end of its last intact record.</summary>
    public long Length { get; private set; }

    public long First => Last - _positions.Count + 1;

    /// <summary>Its last sequence number; 0 if it has no event.</summary>
    public long Last { get; private set; }

    public RecordFinder Finder { get; } = new();

    public bool IsWritable => _file is not null;

    /// <summary>The XXH128 of the file; null unless it consists of intact records.</summary>
    public byte[]? Hash => _hash?.GetCurrentHash();

    public static Segment New(long number, Random random, string suffix) => new((number << 32) | (uint)random.Next(), suffix);

    /// <returns>Null for any other file.</returns>
    public static Segment? Named(string name) => name.Length > 16 && name[16..] is OpenSuffix or SealedSuffix or PartSuffix
        && long.TryParse(name.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? new(id, name[16..])
            : null;

    public long? PositionOf(long sequenceNr) => sequenceNr >= First && sequenceNr <= Last ? _positions[(int)(sequenceNr - First)] : null;

    /// <summary>Notes a record that the file has.</summary>
    public void AddRecord(ReadOnlySpan<byte> record, long position)
    {
        _hash = position == Length ? _hash : null;
        _hash?.Append(record);
        Length = position + record.Length;
    }

    /// <summary>Notes the position of an event's bytes. A further copy of an event is passed over.</summary>
    public void AddEvent(long sequenceNr, long position)
    {
        if (sequenceNr > Last + 1)
        {
            _positions.Clear();
        }

        if (sequenceNr > Last)
        {
            _positions.Add(position);
            Last = sequenceNr;
        }
    }

    public void ForgetHash() => _hash = null;

    public void Create(IJournalFolder folder) => _file = folder.Open(Name);

    /// <summary>
    /// Cuts off a torn write, and puts the records from a position on the disk. They may be only in the cache: their process was killed,
    /// or their flush has failed, after which Linux does not try them again.
    /// </summary>
    public void Continue(IJournalFolder folder, long unflushedFrom)
    {
        _file = folder.Open(Name);
        _file.Truncate(Length);
        using var source = folder.Read(Name)!;
        var buffer = new byte[64 << 10];
        source.Position = unflushedFrom;
        for (var at = unflushedFrom; source.Read(buffer) is > 0 and var count; at += count)
        {
            _file.Write(buffer.AsSpan(0, count), at);
        }

        _file.Flush();
    }

    /// <summary>Appends one record, without a flush.</summary>
    public void Append(long first, ReadOnlySpan<PendingEvent> events, UInt128 end)
    {
        var counting = CompactWriter.Counting();
        foreach (var each in events)
        {
            each.Write(ref counting);
        }

        var buffer = ArrayPool<byte>.Shared.Rent(RecordHeader.Bytes + counting.Length);
        try
        {
            var record = buffer.AsSpan(0, RecordHeader.Bytes + counting.Length);
            var body = record[RecordHeader.Bytes..];
            var writer = CompactWriter.Into(body);
            for (var i = 0; i < events.Length; i++)
            {
                events[i].Write(ref writer);
                AddEvent(first + i, Length + RecordHeader.Bytes + writer.Length - events[i].Size);
            }

            new RecordHeader(body.Length, Crc32C.Of(body), events.Length, first, end).Write(record, id, Length);
            ZeroAhead(record.Length);
            _file!.Write(record, Length);
            AddRecord(record, Length);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Flush() => _file!.Flush();

    /// <summary>
    /// Puts the file's final length and name on the disk. On Windows, a program that reads the file can prevent the rename. An open
    /// segment then keeps its name: it is read like any other, but is not linked.
    /// </summary>
    public void Seal(IJournalFolder folder)
    {
        _file?.Truncate(Length);
        _file?.Flush();
        Dispose();
        if (Suffix == PartSuffix)
        {
            // The next start deletes a part, so its rename cannot wait.
            DiskNames.RetryWhileInUse(() => Rename(folder));
        }
        else if (Suffix == OpenSuffix)
        {
            try
            {
                Rename(folder);
            }
            catch (Exception cause) when (DiskNames.IsInUse(cause))
            {
                // The suffix tells the caller. Waiting here would delay the log's writes.
            }
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private void Rename(IJournalFolder folder)
    {
        if (!folder.Rename(Name, $"{id:x16}{SealedSuffix}"))
        {
            // The file was deleted under the running node, whose memory may have the last copy. The node goes on, and warns.
            ForgetHash();
        }

        Suffix = SealedSuffix;
    }

    /// <summary>
    /// A flush is faster if the file has not grown, because the file system then has no metadata to write. So small records overwrite
    /// zeros. For large records, the zeros would double the bytes written.
    /// </summary>
    private void ZeroAhead(int recordBytes)
    {
        if (recordBytes >= PageBytes || Length + recordBytes <= _zeroedEnd || Suffix != OpenSuffix)
        {
            return;
        }

        // Page by page: Linux caches a larger write as one unit, and counts all of it as changed by each record.
        _zeroedEnd = ((Length / PageBytes) + 1) * PageBytes;
        for (var page = 0; page < ZeroedPages; page++, _zeroedEnd += PageBytes)
        {
            _file!.Write(ZeroPage, _zeroedEnd);
        }
    }
}
