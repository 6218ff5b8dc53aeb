using ActorCluster.Archive.Objects;
using ActorCluster.Background;
using ActorCluster.Backups;
using ActorCluster.Client.Values;

namespace ActorCluster.Archive.Writing;

/// <summary>
/// Decides when a leader writes a base and deletes old objects. It is a task of its own, so a large base never delays the log.
/// </summary>
internal sealed class BaseKeeper(NodeArchive archive, ProgressTracker tracker, ReplicaSource source, SideDataReader sideData)
{
    /// <summary>Bounds the time of a restore. A larger state waits for as much log as it has bytes.</summary>
    private const long MaxReplayedBytes = 512 << 20;

    private RunningTask? _task;
    private BaseUploader? _uploader;
    private long _comparedUnixMs;
    private volatile bool _isWorking;
    private volatile bool _isSideDataDue;

    public bool IsWorking => _isWorking;

    /// <summary>While events are unreadable, the last base and the log still have them, and a new base would not.</summary>
    private bool IsBaseDue => tracker.Progress.NeedsBase()
        || ((_isSideDataDue || IsReplayLong || IsBaseOld || tracker.Progress.ReplaysOverDamage()) && !source.HasUnreadableEvents);

    private bool IsReplayLong => tracker.Progress.BytesSinceBase > Math.Max(MaxReplayedBytes, _uploader?.StateBytes ?? 0);

    private bool IsBaseOld => IsLongAgo(tracker.Progress.NewestBase?.WrittenUnixMs ?? 0) && IsLongAgo(_comparedUnixMs);

    private bool IsPruneDue => archive.NowUnixMs >= tracker.Progress.PruneAtUnixMs && !source.IsDamaged;

    public void Start(BackgroundRunner runner, Action baseChanged) =>
        _task = runner.Add(new("the upkeep of the archive's bases", TaskRole.LeaderEvenIfPaused, term => RunAsync(baseChanged, term))
        {
            First = NextRun.WhenWoken,
            Retry = Backoff.OfMilliseconds(500, 30_000),
        });

    public void WakeIfDue()
    {
        if (IsBaseDue || IsPruneDue)
        {
            _task?.Wake();
        }
    }

    /// <summary>For a stop, which cannot wait for the long pause after a failure.</summary>
    public void RunIfNeeded()
    {
        if (tracker.Progress is { Archived: > 0 } progress && progress.NeedsBase())
        {
            _task?.RunNowAsync().Observe("retrying a base of the archive");
        }
    }

    /// <summary>Writes a base if registers or shared data have changed, which no entry shows. Their writes must have stopped.</summary>
    /// <returns>Whether the newest base has them.</returns>
    public async Task<bool> SaveSideDataAsync()
    {
        var read = await sideData.ReadAsync(CancellationToken.None);
        var hash = BaseUploader.HashOf(read.OwnRecords, archive.KeyId);
        if (tracker.Progress.NewestBase?.SideHash != hash)
        {
            _isSideDataDue = true;
            await _task!.RunNowAsync();
            _isSideDataDue = false;
        }

        return read.Gaps.Count == 0 && tracker.Progress.NewestBase?.SideHash == hash;
    }

    /// <summary>A time in the future comes from a wrong clock, and must not hold back the next base.</summary>
    private bool IsLongAgo(long unixMs) => Math.Abs(archive.NowUnixMs - unixMs) >= archive.Settings.BaseEvery.TotalMilliseconds;

    private async Task<NextRun> RunAsync(Action baseChanged, CancellationToken term)
    {
        _isWorking = true;
        try
        {
            var history = new HistoryStore(archive.Store, await source.OpenAsync(term));
            if (tracker.Progress.NeedsBase() && await history.ListBasesAsync(term) is [.., var newest])
            {
                tracker.Update(known => known with { NewestBase = newest });
                baseChanged();
            }

            if (IsBaseDue)
            {
                await WriteIfChangedAsync(history, term);
                baseChanged();
            }

            if (IsPruneDue)
            {
                var keepMs = archive.Settings.DeleteAfterMs;
                var kept = await Retention.PruneAsync(history, tracker.Progress.Archived, archive.NowUnixMs - keepMs, term);
                var nextUnixMs = kept.Count > 1 ? kept.Skip(1).Min(each => each.WrittenUnixMs) + keepMs : long.MaxValue;
                tracker.Update(known => known with { PruneAtUnixMs = nextUnixMs });
            }

            return NextRun.WhenWoken;
        }
        finally
        {
            _isWorking = false;
        }
    }

    private void RefuseNewDamage()
    {
        if (source.HasUnreadableEvents && !tracker.Progress.NeedsBase())
        {
            throw new IOException("the base is given up, because events became unreadable while it was written");
        }
    }

    private async Task WriteIfChangedAsync(HistoryStore history, CancellationToken term)
    {
        var read = await sideData.ReadAsync(term);
        var side = read.OwnRecords;
        var before = tracker.Progress;
        if (read.Gaps.Count > 0 && !before.NeedsBase())
        {
            throw new IOException(read.Warning);
        }

        if (!before.NeedsBase() && before.NewestBase is { } newest && before.LastCommand <= newest.Index)
        {
            if (!newest.HasRemovedEvents && newest.SideHash == BaseUploader.HashOf(side, archive.KeyId))
            {
                _comparedUnixMs = archive.NowUnixMs;
                tracker.Update(known => known with { BytesSinceBase = 0 });
                return;
            }

            // The new base needs a time of its own, and a log object under the current key.
            await source.MarkAsync(term);
        }

        _uploader ??= new(history, source)
        {
            Check = RefuseNewDamage,
            ChunkStored = () => tracker.Update(known => known with { StoredChunks = known.StoredChunks + 1 }),
        };
        var written = await _uploader.UploadAsync(side, archive.KeyId, archive.NowUnixMs, term);
        tracker.Update(known => known with
        {
            NewestBase = written,
            BytesSinceBase = known.BytesSinceBase - before.BytesSinceBase,
            PruneAtUnixMs = Math.Min(known.PruneAtUnixMs, written.WrittenUnixMs + archive.Settings.DeleteAfterMs),
        });
    }
}
