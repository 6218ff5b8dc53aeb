using ActorCluster.Backups;
using ActorCluster.Core.Raft;
using ActorCluster.IO;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Membership;

/// <summary>The dependencies of <see cref="BootstrapActor"/>.</summary>
/// <param name="Settings">The node's settings.</param>
/// <param name="Fault">Stops the node.</param>
/// <param name="Resolve">Finds an actor by its system's address and its path there.</param>
/// <param name="Lookup">Asks an existing cluster; null if this program cannot.</param>
/// <param name="Stopping">Cancelled when the node stops.</param>
internal sealed record BootstrapParts(
    NodeSettings Settings, NodeFault Fault, Func<Address, string, IActorRef> Resolve, MemberLookup? Lookup, CancellationToken Stopping)
{
    /// <summary>Shows in the node's status why it has no cluster yet; null clears the text.</summary>
    public Action<string?> ShowObstacle { get; init; } = _ => { };

    public Action<IEnumerable<SideRecord>, Configuration>? RestoreSideData { get; init; }

    /// <summary>Gets the checksum of the backup with which this member begins.</summary>
    public Action<string>? Restored { get; init; }

    /// <summary>Takes the snapshot of a restored backup.</summary>
    public ISnapshotFolder Snapshots { get; init; } = new DiskFolder(DataDirectory.SnapshotsFolder(Settings));
}

/// <summary>
/// Finds the first configuration for an empty journal. An initial member of a new cluster greets the others until it has met them all, or
/// hears of an existing cluster. An added member asks the members that its settings name. <see cref="ClusterBootstrap"/> decides; this
/// actor translates.
/// </summary>
internal sealed class BootstrapActor : UntypedActor, IWithTimers
{
    private const int GreetingsBeforeReport = 10;
    private const int GreetingsBetweenReports = 50;
    private static readonly TimeSpan GreetAgain = TimeSpan.FromMilliseconds(200);

    private readonly BootstrapParts _parts;
    private readonly IActorRef _member;
    private readonly ClusterBootstrap _bootstrap;
    private readonly BackupRestore? _restore;
    private readonly PeerDirectory _peers;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private int _greetings;
    private bool _isGreeting = true;
    private string? _restoreAdvice;

