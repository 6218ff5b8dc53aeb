using ActorCluster.Backups;
using ActorCluster.Core.Shared;
using Akka.Actor;

namespace ActorCluster.Shared;

/// <summary>Copies shared data between a node's file and a backup.</summary>
internal static class SharedBackup
{
    /// <exception cref="FormatException">A row is damaged.</exception>
    /// <exception cref="Microsoft.Data.Sqlite.SqliteException">The file cannot be read.</exception>
    public static List<SideRecord> Read(string path)
    {
        List<SideRecord> records = [];
        using var file = new FileInfo(path) is { Exists: true, Length: > 0 } ? new SharedFile(path) : null;
        while (file?.ReadPage(records is [.., var last] ? last.Name : "") is [_, ..] page)
        {
            records.AddRange(page.Select(row => new SideRecord(SideKind.Shared, row.Key, 0, row.State)));
        }

        return records;
    }

    /// <summary>A node may have used shared data before the founding. Its running replicator then merges the backup's states.</summary>
    public static void Restore(string path, ActorSystem system, IEnumerable<SideRecord> records)
    {
        List<SharedRow> rows = [.. records.Where(each => each.Kind == SideKind.Shared).Select(each => new SharedRow(each.Name, each.Data))];
        if (rows.Count == 0)
        {
            return;
        }

        if (!File.Exists(path))
        {
            using var file = new SharedFile(path);
            file.Write(rows.Select(row => KeyValuePair.Create(row.Key, SharedState.Read(row.State))));
        }

        system.ActorSelection(SharedGate.Path).Tell(new SharedPage(rows), ActorRefs.Nobody);
    }
}
