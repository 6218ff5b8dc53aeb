namespace ActorCluster.Journal.Segments;

/// <summary>Copies a segment without its deleted events.</summary>
internal sealed class SegmentCopy(IJournalFolder folder, Random random)
{
    /// <summary>Writes a part with the events after <paramref name="deleted"/>, and lets the caller flush and rename it.</summary>
    /// <returns>Null if one of those events is damaged.</returns>
    public Segment? Write(string name, long id, long deleted, long last, Action<Segment> rename)
    {
        var original = new Segment(id, Segment.SealedSuffix);
        var copy = Segment.New(original.Number, random, Segment.PartSuffix);
        try
        {
            copy.Create(folder);
            using var file = folder.Read(name) ?? Stream.Null;
            foreach (var record in new SegmentReader(file, original, deleted).Records())
            {
                if (record.Rows is [var first, ..] rows)
                {
                    copy.Append(first.SequenceNr, [.. rows.Select(row => new PendingEvent(row))], record.Header.End);
                }
            }

            if (copy.First > deleted + 1 || copy.Last < last)
            {
                return null;
            }

            rename(copy);
            return copy;
        }
        finally
        {
            copy.Dispose();
            if (copy.Suffix == Segment.PartSuffix)
            {
                folder.Delete(copy.Name);
            }
        }
    }
}
