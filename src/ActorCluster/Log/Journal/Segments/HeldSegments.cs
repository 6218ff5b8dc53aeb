namespace ActorCluster.Journal.Segments;

/// <summary>The held segments of one log, oldest first. The log's lock guards them.</summary>
internal sealed class HeldSegments(IJournalFolder folder, SegmentCopy copier)
{
    private List<HeldSegment> _files = [];

    public void Open() => _files = [.. folder.Names().Select(HeldSegment.Named).OfType<HeldSegment>().OrderBy(file => file.Last)];

    /// <summary>The only file that can have an event; null if the event is newer.</summary>
    public HeldSegment? Find(long sequenceNr) => _files.Find(file => file.Last >= sequenceNr);

    public void Add(Segment segment) => _files.Add(Rename(segment));

    /// <summary>Deletes the files that have no event after a sequence number.</summary>
    public void Delete(long through)
    {
        while (_files is [var first, ..] && first.Last <= through)
        {
            folder.Delete(first.Name);
            _files.RemoveAt(0);
        }
    }

    /// <summary>Rewrites the oldest file without the events through a sequence number. If the file is damaged, it is deleted.</summary>
    public void Purge(long through)
    {
        if (_files is not [var oldest, ..])
        {
            return;
        }

        // A crash during an earlier purge leaves two files with the same end.
        var replaced = _files.FindAll(file => file.Last == oldest.Last);
        copier.Write(oldest.Name, oldest.Id, through, oldest.Last, copy =>
        {
            copy.Flush();
            _files.Insert(0, Rename(copy));
        });
        foreach (var file in replaced)
        {
            folder.Delete(file.Name);
            _files.Remove(file);
        }
    }

    private HeldSegment Rename(Segment segment)
    {
        var held = new HeldSegment(segment.Id, segment.Last);
        segment.Dispose();
        folder.Rename(segment.Name, held.Name);
        return held;
    }
}
