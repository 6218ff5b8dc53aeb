using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Restoring;
using ActorCluster.Backups;
using ActorCluster.ObjectStores;
using ActorCluster.Offline;
using ActorCluster.Settings;
using ActorCluster.Store;

namespace ActorCluster.Archive.Succession;

/// <summary>
/// Does <c>archive restore --production</c> for a cluster of one that starts with an empty folder, once its predecessor has handed over. A
/// kill at any point is harmless: the journal is created only afterwards, so the next start begins again.
/// </summary>
/// <param name="settings">The node's settings, with an archive.</param>
/// <param name="operations">Decodes the entries.</param>
/// <param name="log">Takes lines for the operator.</param>
internal sealed class AutomaticRestore(NodeSettings settings, OperationCatalog operations, Action<string> log)
{
    private readonly string _backupPath = BackupRestore.PathOf(settings);

    /// <summary>Gets the predecessor's <see cref="HandoverLog.Contracts"/> before that is asked. It throws to end the start.</summary>
    public Action<IReadOnlyDictionary<string, string>>? Approve { get; init; }

    /// <summary>Whether a start with these settings would ask another instance to hand over.</summary>
    public static bool IsDue(NodeSettings settings) =>
        settings.Archive is { RestoresWhenEmpty: true } && !HasData(settings) && !HasOperatorsBackup(settings);

    private static bool HasData(NodeSettings settings) => NewCluster.HasData(settings.DataDirectory);

    /// <summary>An operator's restore can be a drill, which must not end production.</summary>
    private static bool HasOperatorsBackup(NodeSettings settings) =>
        BackupRestore.PathOf(settings) is var path && (DiskPath.Exists(path) || DiskPath.Exists(path + BackupFile.PartSuffix))
        && Takeover.Find(path) is not { IsAutomatic: true } && !CreationPermit.Of(settings).HasUsedBackup;

    /// <exception cref="IOException">The store cannot be reached, or its production cannot be restored.</exception>
    /// <exception cref="OperationCanceledException">The start was canceled before the takeover, and the predecessor serves on.</exception>
    public void Run(CancellationToken cancellation)
    {
        if (settings.Archive is not { RestoresWhenEmpty: true } archive)
        {
            return;
        }

        var mark = new ReleaseMark(settings.DataDirectory);
        if (HasData(settings) && mark.Exists)
        {
            BlockingThreads.RunAsync(() => mark.RevokeAsync(archive, log)).GetAwaiter().GetResult();
        }

        if (!IsDue(settings))
        {
            return;
        }

        try
        {
            BlockingThreads.RunAsync(() => RunAsync(archive, cancellation)).GetAwaiter().GetResult();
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

    private async Task RunAsync(ArchiveSettings archive, CancellationToken cancellation)
    {
        // From here on, the files in the data directory are known to be this class's own.
        Takeover.OfEmptyArchive.Save(_backupPath);
        RestoreFolder.Delete(_backupPath);
        new ReleaseMark(settings.DataDirectory).Delete();
        using var store = ObjectStore.Open(archive.Location, archive.KeyFile, mustExist: true);
        Takeover? takeover = null;
        while (takeover is null)
        {
            takeover = await TryTakeOverAsync(store, archive, cancellation);
        }

        takeover.Save(_backupPath);
    }

    /// <returns>Null if another cluster has become production meanwhile.</returns>
    private async Task<Takeover?> TryTakeOverAsync(IObjectStore store, ArchiveSettings archive, CancellationToken cancellation)
    {
        var catalog = await FindProductionAsync(store, cancellation);
        if (catalog is null)
        {
            await PermitCreationAsync(store, cancellation);
        }

        var cluster = catalog?.Cluster().Id ?? "";
        if (catalog is not null && await Rivals.FindAsync(catalog, cluster, cancellation) is { } rival)
        {
            throw new IOException(rival);
        }

        var request = new HandoverRequest(store, cluster, archive.HandoverTimeout, log, cancellation);
        if (Approve is not null && await request.ReadContractsAsync() is { } contracts)
        {
            Approve(contracts);
        }

        log(catalog is null
            ? $"{settings.Name} has an empty folder, and {archive} has no cluster to restore. It begins anew."
            : $"{settings.Name} has an empty folder. It asks cluster {cluster} in {archive} to hand over, and restores it.");
        var status = await request.WaitAsync();
        if (status == SuccessorStatus.Outdated)
        {
            return null;
        }

        var takeover = catalog is null ? Takeover.OfEmptyArchive : await RestoreAsync(store, cluster, request, status);
        return takeover with { IsAutomatic = true, Successor = request.Id, FollowsSilence = catalog is not null && request.HasTimedOut };
    }

    private async Task PermitCreationAsync(IObjectStore store, CancellationToken cancellation)
    {
        var permit = CreationPermit.Of(settings);
        if (!settings.CreatesCluster && !permit.IsGranted && !await ArchivePermit.ExistsAsync(store, cancellation))
        {
            throw new IOException($"{store.Location} has no cluster. If the archive is elsewhere, mount it or correct the location. "
                + $"To create a new, empty cluster, run: actorcluster init --archive {store.Location}");
        }

        permit.Grant();
    }

    /// <summary>
    /// A predecessor that has released its writes is ended last, so that it can resume if this instance fails. A silent one may still be
    /// uploading, and is ended first.
    /// </summary>
    private async Task<Takeover> RestoreAsync(IObjectStore store, string cluster, HandoverRequest request, SuccessorStatus status)
    {
        var takeover = status == SuccessorStatus.Taken ? await request.RenewDuringAsync(EndAsync) : null;
        var spaces = await request.RenewDuringAsync(async stop => await ReplayAsync(await ReadCatalogAsync(stop), stop));
        await request.TakeAsync();
        takeover ??= await request.RenewDuringAsync(EndAsync);
        return takeover with { Spaces = spaces };

        Task<ArchiveCatalog> ReadCatalogAsync(CancellationToken stop) => ArchiveCatalog.ReadAsync(store, cluster, stop);

        async Task<Takeover> EndAsync(CancellationToken stop)
        {
            var catalog = await ReadCatalogAsync(stop);
            if (catalog.Production.IsKnown && catalog.Production.Cluster != cluster)
            {
                throw new IOException($"cluster {catalog.Production.Cluster} has become production meanwhile");
            }

            return await ProductionSwitch.ToRestoreAsync(catalog, isPromotion: false, stop);
        }
    }

    /// <returns>The restored named spaces.</returns>
    private async Task<IReadOnlyList<string>> ReplayAsync(ArchiveCatalog catalog, CancellationToken cancellation)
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
            var restore = new ArchiveRestore(catalog, new(operations, scratch, stores, log), erasuresOf: [], cancellation)
            {
                LeavesOutSpacesWithoutBase = true,
            };
            await restore.ClusterAsync(RestorePoint.Latest, isPaused: null, blocks =>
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
