using System.Globalization;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Storage;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Removes the bytes of erased events from this node's files: the store, event files, both kept snapshots and the journal. One round
/// covers all erasures before it. A file in the node's folder records the last finished round, so a restart continues an open one.
/// </summary>
internal sealed class Erasure(ClusterNode node)
{
    private const string RecordName = "erased";
    private const long BetweenRoundsMs = 30_000;

    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(1);

    private readonly string _record = Path.Combine(node.Settings.DataDirectory, RecordName);
    private long? _finished;
    private long _nextRoundMs;

    /// <summary>The round in progress: its erasure's index, when that was seen, and the last entry to drop.</summary>
    private (long Index, long SeenUnixSeconds, LogIndex Through)? _round;

    public async Task RunOnceAsync()
    {
        if (_round is not var (index, seenUnixSeconds, through))
        {
            // The work begins at the next call. By then a follower that is only a moment behind no longer needs the log before it.
            var last = await node.InspectAsync(state => EraseStream.LastIndex(state.Store));
            var isDue = last > 0 && last != (_finished ??= ReadRecord()) && Environment.TickCount64 >= _nextRoundMs;
            _round = isDue ? (last, DateTimeOffset.UtcNow.ToUnixTimeSeconds(), node.View.Machine.Applied.Index) : null;
            return;
        }

        if (node.View.Member.Base < through || node.View.DropsThrough != through)
        {
            if (!await CompactStoreAsync(seenUnixSeconds) || !await RewriteFilesAsync(through))
            {
                return;
            }
        }

        if (await node.Log.PurgeJournalAsync(through, PurgeTimeout))
        {
            await File.WriteAllTextAsync(_record, index.ToString(CultureInfo.InvariantCulture));
            (_finished, _round, _nextRoundMs) = (index, null, Environment.TickCount64 + BetweenRoundsMs);
            node.Scope.Log.Info("Events that were erased up to entry {0} have left this node's files.", index);
        }
    }

    /// <summary>A missing or torn record only costs a round.</summary>
    private long ReadRecord() =>
        File.Exists(_record) && long.TryParse(File.ReadAllText(_record), CultureInfo.InvariantCulture, out var index) ? index : 0;

    /// <returns>False while a backup or a long read still uses the rows from before the erasure.</returns>
    private async Task<bool> CompactStoreAsync(long seenUnixSeconds)
    {
        var database = await node.InspectAsync(state =>
        {
            (state.Store as RocksStore)?.WritePending();
            return (state.Store as RocksStore)?.Database;
        });
        if (database?.Property(RocksDatabase.Others, "rocksdb.oldest-snapshot-time") is > 0 and var oldest && oldest <= seenUnixSeconds)
        {
            return false;
        }

        await Task.Factory.StartNew(() => database?.Compact(EventTables.Versions, EventTables.Delayed), TaskCreationOptions.LongRunning);
        return true;
    }

    /// <summary>
    /// A snapshot that was already being written can still have the events, so the files are listed after the first one here. The last
    /// snapshot replaces the older of the two that are kept.
    /// </summary>
    private async Task<bool> RewriteFilesAsync(LogIndex through)
    {
        HashSet<IEventFile>? left = null;
        do
        {
            var before = left?.Count;
            if (!await node.Log.SnapshotAsync(rewriteBytes: (DiskSpace.Of(node.Settings.DataDirectory)?.FreeBytes ?? long.MaxValue) / 4))
            {
                return false;
            }

            var found = await node.InspectAsync(state => state.Get<EventStore>().Archive.FilesWithErasedEvents());
            left = [.. found.Intersect(left ?? found)];
            if (left.Count == before)
            {
                throw new IOException("files with erased events cannot be rewritten");
            }
        }
        while (left.Count > 0);

        node.View.DropsThrough = through;
        if (await node.Log.SnapshotAsync())
        {
            return true;
        }

        node.View.DropsThrough = default;
        return false;
    }
}
