namespace ActorCluster.Journal.Segments;

/// <summary>The place of a serialized event in a segment that has so many bytes.</summary>
internal readonly record struct EventPlace(long Segment, long SegmentBytes, long Position);

/// <summary>
/// The events of one persistence ID in append-only files. A write is one record and one flush, and a deletion removes whole files. After
/// a failed write the files' content is unknown, so the log refuses all work until it is opened again. Thread-safe; every method blocks.
/// </summary>
/// <param name="folder">Has the files.</param>
/// <param name="segmentBytes">A segment is sealed once it has this size.</param>
/// <param name="random">Gives segments their IDs.</param>
internal sealed class SegmentLog(IJournalFolder folder, long segmentBytes, Random random) : IDisposable
{
    /// <summary>A segment is rewritten if that frees at least so many bytes, and copies fewer.</summary>
    private const long RewriteBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly HeldSegments _held = new(folder, new(folder, random));
    private List<Segment> _segments = [];
    private JournalMark _mark;
    private MarkFile _markFile = new(folder, isIntact: false);

    /// <summary>Takes the writes to a damaged log. It is a part, which <see cref="Open"/> deletes, until the repair is complete.</summary>
    private Segment? _replacement;
    private bool _isDamaged;
    private bool _isOpen;
    private long _lastNumber;

    public IJournalFolder Folder => folder;

    /// <summary>How often each record is written. A second copy protects events that no peer can replace against a flipped bit.</summary>
    public int Copies { get; init; } = 1;

    /// <summary>Reads the files. The events of an intact journal are on disk when this returns. A damaged one is not changed.</summary>
    public JournalScan Open()
    {
        using var locked = _gate.EnterScope();
        Dispose();
        var scan = new JournalScan(folder);
        _segments = [.. scan.Segments.Where(segment => segment.Suffix != Segment.PartSuffix)];
        _lastNumber = _segments is [.., var newest] ? newest.Number : 0;
        _markFile = new(folder, scan.HasMark);
        _isDamaged = scan.Damage is not null;
        _mark = scan.Mark;
        _held.Open();
        foreach (var part in scan.Segments.Except(_segments))
        {
            folder.Delete(part.Name);
        }

        if (scan.Damage is null && _segments is [.., { Suffix: Segment.OpenSuffix } last])
        {
            last.Continue(folder, scan.MarkedBytes);
        }

        _isOpen = true;
        return scan;
    }

    /// <summary>Writes all of the events or none. They are on disk when this returns, unless the log is damaged.</summary>
    public void Append(long firstSequenceNr, ReadOnlySpan<PendingEvent> events, JournalSummary summary)
    {
        using var locked = _gate.EnterScope();
        BeginChange();
        if (_isDamaged)
        {
            Replacement().Append(firstSequenceNr, events, summary.End);
            _isOpen = true;
            return;
        }

        if (_mark.Flushed == 0)
        {
            // A journal that is moved here keeps its sequence numbers.
            _mark = _mark with { Deleted = firstSequenceNr - 1 };
        }
        else if (firstSequenceNr != _mark.Flushed + 1)
        {
            throw new IOException($"event {firstSequenceNr} cannot follow event {_mark.Flushed} in {folder.Path}");
        }
        else if (!_markFile.IsIntact)
        {
            // Otherwise this write would count as damage if it is torn.
            WriteMark(_mark, flushes: true);
        }

        var segment = WritableSegment();
        for (var copy = 0; copy < Copies; copy++)
        {
            segment.Append(firstSequenceNr, events, summary.End);
        }

        segment.Flush();
        WriteMark(_mark with { Flushed = segment.Last, Summary = summary }, flushes: false);
        _isOpen = true;
    }

    /// <summary>Limits how far a power failure can set the mark back.</summary>
    public void FlushMark()
    {
        using var locked = _gate.EnterScope();
        if (_isOpen && !_markFile.IsFlushed)
        {
            BeginChange();
            WriteMark(_mark, flushes: true);
            _isOpen = true;
        }
    }

    /// <inheritdoc cref="JournalRouter.Hide"/>
    public void Hide(long through)
    {
        using var locked = _gate.EnterScope();
        BeginChange();
        WriteMark(_mark with { Deleted = Math.Clamp(through, _mark.Deleted, _mark.Flushed) }, flushes: true);
        _isOpen = true;
        while (_segments is [var first, ..] && first.Last <= _mark.Deleted)
        {
            _held.Add(first);
            _segments.RemoveAt(0);
        }
    }

    /// <summary>The intact events in a range of sequence numbers, hidden ones too. Writes do not wait for this read.</summary>
    public List<EventRow> Read(long first, long last)
    {
        List<EventRow> rows = [];
        while (first <= last && OpenFileOf(first) is var (file, id, end, finder))
        {
            using (file)
            {
                rows.AddRange(finder.Read(file ?? Stream.Null, id, first, Math.Min(end, last)));
            }

            first = end + 1;
        }

        return rows;
    }

