using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal.Segments;

/// <summary>
/// Reads a journal's files without changing them, and finds out whether a flushed event is lost. An event was flushed if the mark says so,
/// or if a later record exists, because a write begins only after the previous flush. Any other bad record is a torn write, which was
/// never acknowledged.
/// </summary>
internal sealed class JournalScan
{
    /// <summary>The end after each damaged record whose header is intact, by its last sequence number.</summary>
    private readonly Dictionary<long, UInt128> _endsOfBad = [];
    private readonly long _marked;
    private RecordHeader? _lastIntact;
    private bool _hasBadEnd;
    private bool _hasWrongBytes;
    private bool _hasBadSectors;
    private bool _hasUnreadableEnd;

    /// <exception cref="IOException">The disk has failed.</exception>
    public JournalScan(IJournalFolder folder)
    {
        var found = JournalMark.Read(folder);
        var mark = found ?? new(0, 0, JournalSummary.None);
        _marked = Highest = mark.Flushed;
        Segments = [.. folder.Names().Select(Segment.Named).OfType<Segment>().OrderBy(segment => segment.Id)];
        foreach (var segment in Segments.Where(segment => segment.Suffix != Segment.PartSuffix))
        {
            Read(folder, segment, mark.Deleted);
        }

        // Only a journal's first write begins without a mark. If the mark is lost, a later bad record cannot be shown to be a torn write.
        HasMark = found is not null;
        if (!HasMark && _hasBadEnd && _lastIntact is { First: > 1 } intact)
        {
            Highest = Math.Max(Highest, intact.Last + 1);
        }

        if (!HasMark && _hasBadSectors)
        {
            // The whole disk may be away for a moment, which is no reason to give up the member's identity.
            throw new IOException($"the disk fails to read {folder.Path}");
        }

        if (_hasUnreadableEnd)
        {
            // After a power failure, an acknowledged record can lie beyond the mark.
            Highest = Math.Max(Highest, _endsOfBad.Keys.Append(Math.Max(mark.Deleted, _lastIntact?.Last ?? 0) + 1).Max());
        }

        // Without a mark, the files begin where the deletions have ended, unless their beginning is damaged.
        var deleted = found is null && Rows.Count > 0 && Segments[0].Hash is not null ? Rows[0].SequenceNr - 1 : mark.Deleted;
        UInt128? end = Highest == mark.Flushed ? mark.Summary.End
            : Highest == _lastIntact?.Last ? _lastIntact.Value.End
            : _endsOfBad.TryGetValue(Highest, out var ofBad) ? ofBad
            : null;
        Mark = new(Highest, deleted, end is null ? JournalSummary.None : mark.Summary with { End = end.Value });
        Damage = Rows.Count < Highest - deleted ? Describe(folder) : null;
    }

    /// <summary>The files, oldest first.</summary>
    public List<Segment> Segments { get; }

    /// <summary>The intact events that are not deleted, in order.</summary>
    public List<EventRow> Rows { get; } = [];

    /// <summary>The highest sequence number that was used, whether its event is intact, lost or deleted.</summary>
    public long Highest { get; private set; }

    /// <summary>Whether an intact mark is stored.</summary>
    public bool HasMark { get; }

    /// <summary>The mark as it should be.</summary>
    public JournalMark Mark { get; }

    /// <summary>The end of the last segment's records that the stored mark covers.</summary>
    public long MarkedBytes { get; private set; }

    /// <summary>Null if no flushed event is lost.</summary>
    public JournalDamage? Damage { get; }

    /// <summary>Answers a persistent actor's request for its events.</summary>
    /// <exception cref="SerializationException">An event is lost, and the actor cannot repair that.</exception>
    public void Replay(ReplayMessages replay, ActorSystem system)
    {
        Damage?.Report(replay);
        var serializer = new EventSerializer((ExtendedActorSystem)system, null);
        var wanted = Rows.Where(row => row.SequenceNr >= replay.FromSequenceNr && row.SequenceNr <= replay.ToSequenceNr);
        foreach (var row in wanted.Take((int)Math.Min(replay.Max, int.MaxValue)))
        {
            replay.PersistentActor.Tell(new ReplayedMessage(serializer.Deserialize(replay.PersistenceId, row)), ActorRefs.NoSender);
        }

        replay.PersistentActor.Tell(new RecoverySuccess(Highest), ActorRefs.NoSender);
    }

    private void Read(IJournalFolder folder, Segment segment, long deleted)
    {
        using var file = folder.Read(segment.Name) ?? Stream.Null;
        var reader = new SegmentReader(file, segment, deleted);
        MarkedBytes = 0;
        foreach (var (header, position, rows) in reader.Records())
        {
            Highest = Math.Max(Highest, rows is null ? header.First - 1 : header.Last);
            if (rows is null)
            {
                _endsOfBad[header.Last] = header.End;
            }
            else if (header.Last > (_lastIntact?.Last ?? 0))
            {
                Rows.AddRange(rows);
                _lastIntact = header;
                MarkedBytes = header.Last <= _marked ? position + RecordHeader.Bytes + header.BodyBytes : MarkedBytes;
            }
        }

        _hasBadEnd = reader.HasBadEnd || (_hasBadEnd && segment.Last == 0);
        _hasUnreadableEnd = reader.HasUnreadableEnd || (_hasUnreadableEnd && segment.Last == 0);
        _hasWrongBytes |= reader.HasWrongBytes;
        _hasBadSectors |= reader.HasBadSectors;
    }

    private JournalDamage Describe(IJournalFolder folder)
    {
        var intact = Rows.TakeWhile((row, i) => row.SequenceNr == Mark.Deleted + 1 + i).Count();
        var first = Mark.Deleted + 1 + intact;
        var last = intact < Rows.Count ? Rows[intact].SequenceNr - 1 : Highest;
        var endsEarly = intact == Rows.Count && !_hasWrongBytes && !_hasBadSectors;
        var events = first == last ? $"event {first}" : $"events {first} to {last}";
        var problem = _hasBadSectors ? "has unreadable sectors at" : endsEarly ? "has lost its end, with" : "is damaged at";
        return new($"{folder.Path} {problem} {events}", first, Mark.Summary.Promises.Length > 0 ? Mark.Summary : null, Highest)
        {
            EndsEarly = endsEarly && _lastIntact is not null,
            IsUnreadable = _hasBadSectors,
        };
    }
}
