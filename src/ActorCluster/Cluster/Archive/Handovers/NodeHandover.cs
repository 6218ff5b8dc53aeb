using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Succession;
using ActorCluster.Background;
using ActorCluster.Core.Services;
using ActorCluster.Machine;
using ActorCluster.Upkeep;
using Akka.Event;

namespace ActorCluster.Archive.Handovers;

/// <summary>Makes a running node that restores itself take part in handovers: it looks for requests, and tells the operator.</summary>
/// <param name="archive">The node's archive.</param>
/// <param name="drain">Stops and uploads the node's writes.</param>
/// <param name="mark">Keeps a release across restarts.</param>
/// <param name="watch">Notices the cluster's end.</param>
/// <param name="group">The default space's members.</param>
/// <param name="logger">The node's log.</param>
internal sealed class NodeHandover(
    NodeArchive archive, Drain drain, ReleaseMark mark, ProductionWatch watch, ReplicaGroup group, ILoggingAdapter logger) : IHandingNode
{
    public const string Warning = "this instance is handing over to a new one, and takes no writes meanwhile";

    private const int StopTimeoutMs = 5000;

    private static readonly TimeSpan ActivePause = TimeSpan.FromMilliseconds(200);

    private RunningTask? _task;
    private HandoverLog? _log;
    private HandoverLog? _takenLog;
    private Predecessor? _predecessor;
    private (string KeyId, long EmptiedUnixMs) _announcedIn;
    private volatile bool _isReleased = mark.Exists;
    private volatile bool _isRead;
    private volatile HandoverStage _stage;
    private volatile string? _failure;
    private volatile Dictionary<string, string>? _contracts;

    /// <summary>Whether the archive has every write that this node has acknowledged, and the node takes no more.</summary>
    public bool IsReleased => _isReleased;

    /// <summary>Until a successor has taken over, the node's reads are current, and it may still resume.</summary>
    public string? Unreadiness
    {
        get
        {
            if (_stage == HandoverStage.Taken)
            {
                return "a new instance has taken over";
            }

            return _isReleased && !_isRead ? "a new instance may have taken over, and the archive is not read yet" : null;
        }
    }

    /// <summary>Other members would go on taking writes. So a cluster that has grown is silent, and counts as crashed.</summary>
    private bool TakesPart => watch.Standing != ClusterStanding.Ended && (group.Members.Members.Count == 1 || _isReleased);

    private string Cluster => History.IdOf(group.ClusterId);

    /// <param name="runner">The default replica's.</param>
    /// <param name="replica">That replica's state.</param>
    public void Start(BackgroundRunner runner, IReplica replica)
    {
        drain.SetHeld(_isReleased);
        _task = runner.Add(new("the check for a successor", TaskRole.ServingReplica, AnswerAsync));
        runner.Add(new("the renewal of this instance's takeover", TaskRole.Replica, RenewAsync));

        // A busy state machine must not make this instance silent, so the steps do not wait for this.
        var reading = runner.Add(new("the reading of contracts", TaskRole.ServingReplica, _ => ReadContractsAsync(replica)));
        runner.On<ContractTouched>(_ => reading.Wake());
        runner.On<StateReplaced>(_ => reading.Wake());
    }

    /// <summary>Uploads the last writes at an orderly stop, and spares the next instance its wait.</summary>
    /// <returns>What the archive lacks; null if nothing.</returns>
    public async Task<string?> StopAsync()
    {
        if (!TakesPart || _stage == HandoverStage.Taken || Volatile.Read(ref _predecessor) is not { } predecessor)
        {
            return null;
        }

        if (!await predecessor.StopAsync())
        {
            return _failure;
        }

        await Task.WhenAny(_task!.RunNowAsync(), archive.Time.DelayAsync(StopTimeoutMs, CancellationToken.None));
        if (_stage is HandoverStage.Serving or HandoverStage.Requested or HandoverStage.Uploading)
        {
            logger.Warning("The archive has all writes, but could not record this stop. The next instance will wait for its timeout.");
        }

        return null;
    }

    Task<bool> IHandingNode.UploadAsync()
    {
        var upload = Task.Run(TryDrainAsync);
        upload.Observe("uploading the last writes", logger);
        return upload;
    }

    void IHandingNode.Release()
    {
        if (!_isReleased)
        {
            mark.Save(Cluster);
            _isReleased = true;
        }
    }

    void IHandingNode.Resume()
    {
        if (_isReleased)
        {
            mark.Delete();
            _isReleased = false;
        }

        if (drain.SetHeld(false))
        {
            logger.Warning("No successor has taken over. This instance takes writes again.");
        }
    }

    private async Task<bool> TryDrainAsync()
    {
        try
        {
            await drain.RunAsync();
            return true;
        }
        catch (Exception cause) when (cause is IOException or ReadUnavailableException)
        {
            _failure = cause.Message;
            logger.Error("This instance cannot hand over its writes: {0}. They are in its data directory.", cause.Message.TrimEnd('.'));
            return false;
        }
    }

    private async Task<NextRun> ReadContractsAsync(IReplica replica)
    {
        var contracts = await replica.InspectAsync(state =>
            ServiceContracts.All(state.Store).ToDictionary(each => each.Service, each => each.History));
        if (contracts.Count > 0 || _contracts is not null)
        {
            _contracts = contracts;
            _task!.Wake();
        }

        return NextRun.WhenWoken;
    }

    private async Task<NextRun> AnswerAsync(CancellationToken cancellation)
    {
        _log ??= OpenLog(Cluster);
        var predecessor = LazyInitializer.EnsureInitialized(ref _predecessor, () => new(_log, this));
        if (!TakesPart)
        {
            return NextRun.After(_log.Interval);
        }

        // A successor must be able to read the last step, also after a former key is removed.
        var current = (archive.KeyId, archive.EmptiedUnixMs);
        if (current != _announcedIn)
        {
            _announcedIn = current;
            _log.Forget();
            predecessor.AnnounceAgain();
        }

        if (_contracts is { } contracts && !ReferenceEquals(contracts, _log.OwnContracts))
        {
            _log.OwnContracts = contracts;
            predecessor.AnnounceAgain();
        }

        var seen = await predecessor.StepAsync(cancellation);
        Report(seen.Stage);
        if (seen.Stage == HandoverStage.Taken)
        {
            // The successor is about to end this cluster in the record, unless it dies first.
            drain.SetHeld(true);
            watch.Wake();
            return NextRun.After(ActivePause + TimeSpan.FromMilliseconds(Math.Min(seen.SilentMs, seen.TimeoutMs)));
        }

        return NextRun.After(seen.Stage == HandoverStage.Serving ? _log.Interval : ActivePause);
    }

    private void Report(HandoverStage stage)
    {
        if (stage == HandoverStage.Uploading && _stage != stage)
        {
            logger.Warning("A new instance asks to take over. This one refuses writes, and uploads its last ones.");
        }
        else if (stage == HandoverStage.Released && _stage != stage)
        {
            logger.Info("The archive has all writes. This instance waits for its successor.");
        }

        _stage = stage;
        _isRead = true;
    }

    /// <summary>Keeps other successors waiting until this cluster is production, and can be asked itself.</summary>
    private async Task<NextRun> RenewAsync(CancellationToken cancellation)
    {
        if (watch.Takeover is not { Successor.Length: > 0 } takeover)
        {
            return NextRun.WhenWoken;
        }

        _takenLog ??= OpenLog(takeover.Source);
        await _takenLog.ReadAsync(cancellation);
        if (_takenLog.View.Successor != takeover.Successor)
        {
            // Both instances go on, and only the first one that claims production becomes ready.
            return NextRun.WhenWoken;
        }

        await _takenLog.AppendAsync(HandoverStage.Taken, takeover.Successor, cancellation);
        return NextRun.After(_takenLog.Interval);
    }

    private HandoverLog OpenLog(string cluster)
    {
        var timeout = archive.Settings.HandoverTimeout;
        return new(new ResendingStore(archive.Store, timeout, archive.Time), cluster, timeout, archive.Time);
    }
}
