using System.Globalization;
using ActorCluster.Admission;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.Store;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Removes the bytes of erased events and deleted topics from this node's files: the store, event files, both kept snapshots and the
/// journal. One round covers all erasures before it. A file in the node's folder records the last finished round, so a restart continues
/// an open one. A round for deleted topics waits while the journal holds entries for a lagging member. One for an erased key does not.
/// Histories that a forgetting has purged go in the same way. All other purged ones go when the <see cref="PurgeSchedule"/> says so.
/// </summary>
internal sealed class Erasure(
    IReplica log,
    NodeView view,
    LogMaintenance maintenance,
    JournalHold hold,
    ISnapshotFolder folder,
    string dataFolder,
    string nodeFolder,
    DiskReserve disk,
    ErasureSettings settings,
    TimeProvider time,
    ILoggingAdapter logger)
{
    private const string RecordName = "erased";
    private const long ReplaceHeldAfterMs = 30_000;
    private const long WarnAfterMs = 60_000;

    /// <summary>How long an erased key waits for the hold. That is enough for the archive, and for a member that is merely slow.</summary>
    private const long HoldGraceMs = 10_000;

    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(1);

    private readonly PurgeSchedule _purges = new(Path.Combine(dataFolder, "purged"), settings.PurgedEvery, time);

    private long? _finished;
    private long _nextStepMs;
    private Round? _round;

    /// <summary>Why erased events cannot be removed from this node's files now; null if nothing is in the way.</summary>
    public string? Problem { get; private set; }

    private string RecordPath => Path.Combine(dataFolder, RecordName);

    /// <summary>Whether the replica has applied an erasure that no finished round covers.</summary>
    public async Task<bool> IsOpenAsync() =>
        await LastIndexAsync() is > 0 and var last && last != ReadRecord();

    /// <exception cref="IOException">The files cannot be rewritten or deleted now. A later call tries again.</exception>
    public async Task RunOnceAsync()
    {
        if (time.NowMs < _nextStepMs)
        {
            return;
        }

        if (_round is not { } round)
        {
            // The work begins at the next call. By then a follower that is only a moment behind no longer needs the log before it.
            _round = await FindRoundAsync();
            return;
        }

        round.ErasesKey ??= await log.InspectAsync(state => Erasures.LastOfKey(state.Get<EventStore>())) > _finished;
        round.SparesHold = round.ErasesKey == false || time.NowMs - round.BeganMs < HoldGraceMs;
        if (round is { SparesHold: true, IsRewritten: true } && hold.Held?.After < round.Through)
        {
            await WaitForHoldAsync(round);
            return;
        }

        var isLate = time.NowMs - (round.HeldUntilMs ?? round.BeganMs) >= WarnAfterMs;
        if (isLate)
        {
            Problem ??= "the work has taken more than a minute";
        }

        try
        {
            if (await ContinueAsync(round, isLate) is not { } obstacle)
            {
                await FinishAsync(round);
            }
            else if (isLate)
            {
                Problem = obstacle;
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            Problem = cause.Message;
            throw;
        }
    }

    private async Task<Round?> FindRoundAsync()
    {
        var (last, lastPurge) = await log.InspectAsync(state => (Erasures.LastIndex(state.Store), Erasures.LastPurge(state.Store)));
        _finished ??= ReadRecord();
        var round = new Round(last, view.Machine.Applied.Index)
        {
            BeganMs = time.NowMs,
            HasErasures = last > 0 && last != _finished,
            LastPurge = await _purges.IsDueAsync(lastPurge) ? lastPurge : null,
        };
        return round.HasErasures || round.LastPurge is not null ? round : null;
    }

    /// <summary>The wait can be long, so a later erasure gets a new round, which covers this one too.</summary>
    private async Task WaitForHoldAsync(Round round)
    {
        Problem = null;
        round.HeldUntilMs = time.NowMs;
        if (time.NowMs - round.BeganMs >= ReplaceHeldAfterMs && await LastIndexAsync() != round.Index)
        {
            _round = null;
        }
    }

    /// <returns>What the round waits for; null once no file has the events.</returns>
    private async Task<string?> ContinueAsync(Round round, bool isLate)
    {
        if (!await CompactStoreAsync(round))
        {
            return "a backup or a long read still uses them";
        }

        if (view.Member.Base <= round.Through || !round.IsRewritten)
        {
            round.OldSnapshotFiles = folder.Names();
            if (!await RewriteFilesAsync(round, () => round.HasErasures ? RetireFilesWithRemovedEventsAsync() : Task.CompletedTask))
            {
                return "no snapshot can be written";
            }
        }

        if (!await maintenance.PurgeJournalAsync(round.Through, PurgeTimeout, round.SparesHold))
        {
            return "the journal has not dropped them yet";
        }

        // Until the purge, a segment with the old entries could still become an event file.
        var archive = await log.InspectAsync(state => state.Get<EventStore>().Archive);
        if (archive is { HasHadBatches: true, KeepsBatches: true } && archive != round.SearchedArchive)
        {
            round.OldSnapshotFiles = folder.Names();
            if (!await RewriteFilesAsync(round, () => RetireSegmentsAsync(round)))
            {
                return "no snapshot can be written";
            }

            round.SearchedArchive = archive;
        }

        if (!round.OldTables.Any(DiskPath.Exists) && !HasOldSnapshotFiles(round))
        {
            return HasLentStores(round, isLate) ? "a transfer to another member still uses them" : null;
        }

        // Deletions follow their snapshot by a moment. If one has failed, only a further snapshot repeats it.
        const string undeleted = "the replaced files are still in use, or cannot be deleted";
        if (!round.HasAwaitedDeletions)
        {
            round.HasAwaitedDeletions = true;
            return undeleted;
        }

        if (HasOldSnapshotFiles(round))
        {
            round.IsRewritten = false;
        }

        throw new IOException(undeleted);
    }

    /// <summary>A transfer's store has its own links to old tables. A late round closes it, and the transfer sends whole files.</summary>
    private bool HasLentStores(Round round, bool isLate)
    {
        round.LentStores ??= [.. folder.Stores?.Lent ?? []];
        if (isLate)
        {
            round.LentStores.ForEach(store => store.Dispose());
        }

        return round.LentStores.Intersect(folder.Stores?.Lent ?? []).Any();
    }

    private async Task FinishAsync(Round round)
    {
        await log.InspectAsync(state =>
        {
            state.Get<EventStore>().ErasedRows.Drop(round.Index);
            return round;
        });
        await (round.LastPurge is { } covered ? _purges.BeginPeriodAsync(covered) : Task.CompletedTask);
        await File.WriteAllTextAsync(RecordPath, round.Index.ToString(CultureInfo.InvariantCulture));
        _finished = round.Index;
        _round = null;
        _nextStepMs = time.NowMs + (long)settings.Every.TotalMilliseconds;
        Problem = null;
        if (round.LastPurge is not null)
        {
            logger.Info("Histories that were purged up to entry {0} have left this node's files.", round.LastPurge);
        }

        if (!round.HasErasures)
        {
            return;
        }

        if (PutAsideData.OfSpace(nodeFolder, view.SpaceName) is [_, ..] copies)
        {
            logger.Warning(
                "Events that were erased up to entry {0} may still be in data that was put aside. To finish the erasure, delete {1}.",
                round.Index, string.Join(" and ", copies));
            return;
        }

        logger.Info("Events that were erased up to entry {0} have left this node's files.", round.Index);
    }

    /// <summary>Whether a file from before the round is left that no newer snapshot refers to.</summary>
    private bool HasOldSnapshotFiles(Round round)
    {
        var snapshots = new SnapshotFiles(folder);
        var left = folder.Names().Intersect(round.OldSnapshotFiles).ToHashSet();
        foreach (var id in snapshots.List())
        {
            if (left.Contains(Path.GetFileName(snapshots.PathOf(id))))
            {
                return true;
            }

            using var snapshot = snapshots.Open(id);
            left.ExceptWith((EventManifest.Read(snapshot, folder) ?? []).Select(file => file.Name));
        }

        return left.Any(name => Path.GetExtension(name) is EventFile.Suffix or EventFile.TableSuffix);
    }

    /// <summary>A missing or torn record only costs a round.</summary>
    private long ReadRecord() => File.Exists(RecordPath)
        && long.TryParse(File.ReadAllText(RecordPath), CultureInfo.InvariantCulture, out var index) ? index : 0;

    private Task<long> LastIndexAsync() => log.InspectAsync(state => Erasures.LastIndex(state.Store));

    /// <returns>False while a backup or a long read still uses the rows from before the erasure.</returns>
    private async Task<bool> CompactStoreAsync(Round round)
    {
        var (database, ranges) = await log.InspectAsync(state =>
        {
            (state.Store as RocksStore)?.WritePending();
            return ((state.Store as RocksStore)?.Database, RangesOf(round, state));
        });

        // A snapshot from the leader replaces the store, and its tables may have the events too.
        if (database is null || database == round.CompactedStore)
        {
            return true;
        }

        var oldestSnapshot = database.Property(RocksDatabase.Others, "rocksdb.oldest-snapshot-time");
        if (oldestSnapshot > 0 && oldestSnapshot <= round.SeenUnixSeconds)
        {
            return false;
        }

        round.OldTables.AddRange(database.Compact(ranges));
        round.CompactedStore = database;
        round.IsRewritten = false;
        return true;
    }

    private List<RowRange> RangesOf(Round round, RuleContext state)
    {
        var finished = _finished ?? 0;
        var known = round.HasErasures ? state.Get<EventStore>().ErasedRows.Between(finished, round.Index) : [];

        // After a restore, the record can be ahead of the state.
        var histories = Erasures.LastOfHistories(state.Store);
        var mayHaveHistories = histories > (finished > round.Index ? 0 : finished);
        var whole = round.LastPurge is not null || (known is null && mayHaveHistories) ? WorkflowTables.WithUsersData : [];
        return [.. known ?? ErasedRows.Tables.Select(RowRange.All), .. whole.Select(RowRange.All)];
    }

    /// <summary>A file does not say to which topics its removed events belonged.</summary>
    private Task RetireFilesWithRemovedEventsAsync() => RetireAsync(files => [.. files.WithRemovedEvents]);

    /// <summary>The entries of a workflow have no name to search for.</summary>
    private async Task RetireSegmentsAsync(Round round)
    {
        var (logs, topics) = await log.InspectAsync(state => (
            state.Get<EventStore>().AllTopics.Select(topic => topic.Log.Chunks).ToList(),
            Erasures.TopicsAfter(state.Store, _finished ?? 0)));
        var found = SegmentSearch.Mentioning(folder, logs.SelectMany(chunks => chunks), round.LastPurge is null ? topics : null);
        await RetireAsync(_ => found);
    }

    private Task RetireAsync(Func<FileUsage, List<IEventFile>> choose) => log.InspectAsync(state =>
    {
        var files = state.Get<EventStore>().Archive.Usage;
        choose(files).ForEach(files.Retire);
        return files;
    });

    /// <summary>
    /// A snapshot that was already being written can still have the events, so the files are listed after the first one here. The last
    /// snapshot replaces the older of the two that are kept.
    /// </summary>
    private async Task<bool> RewriteFilesAsync(Round round, Func<Task> retire)
    {
        HashSet<IEventFile>? left = null;
        do
        {
            var before = left?.Count;
            if (!await maintenance.SnapshotAsync(rewriteBytes: disk.FreeBytes / 4))
            {
                return false;
            }

            if (left is null)
            {
                await retire();
            }

            var found = await log.InspectAsync(state => state.Get<EventStore>().Archive.FilesToRewrite());
            left = [.. found.Intersect(left ?? found)];
            if (left.Count == before)
            {
                throw new IOException("files with erased events cannot be rewritten");
            }
        }
        while (left.Count > 0);

        // A member that catches up writes many entries in one row, so the row with the erased events may go on after the round's entry.
        round.IsRewritten = await maintenance.SnapshotAsync(dropsThrough: view.Machine.Applied.Index);
        return round.IsRewritten;
    }

    /// <param name="Index">The entry of the last erasure that the round covers.</param>
    /// <param name="Through">The last entry to drop from the journal.</param>
    private sealed record Round(long Index, LogIndex Through)
    {
        public long SeenUnixSeconds { get; } = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

        public required long BeganMs { get; init; }

        /// <summary>False if the round is only for purged histories.</summary>
        public required bool HasErasures { get; init; }

        /// <summary>The entry of the last purge, if the round removes all purged histories.</summary>
        public long? LastPurge { get; init; }

        public bool? ErasesKey { get; set; }

        public bool SparesHold { get; set; }

        /// <summary>When the round last waited for the hold.</summary>
        public long? HeldUntilMs { get; set; }

        public RocksDatabase? CompactedStore { get; set; }

        /// <summary>A snapshot from the leader replaces the archive, and brings the leader's segments.</summary>
        public EventArchive? SearchedArchive { get; set; }

        /// <summary>The paths of the store's files that the compaction has replaced.</summary>
        public List<string> OldTables { get; } = [];

        /// <summary>The names in the snapshots' folder before the round's own snapshots.</summary>
        public IReadOnlyList<string> OldSnapshotFiles { get; set; } = [];

        /// <summary>Whether the round's snapshots are written, and nothing has outdated them since.</summary>
        public bool IsRewritten { get; set; }

        /// <summary>The stores that transfers had open when the old snapshots were gone.</summary>
        public List<RocksStore>? LentStores { get; set; }

        public bool HasAwaitedDeletions { get; set; }
    }
}
