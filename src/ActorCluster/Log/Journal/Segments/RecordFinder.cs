namespace ActorCluster.Journal.Segments;

/// <summary>
/// Reads some events from the middle of one segment. It remembers the position of a record now and then, so that a reader of one page
/// after another does not begin at the file's start each time. Thread-safe.
/// </summary>
internal sealed class RecordFinder
{
    private const int BytesBetweenPlaces = 256 << 10;

    private readonly Lock _gate = new();
    private readonly List<(long SequenceNr, long Position)> _places = [(0, 0)];

    /// <summary>The file's intact events from one sequence number through another.</summary>
    public List<EventRow> Read(Stream file, long segmentId, long first, long last)
    {
        using var locked = _gate.EnterScope();
        List<EventRow> found = [];
        var reader = new SegmentReader(file, new(segmentId, HeldSegment.Suffix), deleted: first - 1);
        foreach (var (header, position, rows) in reader.Records(_places.FindLast(place => place.SequenceNr <= first).Position))
        {
            if (position >= _places[^1].Position + BytesBetweenPlaces)
            {
                _places.Add((header.First, position));
            }

            found.AddRange(rows?.Where(row => row.SequenceNr <= last) ?? []);
            if (header.Last >= last)
            {
                break;
            }
        }

        return found;
    }
}
