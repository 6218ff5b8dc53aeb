using ActorCluster.Backups;
using ActorCluster.IO;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;

namespace ActorCluster.Offline;

/// <summary>Decides whether an empty cluster may be created in a data directory.</summary>
internal static class NewCluster
{
    /// <summary>Whether a node has been a member in this folder. One that has only waited for a cluster leaves no data.</summary>
    public static bool HasData(string nodeFolder) =>
        AppliedMark.IsAnyIn(nodeFolder)
        || (DataDirectory.SnapshotsFolder(nodeFolder) is var snapshots && Directory.Exists(snapshots)
            && Directory.EnumerateFileSystemEntries(snapshots).Any())
        || StoppedJournal.Read(nodeFolder) is { IsBlank: false };

    /// <summary>Names the data beside which no empty cluster may begin; null if there is none.</summary>
    public static string? FindObstacle(string dataDirectory)
    {
        var folders = Directory.Exists(dataDirectory) ? Directory.GetDirectories(dataDirectory) : [];
        if (folders.Order(StringComparer.Ordinal).FirstOrDefault(IsOfMember) is { } folder)
        {
            return $"{dataDirectory} has the data of the member {Path.GetFileName(folder)}";
        }

        var backup = Path.Combine(dataDirectory, BackupFile.RestoreName);
        return DiskPath.Exists(backup) || DiskPath.Exists(backup + BackupFile.PartSuffix)
            ? $"{dataDirectory} has the files of a restore"
            : null;
    }

    /// <summary>For commands that need no step of their own. It changes nothing in a directory with data.</summary>
    public static void PermitIfEmpty(string dataDirectory)
    {
        if (FindObstacle(dataDirectory) is null)
        {
            new CreationPermit(dataDirectory).Grant();
        }
    }

    private static bool IsOfMember(string folder) =>
        !Path.GetFileName(folder).Contains(OfflineDataDirectory.PutAsideMark, StringComparison.Ordinal)
        && Path.GetFileName(folder) != "lost+found" && HasData(folder);
}
