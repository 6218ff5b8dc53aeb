using System.Runtime.Serialization;
using ActorCluster.Journal.Segments;
using ActorCluster.Settings;

namespace ActorCluster.Journal.Moving;

/// <summary>The segment journal of a node that has not started yet.</summary>
internal sealed class StoredSegments(NodeSettings settings) : IStoredJournal
{
    private const int RecordBytes = 1 << 20;

    public string Place => $"the segment files in {settings.DataDirectory}";

    /// <summary>Reads all events, or fails if one is lost.</summary>
    public static List<EventRow> Read(IJournalFolder folder)
    {
        var scan = new JournalScan(folder);
        return scan.Damage is null ? scan.Rows : throw new SerializationException(scan.Damage.Problem);
    }

    public IReadOnlyList<string> Ids() => [.. PossibleIds().Where(id => FolderOf(id).Exists)];

    /// <summary>The IDs of the registers and of all replicas that have a folder.</summary>
    public IEnumerable<string> PossibleIds()
    {
        var spaces = new DirectoryInfo(DataDirectory.SpacesFolder(settings.DataDirectory));
        string[] all =
        [
            SegmentLogs.DefaultId, SegmentLogs.RegistersId,
            .. (spaces.Exists ? spaces.GetDirectories() : []).Select(folder => SegmentLogs.SpacePrefix + folder.Name),
        ];
        return all.Where(SegmentLogs.IsOfNode);
    }

    public IEnumerable<EventRow> Read(string persistenceId) => Read(FolderOf(persistenceId));

    /// <summary>The folder gets its name once it is complete. Its mark follows, because a mark alone would report a loss.</summary>
    public void Write(string persistenceId, IEnumerable<EventRow> rows)
    {
        var folder = FolderOf(persistenceId);
        if (folder.Exists)
        {
            // This replica was put aside, and an earlier attempt has copied its log.
            return;
        }

        var partPath = ClearPart(folder);
        var part = new DiskJournalFolder(partPath, Path.Combine(partPath, JournalMark.Name));
        OwnerOnly.CreateFolder(folder.Parent);
        try
        {
            using (var log = SegmentLogs.Create(settings, persistenceId, part))
            {
                log.Open();
                Append(log, rows);
                log.FlushMark();
            }

            DiskNames.MoveFolder(part.Path, folder.Path);
            DiskFlush.FlushFolder(folder.Parent);
            PlaceMark(folder);
        }
        finally
        {
            ClearPart(folder);
        }
    }

    public void Delete(IReadOnlyList<string> persistenceIds)
    {
        foreach (var id in persistenceIds)
        {
            var folder = FolderOf(id);
            using (var log = SegmentLogs.Create(settings, id, folder))
            {
                // This cuts off a torn write, which would count as damage once the mark is gone.
                log.Open();
            }

            folder.Delete(JournalMark.Name);
            if (DiskPath.Exists(folder.Path))
            {
                DiskNames.MoveFolder(folder.Path, ClearPart(folder));
                DiskFlush.FlushFolder(folder.Parent);
            }

            ClearPart(folder);
        }
    }

    /// <summary>Deletes the parts that an interrupted move has left, and puts its marks in their places.</summary>
    public void ClearRemains()
    {
        foreach (var folder in PossibleIds().Select(FolderOf))
        {
            ClearPart(folder);
            PlaceMark(folder);
        }
    }

    public void Dispose()
    {
        // No file stays open between calls.
    }

    private static void Append(SegmentLog log, IEnumerable<EventRow> rows)
    {
        List<PendingEvent> record = [];
        var last = 0L;
        var bytes = 0L;
        foreach (var row in rows)
        {
            if (last != 0 && row.SequenceNr != last + 1)
            {
                throw new SerializationException($"event {row.SequenceNr} follows event {last}");
            }

            if (bytes >= RecordBytes)
            {
                Flush();
            }

            record.Add(new(row));
            bytes += row.Message.Length;
            last = row.SequenceNr;
        }

        Flush();

        void Flush()
        {
            log.Append(last - record.Count + 1, [.. record], JournalSummary.None);
            record.Clear();
            bytes = 0;
        }
    }

    private static void PlaceMark(DiskJournalFolder folder)
    {
        var inside = Path.Combine(folder.Path, JournalMark.Name);
        if (File.Exists(inside) && !DiskPath.Exists(folder.MarkPath))
        {
            DiskNames.Move(inside, folder.MarkPath);
            DiskFlush.FlushFolder(folder.Parent);
        }
    }

    private static string ClearPart(DiskJournalFolder folder)
    {
        var part = folder.Path + Segment.PartSuffix;
        if (Directory.Exists(part))
        {
            DiskNames.DeleteFolder(part);
        }

        return part;
    }

    /// <summary>The folder of a replica that the node no longer holds has a suffix: ".put-aside", or else ".deleted".</summary>
    private DiskJournalFolder FolderOf(string persistenceId)
    {
        var folder = SegmentLogs.FolderOf(settings.DataDirectory, persistenceId);
        return new DirectoryInfo(folder.Parent) is { Exists: false, Parent: { Exists: true } spaces } replica
            && spaces.GetDirectories($"{replica.Name}.*").Max(renamed => renamed.FullName) is { } other
                ? DiskJournalFolder.OfLog(other)
                : folder;
    }
}
