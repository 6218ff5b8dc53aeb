using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using ActorCluster.Snapshots;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// Folders with data that a node no longer uses, but that may be the last copy of acknowledged writes. Only an operator deletes them. The
/// folders themselves are the record, so their warnings survive a restart.
/// </summary>
internal static class PutAsideData
{
    /// <summary>Ends the name of such a folder inside a node's folder.</summary>
    public const string Suffix = ".put-aside";

    /// <summary>A node's replicas and snapshots that were put aside, and its whole folders from before a repair.</summary>
    public static List<string> Of(string nodeFolder)
    {
        var earlier = FoldersIn(Path.GetDirectoryName(nodeFolder), $"{Path.GetFileName(nodeFolder)}{OfflineDataDirectory.PutAsideMark}*");
        var inside = FoldersIn(nodeFolder, $"*{Suffix}").Concat(FoldersIn(DataDirectory.SpacesFolder(nodeFolder), $"*{Suffix}"));
        return [.. earlier.Where(HasState).Concat(inside).Order(StringComparer.Ordinal)];
    }

    /// <summary>Those of a node's folders that may have data of one space.</summary>
    /// <param name="nodeFolder">The node's own data directory.</param>
    /// <param name="space">Null for the default space.</param>
    public static List<string> OfSpace(string nodeFolder, string? space) => Of(nodeFolder).FindAll(folder =>
    {
        var name = Path.GetFileName(folder);
        if (!name.EndsWith(Suffix, StringComparison.Ordinal))
        {
            return space is null || FoldersIn(DataDirectory.SpacesFolder(folder), $"{space}.*").Length > 0;
        }

        return Path.GetDirectoryName(folder) == DataDirectory.SpacesFolder(nodeFolder)
            ? name.Split('.')[0] == space
            : name.StartsWith(space is null ? "default-" : $"space.{space}.", StringComparison.Ordinal);
    });

    /// <summary>Whether the folder of a node or a replica shows that it has applied entries, whatever its journal has.</summary>
    public static bool HasState(string folder)
    {
        try
        {
            return AppliedMark.IsAnyIn(folder) || DataDirectory.RefusalIn(folder) is not null
                || Directory.Exists(DataDirectory.SpacesFolder(folder))
                || new SnapshotFiles(new DiskFolder(DataDirectory.SnapshotsFolder(folder))).List().Count > 0;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return true; // A folder that cannot be read may have anything.
        }
    }

    /// <summary>Keeps the snapshots if one is ahead of the journal. The member starts without it, and later ones would prune it.</summary>
    public static void KeepSnapshots(NodeSettings settings, SnapshotId id)
    {
        var log = settings.Replica?.PersistenceId ?? "default";
        var name = $"{log}-snapshot-{id.Last.Index}-{id.Last.Term}{Suffix}";
        var kept = Path.Combine(settings.Replica?.NodeFolder ?? settings.DataDirectory, name);
        OwnerOnly.CreateFolder(kept);
        var target = OwnerOnly.CreateFolder(DataDirectory.SnapshotsFolder(kept)).FullName;
        foreach (var file in Directory.GetFiles(DataDirectory.SnapshotsFolder(settings)))
        {
            var link = Path.Combine(target, Path.GetFileName(file));
            if (!file.EndsWith(PartFile.Suffix, StringComparison.Ordinal) && !File.Exists(link))
            {
                HardLink.CreateOrCopy(file, link);
            }
        }
    }

    public static string WarningOf(string folder) =>
        $"data that may be the last copy of some writes was put aside in {folder}. Erased events and deleted spaces stay in it. "
        + "Save it with 'actorcluster snapshot salvage FILE --from FOLDER' if the cluster lacks writes, and then delete that folder";

    private static string[] FoldersIn(string? parent, string pattern)
    {
        try
        {
            return Directory.Exists(parent) ? Directory.GetDirectories(parent, pattern) : [];
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return []; // A node may be unable to list the parent of its folder. It cannot put anything aside there either.
        }
    }
}