    /// <param name="parts">The actor's dependencies.</param>
    /// <param name="dataId">The ID of this member's data, already on disk.</param>
    /// <param name="member">The member's actor, which receives the answers.</param>
    public BootstrapActor(BootstrapParts parts, Guid dataId, IActorRef member)
    {
        (_parts, _member) = (parts, member);
        var settings = parts.Settings;
        try
        {
            _restore = BackupRestore.Find(settings);
        }
        catch (Exception cause) when (cause is FormatException or IOException or UnauthorizedAccessException)
        {
            RefuseBackup(cause);
        }

        _bootstrap = new ClusterBootstrap(
            _restore?.ClusterName ?? settings.ClusterName,
            settings.Self.Info with { DataId = dataId },
            [.. settings.Members.Select(initialMember => initialMember.Name)])
        {
            Backup = _restore?.Checksum ?? "",
        };
        _peers = new PeerDirectory(settings, parts.Resolve);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        if (!_isGreeting)
        {
            return;
        }

        var folder = _parts.Settings.DataDirectory;
        var trace = HasEarlierSnapshot() ? $"{DataDirectory.SnapshotsFolder(folder)} has snapshots"
            : AppliedMark.IsAnyIn(folder) ? $"the file 'applied' in {folder} names an entry"
            : null;
        if (trace is not null)
        {
            // Stop before the first greeting, which would let initial members without data bootstrap a new cluster.
            _isGreeting = false;
            var lost = $"The journal is empty, but {trace}: its log is lost. "
                + $"It was sought in {DataDirectory.JournalPlace(_parts.Settings)}: if actorcluster.journal was changed, change it back. "
                + "If a majority has lost it, make a backup from a member that has not, with 'actorcluster snapshot salvage'. "
                + "If no other member has the data, bring the journal back, or restore a backup into an empty data directory. Otherwise:";
            _parts.Fault.Report(DataErrorMessages.Damaged(_parts.Settings, lost), null, NodeFailureKind.Damaged);
            return;
        }

        if (_parts.Settings.Join.Count > 0)
        {
            Join();
            return;
        }

        if (_restore is not null && _parts.Settings.Members.Count == 1 && !CreationPermit.Of(_parts.Settings).HasUsedBackup)
        {
            _log.Warning(
                "{0} restores the backup as a cluster of its own. If other machines restore it too, each file must name all members",
                _parts.Settings.Name);
        }

        TryCreate();
        if (_isGreeting)
        {
            Timers.StartPeriodicTimer("greet", GreetTime.Instance, GreetAgain);
            Greet();
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GreetTime when _isGreeting:
                TryCreate();
                Greet();
                break;
            case BootstrapMessage.Greeting greeting when _isGreeting:
                if (_bootstrap.Missing.Contains(greeting.Self.Name) && greeting.Backup == _bootstrap.Backup)
                {
                    // The sender has just started, and may have missed the earlier greetings. Members with different backups get no reply:
                    // they stay missing, and would answer each other forever.
                    Sender.Tell(new FounderMessage(greeting.Self.Name, _bootstrap.Greeting), _member);
                }

                Take(_bootstrap.Hear(greeting));
                break;
            case BootstrapMessage heard when _isGreeting:
                Take(_bootstrap.Hear(_restore?.Recognize(heard) ?? heard));
                break;
            case BootstrapMessage or GreetTime:
                // The configuration is found already, or an existing cluster is being asked.
                break;
            case JournalBegun begun:
                Begin(begun);
                break;
            case JoinIsLate:
                _parts.Fault.Report(DataErrorMessages.NoMajorityToJoin(_parts.Settings), null, NodeFailureKind.Refused);
                break;
            case Status.Failure { Cause: NotAdmittedException { EmptyFolder: { } what } empty } when _parts.Settings.Repair.JoinsWhenEmpty:
                _parts.Fault.StopToJoin(what, empty.Kind);
                break;
            case Status.Failure { Cause: NotAdmittedException refused }:
                var text = _restoreAdvice is null ? refused.Message : $"{_restoreAdvice}. Otherwise: {refused.Message}";
                _parts.Fault.Report(text, null, refused.Kind);
                break;
            case Status.Failure { Cause: OperationCanceledException } when _parts.Stopping.IsCancellationRequested:
                break;
            case Status.Failure failed:
                _parts.Fault.Report("the members could not be asked who they are", failed.Cause, NodeFailureKind.NotAdmitted);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Also asks the members in the settings file: after a repair, those that this node once joined may be gone.</summary>
    private void Join()
    {
        var settings = _parts.Settings;
        if (_restore is not null)
        {
            _restoreAdvice = $"{settings.Name} has a backup to restore, but actorcluster.join tells it to ask a cluster that exists. "
                + "To restore, take that setting out, and name all members in each file";
            _log.Warning("{0}", _restoreAdvice);
            _parts.ShowObstacle(_restoreAdvice);
        }

        Ask(settings with { Join = [.. settings.Join.Union(ClusterJoin.ToBeAsked(settings, Configuration.None))] });
    }

    /// <summary>Looks for the permit each time, so an operator can also run <c>init</c> beside a waiting node.</summary>
    private void TryCreate()
    {
        var settings = _parts.Settings;
        var permit = CreationPermit.Of(settings);

        // A backup that has appeared since the start is not the one that this member has announced.
        _bootstrap.MayCreate = settings.Replica is not null || settings.CreatesCluster
            || (permit.IsGranted && (_restore is not null || !DiskPath.Exists(BackupRestore.PathOf(settings))));
        Take(_bootstrap.Begin());
    }

    private void Greet()
    {
        if (!_isGreeting)
        {
            return;
        }

        foreach (var name in _bootstrap.Greeting.Founders)
        {
            _peers.RefOf(name)?.Tell(new FounderMessage(name, _bootstrap.Greeting), _member);
        }

        // Without peers, nothing can end the wait but an operator.
        if (++_greetings % GreetingsBetweenReports != (_bootstrap.Greeting.Founders.Count == 1 ? 1 : GreetingsBeforeReport))
        {
            return;
        }

        var disagreement = _bootstrap.OtherBackups.Count > 0 ? BackupRestore.Disagreement(_bootstrap) : null;
        if (disagreement is not null)
        {
            _log.Warning("{0}", disagreement);
        }

        if (!_bootstrap.MayCreate)
        {
            var empty = DataErrorMessages.NoData(_parts.Settings, _bootstrap.Missing);
            _log.Warning("{0}", empty);
            _parts.ShowObstacle(disagreement ?? empty);
            return;
        }

        var waiting = $"{_parts.Settings.Name} has no cluster yet: it founds one once it has met {string.Join(", ", _bootstrap.Missing)}, "
            + "whom its settings name too. If they run, look for warnings in the logs of both sides, about addresses or TLS";
        _log.Info("{0}", waiting);
        _parts.ShowObstacle(disagreement ?? waiting);
    }

    /// <summary>The backup may also be left over from a restore long ago, so the node goes on asking.</summary>
    private void WarnOfBackup(BootstrapOutcome.Exists exists)
    {
        _restoreAdvice = $"{_parts.Settings.Name} has a backup to restore, but {exists.By} belongs to a cluster that exists. "
            + DataErrorMessages.AfterRestore;
        _log.Warning("{0}", _restoreAdvice);
    }

    private void Take(BootstrapOutcome outcome)
    {
        switch (outcome)
        {
            case BootstrapOutcome.Waiting:
                break;
            case BootstrapOutcome.Begun begun when _restore is not null:
                Restore(_restore, begun.Events);
                break;
            case BootstrapOutcome.Begun begun:
                Begin(new JournalBegun(begun.Events));
                break;
            case BootstrapOutcome.Exists exists:
                if (_restore is not null)
                {
                    WarnOfBackup(exists);
                }

                _parts.ShowObstacle(_restoreAdvice);
                _log.Info(
                    "{0} says that there is a cluster already; its members are asked what {1} is in it", exists.By, _parts.Settings.Name);
                Ask(_parts.Settings with { Join = ClusterJoin.ToBeAsked(_parts.Settings, exists.Members) });
                break;
            case BootstrapOutcome.Refused refused:
                _isGreeting = false;
                _parts.Fault.Report(refused.Text, null, NodeFailureKind.NotAdmitted);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(outcome), outcome, "an outcome that no founding has");
        }
    }

    private void Restore(BackupRestore restore, IReadOnlyList<JournalEvent> founding)
    {
        try
        {
            if (restore.Install(founding, _parts.RestoreSideData, _parts.Snapshots, ShowProgress) is { } events)
            {
                _parts.Restored?.Invoke(restore.Checksum);
                Begin(new JournalBegun(events));
                return;
            }

            Take(new BootstrapOutcome.Refused(
                _parts.Settings.Name, $"another member has founded the cluster without this backup. {DataErrorMessages.AfterRestore}"));
        }
        catch (Exception cause) when (
            _parts.Settings.Replica is null && cause is FormatException or IOException or UnauthorizedAccessException)
        {
            // A space's replica fails instead, and is started again.
            RefuseBackup(cause);
        }
    }

    private void ShowProgress(long loadedBytes, long totalBytes)
    {
        var progress = $"{_parts.Settings.Name} is restoring the backup: {loadedBytes >> 20} of {totalBytes >> 20} MiB";
        _log.Info("{0}", progress);
        _parts.ShowObstacle(progress);
    }

    private void RefuseBackup(Exception cause)
    {
        var advice = $"{cause.Message.TrimEnd('.')}. Restore it again into an empty data directory, as the user who runs the node";
        Take(new BootstrapOutcome.Refused(_parts.Settings.Name, $"the backup cannot be used: {advice}"));
    }

    /// <summary>
    /// Whether an old snapshot exists, which a new log would later seem to continue. The backup's own snapshot does not count: an
    /// interrupted restore leaves it behind.
    /// </summary>
    private bool HasEarlierSnapshot() =>
        new SnapshotFiles(new DiskFolder(DataDirectory.SnapshotsFolder(_parts.Settings))).List().Any(id => id != _restore?.SnapshotId);

    private void Begin(JournalBegun begun)
    {
        _isGreeting = false;
        _parts.ShowObstacle(null);
        Context.Parent.Tell(begun);
        Context.Stop(Self);
    }

    private void Ask(NodeSettings settings)
    {
        _isGreeting = false;
        Timers.CancelAll();
        if (settings.Repair.JoinsWhenEmpty)
        {
            Timers.StartSingleTimer(nameof(JoinIsLate), new JoinIsLate(), settings.Repair.JoinTimeout);
        }

        ClusterJoin.BeginAsync(settings, _parts.Lookup, _parts.Stopping)
            .PipeTo(Self, useConfigureAwait: true, success: events => new JournalBegun(events));
    }

    private sealed record JoinIsLate : INoSerializationVerificationNeeded;

    private sealed record GreetTime : INoSerializationVerificationNeeded
    {
        public static readonly GreetTime Instance = new();
    }
}
