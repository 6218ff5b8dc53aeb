using ActorCluster.Archive.Objects;
using ActorCluster.Background;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Raft;
using ActorCluster.Peers;

namespace ActorCluster.Archive.Writing;

/// <summary>Uploads a replica's entries while it leads, and follows the leader's progress otherwise.</summary>
internal sealed class SpaceArchiver(
    NodeArchive archive, ProgressTracker tracker, ReplicaSource source, BaseKeeper bases, OperationCatalog operations,
    ReplicaGroup group, PeerCalls peers, Demotion demotion) : IArchiveBacklog
{
    private const int FlushTimeoutMs = 3000;
    private const int FlushPollMs = 50;
    private const int FlushRetryMs = 1000;

    /// <summary>A space that wakes with a late backlog gets this long for another attempt.</summary>
    private const int AttemptMs = 15_000;

    /// <summary>Until an erasure is uploaded, a restore would undo it. It also purges the journal soon, which would leave a gap.</summary>
    private static readonly TimeSpan AfterErasure = TimeSpan.FromMilliseconds(100);

    private static readonly Question<ProgressRequest, ProgressReport> Progress = new("archive-progress", TimeSpan.FromSeconds(2));

    private readonly long _startedMs = archive.Time.NowMs;
    private RunningTask? _uploading;
    private RunningTask? _following;
    private LogUploader? _uploader;
    private CancellationToken _term;
    private long _advancedMs;
    private long _emptiedUnixMs = archive.EmptiedUnixMs;
    private long _urgentThrough;

    public ProgressTracker Tracker => tracker;

    public BaseKeeper Bases => bases;

    /// <summary>Names the applied entries that this node, as their leader, has not seen in the archive; null without any.</summary>
    public string? Unarchived =>
        Math.Max(tracker.Progress.Restorable, tracker.Progress.Archived) is var kept && kept < source.Applied && group.Leader == group.Self
            ? $"space {group.Space ?? Core.Spaces.Space.Default} (entries {kept + 1} to {source.Applied})"
            : null;

    public bool IsEmpty => !tracker.IsBehind || demotion.HasHappened;

    public bool KeepsAwake => bases.IsWorking || (!IsEmpty && (!archive.IsLate(tracker) || IsAttempting));

    private bool IsAttempting => archive.Time.NowMs - Math.Max(_startedMs, Volatile.Read(ref _advancedMs)) < AttemptMs;

    public void Start(BackgroundRunner runner)
    {
        bases.Start(runner, () => _uploading?.Wake());
        _uploading = runner.Add(new("the archiving of the log", TaskRole.LeaderEvenIfPaused, UploadAsync));
        _following = runner.Add(BackgroundTask.Every(archive.Settings.Every, "the watching of the archive", TaskRole.Replica, FollowAsync));
        runner.On<ErasureListed>(_ => _uploading.WakeAfter(AfterErasure));
        peers.Answer(Progress, request =>
        {
            if (request.IsUrgent)
            {
                _uploading.Wake();
            }

            return new ProgressReport(tracker.Progress, tracker.SinceCompleteMs);
        });
    }

    public async Task<bool> FlushAsync(LogIndex through)
    {
        if (archive.IsLate(tracker))
        {
            return false;
        }

        for (var waitedMs = 0; tracker.Progress.Restorable < through.Value && waitedMs < FlushTimeoutMs; waitedMs += FlushPollMs)
        {
            Urge(through.Value);
            await archive.Time.DelayAsync(FlushPollMs, CancellationToken.None);
        }

        return tracker.Progress.Restorable >= through.Value;
    }

    /// <param name="hasFailed">Whether an earlier flush has failed. A leader stays responsible for that after it has stepped aside.</param>
    public Flush BeginFlush(bool hasFailed)
    {
        var through = source.Applied;
        var retryAtMs = long.MinValue;
        return new(tracker, through, group, UrgeAndRetry)
        {
            IsResponsible = hasFailed || group.Leader == group.Self || (group.Leader is null && archive.IsLate(tracker)),
        };

        void UrgeAndRetry()
        {
            Urge(through);
            if (archive.Time.NowMs >= retryAtMs)
            {
                // Unlike a wake-up, this ends the pause after a failure. The tracker shows the result.
                retryAtMs = archive.Time.NowMs + FlushRetryMs;
                _uploading?.RunNowAsync().Observe("retrying an upload to the archive");
                bases.RunIfNeeded();
            }
        }
    }

    private void Urge(long through)
    {
        Volatile.Write(ref _urgentThrough, through);
        _uploading?.Wake();
        _following?.Wake();
    }

    private async Task<NextRun> UploadAsync(CancellationToken term)
    {
        if (demotion.HasHappened)
        {
            return NextRun.WhenWoken;
        }

        var beganMs = archive.Time.NowMs;
        var applied = source.Applied;
        if (archive.EmptiedUnixMs is var emptiedUnixMs && emptiedUnixMs != _emptiedUnixMs)
        {
            // An upload that was in flight may have brought back the old progress.
            _emptiedUnixMs = emptiedUnixMs;
            _uploader = null;
            tracker.Update(_ => new());
        }

        if (await HasNewsAsync(applied, term))
        {
            // After a long silence, retention may have freed the slot that this writer would try.
            if (_uploader is null || _term != term || beganMs - _advancedMs > archive.Settings.DeleteAfterMs)
            {
                _uploader = new(new(archive.Store, await source.OpenAsync(term)), source, operations);
                _term = term;
            }

            await _uploader.UploadAsync(archive.KeyId, Advance, term);
        }

        if (demotion.HasHappened)
        {
            return NextRun.WhenWoken;
        }

        bases.WakeIfDue();
        var progress = tracker.Progress;
        if (!progress.NeedsBase() && progress.NewestBase!.Index <= progress.Archived)
        {
            tracker.Update(known => known with { Restorable = Math.Max(applied, known.Archived) });
            tracker.NoteComplete(archive.Time.NowMs - beganMs);
        }

        var leftMs = archive.Settings.Every.TotalMilliseconds - (archive.Time.NowMs - beganMs);
        return NextRun.After(TimeSpan.FromMilliseconds(Math.Max(0, leftMs)));
    }

    /// <summary>Each wake-up of an idle space adds the entry of an election, which is not worth a request.</summary>
    private async Task<bool> HasNewsAsync(long applied, CancellationToken term)
    {
        var progress = tracker.Progress;
        if (progress.Archived == 0 || progress.NewestBase?.Index > progress.Archived)
        {
            return true;
        }

        var after = Math.Max(progress.Archived, progress.Restorable);
        return await source.ReadAsync(after, applied, term) is not { } entries || entries.Any(entry => entry.Kind != EntryKind.NoOp);
    }

    private void Advance(LogObject end, long addedBytes)
    {
        Volatile.Write(ref _advancedMs, archive.Time.NowMs);
        tracker.Update(known => known with
        {
            Archived = end.Last,
            MissingThrough = end.MissingThrough,
            GapUnixMs = end.GapUnixMs,
            LastCommand = end.LastCommand,
            DamagedThrough = end.DamagedThrough,
            BytesSinceBase = known.BytesSinceBase + addedBytes,

            // A chain that has shrunk was deleted by hand, perhaps with its bases.
            NewestBase = end.Last < known.Archived ? null : known.NewestBase,
        });
        if (end.Kind == LogObjectKind.Seal)
        {
            demotion.Begin();
        }
    }

    private async Task FollowAsync(CancellationToken cancellation)
    {
        if (!tracker.IsBehind)
        {
            tracker.NoteComplete(agoMs: 0);
        }

        var isUrgent = tracker.Progress.Restorable < Volatile.Read(ref _urgentThrough);
        if (group.Leader is { } leader && leader != group.Self
            && (await peers.AskAsync(leader, Progress, new(isUrgent))).Value is { Progress.Restorable: > 0 } report
            && group.Leader == leader)
        {
            tracker.Update(_ => report.Progress);
            tracker.NoteComplete(report.SinceCompleteMs);
        }
    }

    private sealed record ProgressRequest(bool IsUrgent);

    private sealed record ProgressReport(ArchiveProgress Progress, long SinceCompleteMs);
}
