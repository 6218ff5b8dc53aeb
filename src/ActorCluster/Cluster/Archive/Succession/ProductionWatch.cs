using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Writing;
using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.ObjectStores;
using ActorCluster.Spaces;
using ActorCluster.Upkeep;

namespace ActorCluster.Archive.Succession;

/// <summary>Reads the archive now and then at each node, so that an idle cluster also notices its end, or an emptied archive.</summary>
/// <param name="archive">The node's archive.</param>
/// <param name="log">The default space's replica.</param>
/// <param name="group">Its members.</param>
/// <param name="plans">The named spaces.</param>
/// <param name="pause">Whether the cluster is paused.</param>
/// <param name="demotion">Retires the cluster.</param>
/// <param name="backupPath">Where a restore has left its files.</param>
internal sealed class ProductionWatch(
    NodeArchive archive, IReplica log, ReplicaGroup group, PlanView plans, PauseView pause, Demotion demotion, string backupPath)
{
    private const int UploadsBetweenChecks = 10;
    private const int ShortestPauseMs = 100;
    private const int LongestPauseMs = 20_000;
    private const int PendingWarnsAfterMs = 60_000;
    private const int LossWarnsForMs = 3_600_000;

    private readonly bool _followsSilence = Takeover.Find(backupPath) is { FollowsSilence: true };
    private readonly long _startedAtMs = archive.Time.NowMs;
    private volatile ClusterStanding _standing;
    private volatile Takeover? _takeover = Takeover.Find(backupPath);
    private RunningTask? _task;
    private ProductionClaim? _claim;
    private StoredObject? _registration;
    private bool _isMarkedResumed;
    private long _standingSinceMs;

    public ClusterStanding Standing => _standing;

    /// <summary>Null once the cluster has become production, or has failed to.</summary>
    public Takeover? Takeover => _takeover;

    public bool HasTakeover => _takeover is not null;

    public bool IsResponsible => group.Leader == group.Self;

    /// <summary>Why a restore would not get this cluster's next writes, as far as the checks show; null if it would.</summary>
    public string? Problem => _task?.Warning(withCauses: false) ?? (_standing == ClusterStanding.Undecided ? null : Warning);

    public string? Warning => _standing switch
    {
        ClusterStanding.Copy => $"this cluster is not the archive's production, so a restore returns to cluster {_claim!.Record.Cluster}. "
            + $"Unless this is a drill, restore that cluster, or run 'archive set-production' with --history {Cluster}",
        ClusterStanding.Undecided => "the archive has several clusters, and does not know which is production. "
            + $"If this one is, run 'archive set-production' with --history {Cluster}",
        ClusterStanding.Pending when StandingMs > PendingWarnsAfterMs =>
            "this cluster is not the archive's production until its first bases are uploaded",
        _ => null,
    };

    /// <summary>It degrades nothing, and ends by itself, because an operator cannot repair it here.</summary>
    public string? LossWarning => _followsSilence && archive.Time.NowMs - _startedAtMs < LossWarnsForMs
        ? "this instance has replaced one that never answered: writes that the former instance had not uploaded are lost"
        : null;

    private long StandingMs => archive.Time.NowMs - Volatile.Read(ref _standingSinceMs);

    private string Cluster => History.IdOf(group.ClusterId);

    private ProgressTracker Tracker => archive.TrackerOf(Space.Default, group: null);

    /// <summary>Has only the names of the default space's objects.</summary>
    private HistoryStore Own => new(archive.Store, new(Cluster, Cluster, Space.Default, FirstIndex: 0, OpenedUnixMs: 0, Ancestors: []));

    public void Start(BackgroundRunner runner)
    {
        _task = runner.Add(new("the check of the archive", TaskRole.ServingReplica, RunAsync));
        runner.On<PauseChanged>(_ => _task.Wake());
    }

    public void Wake() => _task?.Wake();

    /// <summary>Checks at once. A failure is not thrown, and leaves <see cref="Standing"/> as it was.</summary>
    public Task CheckNowAsync() => _task!.RunNowAsync();

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        if (demotion.HasHappened)
        {
            return NextRun.WhenWoken;
        }

        var standing = await ClaimAsync(cancellation);
        if (standing == ClusterStanding.Ended || await IsSealedAsync(cancellation))
        {
            demotion.Begin();
            _standing = ClusterStanding.Ended;
            return NextRun.WhenWoken;
        }

        await NoticeLossAsync(cancellation);
        if (standing == ClusterStanding.Production && IsResponsible)
        {
            await _claim!.RenewAsync(archive.KeyId, cancellation);
        }

        if (standing is ClusterStanding.Copy or ClusterStanding.Undecided && !pause.IsClusterPaused && !_isMarkedResumed)
        {
            await archive.Store.CreateJsonAsync(Own.Resumed, archive.NowUnixMs, cancellation);
            _isMarkedResumed = true;
        }

        if (standing != ClusterStanding.Pending && _takeover is { } used)
        {
            if (used.IsAutomatic)
            {
                // All spaces have loaded it, and an erasure would not reach it.
                DiskNames.Delete(backupPath);
            }

            Takeover.Delete(backupPath);
            _takeover = null;
        }

        if (standing != _standing)
        {
            Volatile.Write(ref _standingSinceMs, archive.Time.NowMs);
            _standing = standing;
        }

        return NextRun.After(NextPause());
    }

    /// <summary>A small cluster can be restored within milliseconds, and a large one is asked less and less often.</summary>
    private TimeSpan NextPause()
    {
        var usualMs = Math.Min(UploadsBetweenChecks * (long)archive.Settings.Every.TotalMilliseconds, LongestPauseMs);
        var pauseMs = _standing == ClusterStanding.Pending ? Math.Clamp(StandingMs / 4, ShortestPauseMs, usualMs) : usualMs;
        return TimeSpan.FromMilliseconds(pauseMs);
    }

    private async Task<ClusterStanding> ClaimAsync(CancellationToken cancellation)
    {
        _claim ??= new(archive.Store, Cluster);
        if (_takeover is not { } takeover || !(takeover.BeginsAnew || await DescendsFromAsync(takeover.Source)))
        {
            return await _claim.CheckAsync(takeover: null, spaces: [], cancellation);
        }

        var plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
        var layouts = takeover.Spaces.Select(plan.Find).OfType<Space>().Select(space => space.Layout).ToList();
        var spaces = layouts.TrueForAll(plans.IsServed) ? layouts.ConvertAll(layout => History.IdOf(layout.Group)) : null;
        return await _claim.CheckAsync(takeover, spaces, cancellation);
    }

    private Task<bool> DescendsFromAsync(string history) =>
        log.InspectAsync(state => OpenHistory.AllIn(state.Store).Exists(start => start.Id == history));

    /// <summary>A promotion by 0.8.0, or of a copy, leaves only a seal. A leader with a backlog meets that in its upload.</summary>
    private async Task<bool> IsSealedAsync(CancellationToken cancellation) =>
        IsResponsible && Tracker is { IsBehind: false, Progress.Archived: > 0 and var archived }
        && await Own.FindAsync(archived + 1, cancellation) is { Kind: LogObjectKind.Seal };

    /// <summary>Another node may have registered the history again already, so an object with another time also counts as lost.</summary>
    private async Task NoticeLossAsync(CancellationToken cancellation)
    {
        var wasRegistered = Tracker.Progress.Archived > 0;
        var listed = await Own.ListAsync(Own.History.Name, cancellation);
        if (_registration is { } known ? !listed.Contains(known) : wasRegistered && listed is [])
        {
            archive.BeginAgain();
            _isMarkedResumed = false;
        }

        _registration = listed is [var first, ..] ? first : null;
    }
}
