using System.Data.Common;
using System.Runtime.Serialization;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using ActorCluster.Settings;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Journal.Moving;

/// <summary>
/// Moves a starting node's events into the journal that its settings name: after an upgrade, or when an operator has chosen another one.
/// All persistence IDs are copied before any is deleted, and each step is atomic, so the next start continues a move that was killed. If
/// the events cannot be copied, because of damage or a full disk, the node runs on its earlier journal, and the next start tries again.
/// </summary>
/// <param name="settings">The node's settings.</param>
/// <param name="report">Logs the progress.</param>
internal sealed class JournalMove(NodeSettings settings, Action<string> report)
{
    private const long ReportEveryBytes = 16 << 20;

    private readonly string _file = DataDirectory.JournalFile(settings.DataDirectory);

    /// <summary>A warning if the move is not finished; otherwise null.</summary>
    public string? Problem { get; private set; }

    /// <returns>The journal that has the node's events now.</returns>
    /// <exception cref="SettingsException">Two journals have different events, or the settings do not name the node's journal.</exception>
    /// <exception cref="IOException">A move cannot be finished or undone now.</exception>
    public JournalSettings Run()
    {
        foreach (var earlier in OtherJournals())
        {
            using var source = Open(earlier, SqliteOpenMode.ReadWrite);
            using var target = Open(settings.Journal, SqliteOpenMode.ReadWriteCreate);
            try
            {
                if (!TryMove(source, target))
                {
                    return earlier;
                }
            }
            catch (Exception cause) when (IsOfStorage(cause))
            {
                throw new IOException($"the journal cannot be moved from {source.Place} to {target.Place}: {cause.Message}", cause);
            }
        }

        RefuseNewJournalBesideOld();
        ClearRemains();
        return settings.Journal;
    }

    private static bool IsOfStorage(Exception cause) =>
        cause is IOException or UnauthorizedAccessException or DbException or SerializationException;

    private static void RequireSame(IStoredJournal source, IStoredJournal target, string id)
    {
        var copied = source.Read(id).LastOrDefault();
        var copy = target.Read(id).LastOrDefault();
        if (copied.SequenceNr != copy.SequenceNr || !copied.Message.AsSpan().SequenceEqual(copy.Message))
        {
            var rule = $"has two different journals of '{id}': {source.Place} through event {copied.SequenceNr}, and {target.Place} "
                + $"through event {copy.SequenceNr}. Move the one away with which this node did not serve last. "
                + "A start with a wrong setting can leave a journal of a few events";
            throw new SettingsException([new SettingsError("actorcluster.journal", null, rule)]);
        }
    }

    /// <summary>A journal that has lost its end must be repaired first, because its copy would look complete.</summary>
    private static IEnumerable<EventRow> Checked(IEnumerable<EventRow> rows, JournalMark mark)
    {
        var last = 0L;
        foreach (var row in rows.Where(row => row.SequenceNr > mark.Deleted))
        {
            last = row.SequenceNr;
            yield return row;
        }

        if (last < mark.Flushed)
        {
            throw new SerializationException($"it has lost its end, with event {mark.Flushed}");
        }
    }

    /// <summary>A new journal would make the way back ambiguous, so the node stops before it has written anything.</summary>
    private void RefuseNewJournalBesideOld()
    {
        var folder = settings.DataDirectory;
        if (settings.Journal.IsSegments && !DiskJournalFolder.OfLog(folder).Exists && MarkOf(SegmentLogs.DefaultId).Flushed > 0)
        {
            var rule = "names segment files, but this node has kept its log in a database. Nothing was written: "
                + "if actorcluster.journal was changed, change it back. To move the log out of PostgreSQL, set earlier-connection-string. "
                + $"If that database is lost, delete {SqlMarks.FolderOf(folder, SegmentLogs.DefaultId).MarkPath} and repair this member";
            throw new SettingsException([new SettingsError("actorcluster.journal", null, rule)]);
        }
    }

    private void ClearRemains()
    {
        try
        {
            new StoredSegments(settings).ClearRemains();
            if (settings.Journal.IsSegments || settings.Journal.IsPostgreSql)
            {
                using var file = new StoredSqlite(_file);
                file.ClearRemains();
            }
        }
        catch (Exception cause) when (IsOfStorage(cause))
        {
            Problem = "remains of the earlier journal could not be deleted, and may have erased events: the node's log says why";
            report($"Remains of the earlier journal stay until the next start: {cause.Message}");
        }
    }

    private JournalMark MarkOf(string id) => JournalMark.Read(SqlMarks.FolderOf(settings.DataDirectory, id)) ?? default;

    private IEnumerable<JournalSettings> OtherJournals()
    {
        var wanted = settings.Journal;
        if (!wanted.IsFile && !wanted.IsPostgreSql)
        {
            yield break;
        }

        var inFolder = JournalSettings.InFolder(settings.DataDirectory);
        if (!wanted.IsSegments && new StoredSegments(settings).Ids().Count > 0)
        {
            yield return inFolder with { IsSegments = true };
        }

        if ((wanted.IsSegments || !wanted.IsFile) && DiskPath.Exists(_file))
        {
            yield return inFolder;
        }

        if (wanted.Earlier is { } server)
        {
            yield return server;
        }
    }

    private IStoredJournal Open(JournalSettings journal, SqliteOpenMode mode) =>
        journal.IsSegments ? new StoredSegments(settings)
        : journal.IsFile ? new StoredSqlite(_file, mode)
        : new StoredTable(() => PostgresTables.Open(journal), journal.Table, $"the table {journal.Table} in PostgreSQL");

    /// <summary>The default log comes last. As long as the target lacks it, the source still has everything.</summary>
    private bool TryMove(IStoredJournal source, IStoredJournal target)
    {
        var present = target.Ids();
        List<string> copied = [];
        try
        {
            var ids = source.Ids();
            if (ids.Count > 0 && new StoredSegments(settings).PossibleIds().Except(ids).Except(present).Any(id => MarkOf(id).Flushed > 0))
            {
                throw new SerializationException("it has lost all events of a log or of the registers");
            }

            foreach (var id in ids.OrderBy(id => id == SegmentLogs.DefaultId))
            {
                if (present.Contains(id))
                {
                    RequireSame(source, target, id);
                }
                else
                {
                    report($"Moving the journal of '{id}' from {source.Place} to {target.Place}");
                    target.Write(id, WithProgress(Checked(source.Read(id), MarkOf(id))));
                }

                copied.Add(id);
            }
        }
        catch (Exception cause) when (IsOfStorage(cause))
        {
            if (target.Ids().Except(copied).Any())
            {
                throw;
            }

            target.Delete(copied);
            Problem = "the journal could not be moved to the place that the settings name, so the node uses the earlier one: "
                + "the node's log says why";
            report($"The journal stays in {source.Place} until the next start: {cause.Message}");
            return false;
        }

        if (copied.Count > 0)
        {
            foreach (var id in settings.Journal.IsSegments ? copied : [])
            {
                SqlMarks.FolderOf(settings.DataDirectory, id).Delete(JournalMark.Name);
            }

            source.Delete(copied);
            report($"The journal is now in {target.Place}");
        }

        return true;
    }

    private IEnumerable<EventRow> WithProgress(IEnumerable<EventRow> rows)
    {
        var bytes = 0L;
        foreach (var row in rows)
        {
            yield return row;
            bytes += row.Message.Length;
            if (bytes % ReportEveryBytes < row.Message.Length)
            {
                report($"Moved {bytes >> 20} MiB");
            }
        }
    }
}
