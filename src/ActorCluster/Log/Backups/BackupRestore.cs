using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Backups;

/// <summary>Founds a new cluster with the content of a backup: each founder makes it its first snapshot, with the new members.</summary>
internal sealed class BackupRestore(NodeSettings settings, BackupFile backup)
{
    /// <summary>The cluster's ID is made of this. A founder with another backup, or none, gets another ID and is refused.</summary>
    public string ClusterName => $"{settings.ClusterName}/{Checksum}";

    public string Checksum => backup.OriginalChecksum;

    public SnapshotId SnapshotId => new(backup.Beginning.Applied);

    /// <summary>Tells an operator which founders begin with other data, and what to do.</summary>
    public static string Disagreement(ClusterBootstrap bootstrap)
    {
        var founders = bootstrap.OtherBackups.Prepend(new(bootstrap.Greeting.Self.Name, bootstrap.Backup))
            .Select(each => $"{each.Key} has {(each.Value.Length == 0 ? "no backup" : $"the backup with checksum {each.Value}")}");
        return $"No cluster is founded until all members begin with the same data: {string.Join(", ", founders)}. "
            + "If this is a new cluster, stop all nodes. Where the right backup is missing, move the data directory aside and run: "
            + $"actorcluster snapshot restore FILE --data DIRECTORY. For an empty cluster, remove {BackupFile.RestoreName}, "
            + "restart, and run 'actorcluster init'";
    }

    /// <summary>Null if the data directory has no backup.</summary>
    /// <exception cref="FormatException">It is damaged, or only a part of it was restored.</exception>
    public static BackupRestore? Find(NodeSettings settings)
    {
        var path = PathOf(settings);
        return DiskPath.Exists(path) ? new BackupRestore(settings, new BackupFile(path))
            : DiskPath.Exists(path + BackupFile.PartSuffix) ? throw new FormatException($"the restore of {path} has not finished")
            : null;
    }

    /// <summary>
    /// Why a node whose journal has entries must not start; null if it may. A journal in a server outlives the data directory, and
    /// a restore that has taken place leaves a snapshot.
    /// </summary>
    public static string? ConflictWithJournal(NodeSettings settings) =>
        !settings.Journal.IsFile && File.Exists(PathOf(settings)) && DataDirectory.SnapshotsFolder(settings) is var snapshots
        && !(Directory.Exists(snapshots) && Directory.EnumerateFiles(snapshots).Any())
            ? $"{PathOf(settings)} cannot be restored: the table {settings.Journal.Table} still has an earlier cluster's log. "
                + "Save that table and drop it, or name another database in actorcluster.journal"
            : null;

    /// <summary>
    /// A founder's log begins after the backup, so it cannot tell that its members are the first ones. The cluster's ID proves it.
    /// A founder that was not told so would have no vote until there is a leader.
    /// </summary>
    public BootstrapMessage Recognize(BootstrapMessage heard) =>
        heard is BootstrapMessage.Founded founded && founded.ClusterId == Bootstrap.ClusterId(ClusterName, founded.Configuration)
            ? founded with { IsFirst = true }
            : heard;

    /// <summary>Writes the snapshot and the data beside the log.</summary>
    /// <param name="founding">The first events of a journal without a backup.</param>
    /// <param name="restoreSideData">Stores the data beside the log.</param>
    /// <param name="snapshots">Takes the snapshot.</param>
    /// <param name="progress">Is told now and then how many bytes are loaded, and the state's size.</param>
    /// <returns>The first events of this journal; null if the others have founded the cluster without this backup.</returns>
    public IReadOnlyList<JournalEvent>? Install(
        IReadOnlyList<JournalEvent> founding,
        Action<IEnumerable<SideRecord>, Configuration>? restoreSideData,
        ISnapshotFolder snapshots,
        Action<long, long> progress)
    {
        var state = PersistedState.Of(founding);
        var members = ClusterBootstrap.FirstOf(state.Log);
        if (members == Configuration.None)
        {
            // The members have changed since the founding, so there is a leader. It sends its snapshot.
            return founding;
        }

        if (state.KnownPeers.ClusterId != Bootstrap.ClusterId(ClusterName, members))
        {
            return null;
        }

        if (settings.Replica is null)
        {
            restoreSideData?.Invoke(backup.SideBlocks().Select(SideRecord.Decode), members);
        }

        // The snapshots' actor may only now be starting. It deletes unfinished files under the same lock.
        lock (snapshots)
        {
            RestoreFolder.LinkEvents(PathOf(settings), backup, snapshots);
            FirstSnapshot.Write(backup, members, snapshots, progress);
        }

        var id = SnapshotId;
        return [.. founding, new HardStateChanged(new HardState(id.Last.Term, null)), new SnapshotInstalled(id, members)];
    }

    public static string PathOf(NodeSettings settings) => Path.Combine(
        settings.Replica is null ? Path.GetDirectoryName(settings.DataDirectory)! : settings.DataDirectory, BackupFile.RestoreName);
}
