using ActorCluster.Core.Records;

namespace ActorCluster.Core.ActorStores;

/// <summary>What is kept of one persistence ID. It stays when all its events are deleted: sequence numbers never start again.</summary>
internal sealed class StoredActor(string id, long number)
{
    public string Id => id;

    /// <summary>Its place among the actors of its store.</summary>
    public long Number => number;

    public ActorMarks Marks { get; set; }

    /// <summary>A snapshot whose last part has not arrived.</summary>
    public StoredSnapshot? Unfinished { get; set; }

    public long EventBytes { get; set; }

    /// <summary>Of all snapshots, the unfinished one included.</summary>
    public long SnapshotBytes { get; set; }

    public long Bytes => EventBytes + SnapshotBytes;

    public static StoredActor Decode(string id, byte[] row)
    {
        var reader = new CompactReader(row);
        return new(id, reader.Number())
        {
            Marks = ActorMarks.Read(ref reader),
            EventBytes = reader.Number(),
            SnapshotBytes = reader.Number(),
            Unfinished = reader.IsAtEnd ? null : StoredSnapshot.Read(reader),
        };
    }

    public ReadOnlySpan<byte> Encode()
    {
        var row = new RecordWriter();
        row.Begin(80, 0);
        row.Number(number);
        Marks.Write(row);
        row.Numbers(EventBytes, SnapshotBytes);
        Unfinished?.Write(row);
        return row.Written.Span;
    }
}

/// <param name="Highest">The highest sequence number that is used up.</param>
/// <param name="Writer">The incarnation that appended last.</param>
/// <param name="FormerWriter">The one that it took over from.</param>
/// <param name="EventWrite">The last append.</param>
/// <param name="SnapshotWrite">The last change of snapshots.</param>
internal readonly record struct ActorMarks(
    long Highest, long DeletedThrough, long Writer, long FormerWriter, long EventWrite, long SnapshotWrite)
{
    public static ActorMarks Read(ref CompactReader reader) =>
        new(reader.Number(), reader.Number(), reader.Number(), reader.Number(), reader.Number(), reader.Number());

    public void Write(RecordWriter row) => row.Numbers(Highest, DeletedThrough, Writer, FormerWriter, EventWrite, SnapshotWrite);
}

/// <param name="Arrived">How many of its parts are there.</param>
/// <param name="Slot">Names its parts in this node's store.</param>
internal sealed record StoredSnapshot(SnapshotHead Head, int Arrived, long Slot, long Bytes)
{
    public static SnapshotHead ReadHead(ref CompactReader reader) =>
        new(reader.Number(), reader.Number(), reader.Number(), (int)reader.Number());

    public static StoredSnapshot Read(CompactReader reader) =>
        new(ReadHead(ref reader), (int)reader.Number(), reader.Number(), reader.Number());

    public void Write(RecordWriter row) => row.Numbers(Head.Identity, Head.SequenceNr, Head.Ticks, Head.Parts, Arrived, Slot, Bytes);
}
