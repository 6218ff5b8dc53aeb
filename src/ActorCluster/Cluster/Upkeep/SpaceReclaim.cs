using System.Diagnostics;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Storage;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Frees the disk space of deleted data, also on an idle cluster. The store drops deleted rows in a compaction, and a file goes once both
/// kept snapshots are newer than its last use.
/// </summary>
internal sealed class SpaceReclaim(Replica replica, DiskReserve disk)
{
    private const long MinBytes = 4 << 20;
    private const long AlwaysWorthBytes = 256 << 20;
    private const int IdleEntries = 1000;
    private const int AfterFailureMs = 30_000;

    /// <summary>Compactions for space take at most one part in so many of the time.</summary>
    private const int CompactionShare = 30;

    private long _mostKeyBytes;
    private long _compactedDeletions;
    private long _compactsFromMs;
    private long _stuckBytes;
    private long _applied;

    public async Task RunOnceAsync()
    {
        var before = await FlushAndMeasureAsync();
        var applied = replica.View.Machine.Applied.Index.Value;
        (var isIdle, _applied) = (applied - _applied < IdleEntries, applied);
        if (before.Store is { } store && !replica.View.KeySpace.IsCompactionWaiting)
        {
            await Task.Factory.StartNew(() => Compact(store, before.KeyBytes), TaskCreationOptions.LongRunning);
        }

        // A checkpoint is cheap, and spares the next start a replay.
        if (isIdle && applied - replica.View.Member.Snapshot.Value > 2 * IdleEntries && before.Store is not null
            && replica.Log.Admission.Agreement.IsAgreedOn(Machine.LogFormat.CheckedOutcomes) && replica.WhenServing.IsCompletedSuccessfully)
        {
            replica.Log.RequestSnapshot(new(applied));
        }

        // What the last round could not free does not start another.
        var (used, unused) = await UnusedAsync();
        _stuckBytes = Math.Min(_stuckBytes, unused);
        while (IsWorth(unused - _stuckBytes, used))
        {
            var room = (DiskSpace.Of(replica.Settings.DataDirectory)?.FreeBytes ?? long.MaxValue) / 4;
            if (!await replica.Log.SnapshotAsync(room, dropsTail: false) || !await replica.Log.SnapshotAsync(room, dropsTail: isIdle))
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
        _mostKeyBytes = Math.Max(_mostKeyBytes, keyBytes);
        _compactedDeletions = Math.Min(_compactedDeletions, store.Deletions);
        if (Environment.TickCount64 < _compactsFromMs)
        {
            return;
        }

        var began = Stopwatch.GetTimestamp();
        try
        {
            CompactFamilies(store.Database, store.Deletions, keyBytes);
        }
        catch (IOException cause)
        {
            // Replacing the snapshots may still free space.
            replica.Scope.Log.Warning("The space of deleted rows is freed later: {0}", cause.Message);
            _compactsFromMs = Environment.TickCount64 + AfterFailureMs;
        }

        var pauseMs = CompactionShare * (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        _compactsFromMs = Math.Max(_compactsFromMs, Environment.TickCount64 + pauseMs);
    }

    private void CompactFamilies(RocksDatabase database, long deletions, long keyBytes)
    {
        var free = DiskSpace.Of(database.Folder)?.FreeBytes ?? long.MaxValue;

        // Each checkpoint adds a file of values, however few there are.
        var hasTinyFiles = Directory.GetFiles(database.Folder).Length > 100 + (disk.StoreBytes >> 19);
        if ((hasTinyFiles || _mostKeyBytes - keyBytes >= Math.Max(MinBytes, keyBytes / 10)) && Math.Min(keyBytes, disk.StoreBytes) < free)
        {
            database.Compact(RocksDatabase.Values);
            _mostKeyBytes = keyBytes;
        }

        var bytes = database.Property(RocksDatabase.Others, RocksDatabase.FileBytes);
        var enough = bytes < AlwaysWorthBytes ? 0 : database.Property(RocksDatabase.Others, "rocksdb.estimate-num-keys") / 10;
        if (bytes >= MinBytes && bytes < free && deletions - _compactedDeletions > enough)
        {
            database.Compact(RocksDatabase.Others);
            _compactedDeletions = deletions;
        }
    }

    private async Task<(long Used, long Unused)> UnusedAsync()
    {
        var (store, eventBytes, _) = await FlushAndMeasureAsync();
        var folder = new DirectoryInfo(replica.Log.Snapshots.Path);
        var files = folder.Exists ? folder.GetFiles().Where(file => file.Exists && file.Extension != Snapshots.PartFile.Suffix) : [];
        var newest = files.Where(file => file.Extension == ".snapshot").MaxBy(file => file.LastWriteTimeUtc)?.Length ?? 0;
        var used = (2 * newest) + eventBytes + (store?.Database.Sum(RocksDatabase.FileBytes) ?? 0);
        return (used, Math.Max(0, files.Sum(file => file.Length) - used));
    }

    private Task<(RocksStore? Store, long EventBytes, long KeyBytes)> FlushAndMeasureAsync() => replica.InspectAsync(state =>
    {
        var store = state.Store as RocksStore;
        store?.WritePending();
        return (store, state.Get<EventStore>().Archive.UsedBytes, state.Get<KvStore>().Bytes);
    });
}