    /// <summary>Deletes the events through a sequence number, and the files that have no others.</summary>
    /// <param name="through">The sequence number.</param>
    /// <param name="leavesNoTrace">Also rewrites a file that has both deleted and other events, whatever that costs.</param>
    public void Delete(long through, bool leavesNoTrace = false)
    {
        using var locked = _gate.EnterScope();
        BeginChange();
        if (_replacement is not null)
        {
            _replacement.Seal(folder);
            _segments.Add(_replacement);
            _mark = _mark with { Flushed = _replacement.Last };
            _replacement = null;
            _isDamaged = false;
        }

        var deleted = Math.Min(through, _mark.Flushed);
        WriteMark(_mark with { Deleted = Math.Max(deleted, _mark.Deleted) }, flushes: true);
        _isOpen = true;
        _held.Delete(deleted);
        if (leavesNoTrace)
        {
            _held.Purge(deleted);
        }

        // A crash during a rewrite leaves two files with the same number.
        while (_segments is [var first, ..] && (first.Last <= deleted || first.Number == _segments.ElementAtOrDefault(1)?.Number))
        {
            first.Dispose();
            folder.Delete(first.Name);
            _segments.RemoveAt(0);
        }

        if (_segments is [var oldest, ..] && (oldest.First <= deleted || oldest.Hash is null) && oldest.PositionOf(deleted + 1) is { } dead)
        {
            if (leavesNoTrace || dead >= RewriteBytes)
            {
                Seal(oldest);
            }

            if (leavesNoTrace || (dead >= RewriteBytes && oldest.Length - dead < RewriteBytes))
            {
                Rewrite(oldest, deleted);
            }
        }
    }

    /// <returns>Null if no intact file has the event.</returns>
    public EventPlace? Find(long sequenceNr)
    {
        using var locked = _gate.EnterScope();
        var segment = _isOpen ? _segments.FindLast(each => each.PositionOf(sequenceNr) is not null) : null;
        return segment is null ? null : new(segment.Id, segment.Length, segment.PositionOf(sequenceNr)!.Value);
    }

    /// <summary>The files that were intact when they were written or read, each with the XXH128 of its first so many bytes.</summary>
    public List<(string Name, long Length, byte[] Hash)> Contents()
    {
        using var locked = _gate.EnterScope();
        return [.. _segments.Where(each => _isOpen && each.Hash is not null).Select(each => (each.Name, each.Length, each.Hash!))];
    }

    /// <summary>The name of a segment that another program has deleted; null if there is none.</summary>
    public string? FindMissing()
    {
        // The folder is listed without the lock, so only a segment that has the same name before and after counts.
        var absent = SegmentNames().Except(folder.Names()).ToList();
        return absent.Intersect(SegmentNames()).FirstOrDefault();

        List<string> SegmentNames()
        {
            using var locked = _gate.EnterScope();
            return _isOpen && !_isDamaged ? _segments.ConvertAll(each => each.Name) : [];
        }
    }

    /// <summary>Makes the next write begin a new file.</summary>
    public void SealNewest()
    {
        using var locked = _gate.EnterScope();
        if (_isOpen && _segments is [.., { IsWritable: true } newest])
        {
            Seal(newest);
        }
    }

    /// <summary>Ends the writing of a segment, so that its file can be shared.</summary>
    /// <returns>Null if the segment is deleted or damaged, or if another program has it open.</returns>
    public Segment? Seal(long id)
    {
        using var locked = _gate.EnterScope();
        var segment = _isOpen ? _segments.Find(each => each.Id == id) : null;
        if (segment is { IsWritable: true })
        {
            Seal(segment);
        }

        return segment is { Suffix: Segment.SealedSuffix, Hash: not null } ? segment : null;
    }

    public void Dispose()
    {
        using var locked = _gate.EnterScope();
        _isOpen = false;
        _segments.ForEach(segment => segment.Dispose());
        _segments = [];
        _markFile.Dispose();
        _replacement?.Dispose();
        _replacement = null;
    }

    private (Stream? File, long Id, long Last, RecordFinder Finder)? OpenFileOf(long sequenceNr)
    {
        using var locked = _gate.EnterScope();
        RequireOpen();
        if (_held.Find(sequenceNr) is { } held)
        {
            return (folder.Read(held.Name), held.Id, held.Last, held.Finder);
        }

        var segment = _segments.Find(each => each.Last >= sequenceNr);
        return segment is null ? null : (folder.Read(segment.Name), segment.Id, segment.Last, segment.Finder);
    }

    /// <summary>The log stays closed unless the caller reaches the end of its change.</summary>
    private void BeginChange()
    {
        RequireOpen();
        _isOpen = false;
    }

    private void RequireOpen()
    {
        if (!_isOpen)
        {
            throw new IOException($"{folder.Path} must be read again, because an earlier write has failed");
        }
    }

    private Segment Replacement()
    {
        if (_replacement is null)
        {
            // If the mark cannot be written, the repair must fail before its segment is sealed.
            WriteMark(_mark, flushes: true);
            _replacement = Segment.New(++_lastNumber, random, Segment.PartSuffix);
            _replacement.Create(folder);
        }

        return _replacement;
    }

    private Segment WritableSegment()
    {
        if (_segments is [.., { IsWritable: true } last])
        {
            if (last.Length < segmentBytes)
            {
                return last;
            }

            last.Seal(folder);
        }

        _segments.Add(Segment.New(++_lastNumber, random, Segment.OpenSuffix));
        _segments[^1].Create(folder);
        return _segments[^1];
    }

    private void Seal(Segment segment)
    {
        BeginChange();
        segment.Seal(folder);
        _isOpen = true;
    }

    private void WriteMark(JournalMark mark, bool flushes)
    {
        _markFile.Write(mark, flushes);
        _mark = mark;
    }

    /// <summary>Replaces the oldest segment with a copy that lacks its deleted events.</summary>
    private void Rewrite(Segment oldest, long deleted)
    {
        if (oldest.Suffix != Segment.SealedSuffix)
        {
            throw new IOException($"{oldest.Name} in {folder.Path} cannot be rewritten while another program has it open");
        }

        // A copy with a gap would hide the damage from the scrub.
        var copy = new SegmentCopy(folder, random).Write(oldest.Name, oldest.Id, deleted, oldest.Last, part => part.Seal(folder))
            ?? throw new IOException($"{oldest.Name} in {folder.Path} is damaged, and cannot be rewritten");
        _segments.Insert(1, copy);
        folder.Delete(oldest.Name);
        _segments.RemoveAt(0);
    }
}
