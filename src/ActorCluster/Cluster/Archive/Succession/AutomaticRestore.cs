using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Backups;
using ActorCluster.ObjectStores;
using ActorCluster.Settings;
using ActorCluster.Store;

namespace ActorCluster.Archive.Succession;

/// <summary>
/// Does <c>archive restore --production</c> for a cluster of one that starts with an empty folder. A kill at any point is harmless: the
/// journal is created only afterwards, so the next start begins again.
/// </summary>
/// <param name="settings">The node's settings, with an archive.</param>
/// <param name="operations">Decodes the entries.</param>
/// <param name="log">Takes lines for the operator.</param>
internal sealed class AutomaticRestore(NodeSettings settings, OperationCatalog operations, Action<string> log)
{
    private readonly string _backupPath = BackupRestore.PathOf(settings);

    private bool HasData => HasFiles(DataDirectory.JournalFolder(settings.DataDirectory))
        || HasFiles(DataDirectory.SnapshotsFolder(settings))
        || DiskPath.Exists(DataDirectory.JournalFile(settings.DataDirectory));

    /// <summary>An operator's restore can be a drill, which must not end production.</summary>
    private bool HasOperatorsBackup => Takeover.Find(_backupPath) is not { IsAutomatic: true }
        && (DiskPath.Exists(_backupPath) || DiskPath.Exists(_backupPath + BackupFile.PartSuffix));

    /// <exception cref="IOException">The store cannot be reached, or its production cannot be restored.</exception>
    public void RunIfEmpty()
    {
        if (settings.Archive is not { RestoresWhenEmpty: true } archive || HasData || HasOperatorsBackup)
        {
            return;
        }

        try
        {
            BlockingThreads.RunAsync(() => RunAsync(archive)).GetAwaiter().GetResult();
        }
        catch (Exception cause) when (cause is IOException or FormatException)
        {
            var problem = $"{settings.Name} has an empty folder, and cannot restore itself from the archive, so it does not start";
            throw new IOException($"{problem}: {cause.Message}", cause);
        }
    }

    /// <summary>Null if no cluster has ever been restorable, as when the first one was killed before its first base.</summary>
    public static async Task<ArchiveCatalog?> FindProductionAsync(IObjectStore store, CancellationToken cancellation)
    {
        if ((await Production.ReadAsync(store, cancellation)).IsKnown)
        {
            return await ArchiveCatalog.ReadAsync(store, historyId: null, cancellation);
        }

        var histories = await History.ListAsync(store, "", cancellation);
        if (histories is [] && await store.ListAsync("", cancellation).AnyAsync(IsOfHistory, cancellation))
        {
            throw new IOException($"{store.Location} has a cluster's objects, but those under {History.Registry} are missing");
        }

        List<string> clusters = [];
        foreach (var cluster in histories.Where(history => history.IsDefault))
        {
            if ((await HistoryReader.OpenAsync(new(store, cluster), cancellation)).Bases.Count > 0)
            {
                clusters.Add(cluster.Id);
            }
        }

        return clusters switch
        {
            [] => null,
            [var only] => await ArchiveCatalog.ReadAsync(store, only, cancellation),
            _ => throw new IOException("the archive has several clusters: name production with 'archive set-production'"),
        };
    }

    private static bool IsOfHistory(StoredObject stored) =>
        stored.Name.Split('/') is [var cluster, var history, "log" or "bases", _] && history.EndsWith(cluster, StringComparison.Ordinal);

    private static bool HasFiles(string folder) => Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any();

    private async Task RunAsync(ArchiveSettings archive)
    {
        // From here on, the files in the data directory are known to be this class's own.
        Takeover.OfEmptyArchive.Save(_backupPath);
        RestoreFolder.Delete(_backupPath);
        using var store = ObjectStore.Open(archive.Location, archive.KeyFile, mustExist: true);
        if (await FindProductionAsync(store, default) is not { } catalog)
        {
            log($"{settings.Name} has an empty folder, and {archive} has no cluster to restore. It begins anew.");
            return;
        }

        if (await Rivals.FindAsync(catalog, catalog.Cluster().Id, default) is { } rival)
        {
            throw new IOException(rival);
        }

        log($"{settings.Name} has an empty folder. It ends cluster {catalog.Cluster().Id} in {archive}, and restores it.");
        var takeover = await Handover.ToRestoreAsync(catalog, isPromotion: false, default);
        var spaces = await ReplayAsync(await ArchiveCatalog.ReadAsync(store, takeover.Source, default));
        (takeover with { Spaces = spaces, IsAutomatic = true }).Save(_backupPath);
    }

    /// <returns>The restored named spaces.</returns>
    private async Task<IReadOnlyList<string>> ReplayAsync(ArchiveCatalog catalog)
    {
        var scratch = _backupPath + ".replay";
        if (Directory.Exists(scratch))
        {
            DiskNames.DeleteFolder(scratch);
        }

        OwnerOnly.CreateFolder(scratch);
        try
        {
            using var stores = StoreFolder.TemporaryIn(scratch, log);
            var restore = new ArchiveRestore(catalog, new(operations, scratch, stores, log), erasuresOf: [], default)
            {
                LeavesOutSpacesWithoutBase = true,
            };
            await restore.ClusterAsync(RestorePoint.Latest, isPaused: null, ArchiveRestore.DefaultBump, blocks =>
                RestoreFolder.WriteAsync(Path.GetDirectoryName(_backupPath)!, blocks));
            var root = restore.Restored[0];
            log($"{settings.Name} has restored entry {root.Index}, with the last write at {root.LastWrite}.");
            return restore.NamedSpaces;
        }
        finally
        {
            DiskNames.DeleteFolder(scratch);
        }
    }
}
