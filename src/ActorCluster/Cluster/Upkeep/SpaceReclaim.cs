using System.Diagnostics;
using ActorCluster.Admission;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Store;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Frees the disk space of deleted data, also on an idle cluster. The store drops deleted rows in a compaction, and a file goes once both
/// kept snapshots are newer than its last use. The work to do is read from the files, so a restart or a sleep loses none of it.
/// </summary>
internal sealed class SpaceReclaim(
    IReplica log,
    NodeView view,
    Task whenServing,
    LogMaintenance maintenance,
    DiskReserve disk,
    string snapshotsFolder,
    TimeProvider time,
    ILoggingAdapter logger)
{
    private const long MinBytes = 4 << 20;
    private const long AlwaysWorthBytes = 256 << 20;
    private const int IdleEntries = 1000;
    private const int AfterFailureMs = 30_000;

    /// <summary>Compactions for space take at most one part in so many of the time.</summary>
    private const int CompactionShare = 30;

    private long _compactedDeletions;
    private long _compactsFromMs;
    private long _stuckBytes;
    private long _applied;

    /// <summary>Whether a later run will free space. It may be asked during a run.</summary>
    public async Task<bool> IsDueAsync()
    {
        var (store, _, keyBytes) = await FlushAndMeasureAsync();
        var (used, unused) = await UnusedAsync();
        return view.KeySpace.IsCompactionWaiting || IsWorth(unused - _stuckBytes, used)
            || (store is not null && (HasDeadValues(store.Database, keyBytes) || HasDeadRows(store)));
    }

    public async Task RunOnceAsync()
    {
        var before = await FlushAndMeasureAsync();
        var applied = view.Machine.Applied.Index.Value;
        (var isIdle, _applied) = (applied - _applied < IdleEntries, applied);
        if (before.Store is { } store && !view.KeySpace.IsCompactionWaiting)
        {
            Compact(store, before.KeyBytes);
        }

        // A checkpoint is cheap, and spares the next start a replay.
        if (isIdle && applied - view.Member.Snapshot.Value > 2 * IdleEntries && before.Store is not null
            && whenServing.IsCompletedSuccessfully)
        {
            maintenance.RequestSnapshot(new(applied));
        }

        // What the last round could not free does not start another.
        var (used, unused) = await UnusedAsync();
        _stuckBytes = Math.Min(_stuckBytes, unused);
        while (IsWorth(unused - _stuckBytes, used))
        {
            var room = disk.FreeBytes / 4;
            if (!await maintenance.SnapshotAsync(room) || !await maintenance.SnapshotAsync(room, dropsTail: isIdle))
            {
                return;
            }

            (used, var left) = await UnusedAsync();
            (unused, _stuckBytes) = (left, left > unused - (MinBytes / 4) ? left : 0);
        }
    }

    private bool IsWorth(long unused, long used) =>
        disk.Own == DiskLevel.Roomy ? unused >= Math.Clamp(used / 20, MinBytes, AlwaysWorthBytes) : unused >= MinBytes / 4;

    private void Compact(RocksStore store, long keyBytes)
    {
        _compactedDeletions = Math.Min(_compactedDeletions, store.Deletions);
        if (time.NowMs < _compactsFromMs)
        {
            return;
        }

        var began = Stopwatch.GetTimestamp();
        try
        {
            CompactFamilies(store, keyBytes);
        }
        catch (IOException cause)
        {
            // Replacing the snapshots may still free space.
            logger.Warning("The space of deleted rows is freed later: {0}", cause.Message);
            _compactsFromMs = time.NowMs + AfterFailureMs;
        }

        var pauseMs = CompactionShare * (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        _compactsFromMs = Math.Max(_compactsFromMs, time.NowMs + pauseMs);
    }

    private void CompactFamilies(RocksStore store, long keyBytes)
    {
        // Each checkpoint adds a file of values, however few there are.
        var database = store.Database;
        var hasTinyFiles = Directory.GetFiles(database.Folder).Length > 100 + (disk.StoreBytes >> 19);
        if ((hasTinyFiles && HasRoomForValues(keyBytes)) || HasDeadValues(database, keyBytes))
        {
            database.Compact(RocksDatabase.Values);
        }

        var deletions = store.Deletions;
        if (HasDeadRows(store))
        {
            database.Compact(RocksDatabase.Others);
            _compactedDeletions = deletions;
        }
    }

    /// <summary>A version counts more in <paramref name="keyBytes"/> than its row takes, so any excess in the files is dead.</summary>
    private bool HasDeadValues(RocksDatabase database, long keyBytes) =>
        database.ContentOf(RocksDatabase.Values).RowBytes - keyBytes >= Math.Max(MinBytes, keyBytes / 10) && HasRoomForValues(keyBytes);

    private bool HasRoomForValues(long keyBytes) => Math.Min(keyBytes, disk.StoreBytes) < disk.FreeBytes;

    /// <summary>The latest deletions are not in the files yet.</summary>
    private bool HasDeadRows(RocksStore store)
    {
        var database = store.Database;
        var bytes = database.Property(RocksDatabase.Others, RocksDatabase.FileBytes);
        var enough = bytes < AlwaysWorthBytes ? 0 : database.Property(RocksDatabase.Others, "rocksdb.estimate-num-keys") / 10;
        return bytes >= MinBytes && bytes < disk.FreeBytes
            && Math.Max(store.Deletions - _compactedDeletions, database.ContentOf(RocksDatabase.Others).Deletions) > enough;
    }

    private async Task<(long Used, long Unused)> UnusedAsync()
    {
        var (store, eventBytes, _) = await FlushAndMeasureAsync();
        var folder = new DirectoryInfo(snapshotsFolder);
        var files = folder.Exists ? folder.GetFiles().Where(file => file.Exists && file.Extension != Snapshots.PartFile.Suffix) : [];
        var newest = files.Where(file => file.Extension == ".snapshot").MaxBy(file => file.LastWriteTimeUtc)?.Length ?? 0;
        var used = (2 * newest) + eventBytes + (store?.Database.Sum(RocksDatabase.FileBytes) ?? 0);
        var inJournal = await log.InspectAsync(state => state.Get<EventStore>().Archive.UnfiledDroppedBytes);
        return (used, Math.Max(0, files.Sum(file => file.Length) - used) + inJournal);
    }

    private Task<(RocksStore? Store, long EventBytes, long KeyBytes)> FlushAndMeasureAsync() => log.InspectAsync(state =>
    {
        var store = state.Store as RocksStore;
        store?.WritePending();
        var files = state.Get<EventStore>().Archive.Usage;
        return (store, files.UsedBytes + files.OverheadBytes, state.Get<KvStore>().Bytes);
    });
}
