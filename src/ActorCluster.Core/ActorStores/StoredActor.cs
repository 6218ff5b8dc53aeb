using ActorCluster.Core.Events;

namespace ActorCluster.Core.ActorStores;

/// <summary>What is kept of one persistence ID. It stays when all its events are deleted: sequence numbers never start again.</summary>
internal sealed class StoredActor(string id, int number, EventArchive archive)
{
    public string Id => id;

    /// <summary>Its place among the actors of its store.</summary>
    public int Number => number;

    public ActorMarks Marks { get; set; }

    /// <summary>By sequence number.</summary>
    public RecordLog Events { get; } = new(archive);

    /// <summary>By rising sequence number.</summary>
    public List<StoredSnapshot> Snapshots { get; } = [];

    /// <summary>A snapshot whose last part has not arrived.</summary>
    public StoredSnapshot? Unfinished { get; set; }

    /// <summary>Of all snapshots, the unfinished one included.</summary>
    public long SnapshotBytes { get; set; }

    public long Bytes => Events.Bytes + SnapshotBytes;

    public IEnumerable<StoredSnapshot> AllSnapshots => Unfinished is null ? Snapshots : Snapshots.Append(Unfinished);

    public void Save(SaveSnapshotPart save)
    {
        if (save.Part == 1)
        {
            Drop(Unfinished);
            Unfinished = new StoredSnapshot(save.Head, 0, new RecordLog(archive));
        }

        var snapshot = Unfinished! with { Arrived = save.Part };
        SnapshotBytes -= snapshot.Parts.Bytes;
        snapshot.Parts.Append(save.Part, save.Data.Span);
        SnapshotBytes += snapshot.Parts.Bytes;
        Marks = Marks with { SnapshotWrite = save.Write };
        Keep(snapshot);
    }

    public void Keep(StoredSnapshot snapshot)
    {
        Unfinished = snapshot.Arrived < snapshot.Head.Parts ? snapshot : null;
        if (Unfinished is not null)
        {
            return;
        }

        var index = Snapshots.FindLastIndex(other => other.Head.SequenceNr <= snapshot.Head.SequenceNr);
        if (index >= 0 && Snapshots[index].Head.SequenceNr == snapshot.Head.SequenceNr)
        {
            Drop(Snapshots[index]);
            Snapshots[index] = snapshot;
        }
        else
        {
            Snapshots.Insert(index + 1, snapshot);
        }
    }

    public void Delete(DeleteSnapshots delete)
    {
        Drop(Unfinished);
        Unfinished = null;
        Snapshots.FindAll(snapshot => delete.Range.Contains(snapshot.Head)).ForEach(Drop);
        Snapshots.RemoveAll(snapshot => delete.Range.Contains(snapshot.Head));
        Marks = Marks with { SnapshotWrite = delete.Write };
    }

    private void Drop(StoredSnapshot? snapshot)
    {
        SnapshotBytes -= snapshot?.Parts.Bytes ?? 0;
        snapshot?.Parts.Trim(long.MaxValue);
    }
}

/// <param name="Highest">The highest sequence number that is used up.</param>
/// <param name="Writer">The incarnation that appended last.</param>
/// <param name="FormerWriter">The one that it took over from.</param>
/// <param name="EventWrite">The last append.</param>
/// <param name="SnapshotWrite">The last change of snapshots.</param>
internal readonly record struct ActorMarks(
    long Highest, long DeletedThrough, long Writer, long FormerWriter, long EventWrite, long SnapshotWrite);

/// <param name="Arrived">How many of its parts are there.</param>
internal sealed record StoredSnapshot(SnapshotHead Head, int Arrived, RecordLog Parts);
