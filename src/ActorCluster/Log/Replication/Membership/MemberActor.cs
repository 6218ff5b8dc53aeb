using ActorCluster.Core;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Membership;

/// <summary>
/// /user/raft: supervises this member's journal, snapshots, state machine and role. It recovers the state from disk, starts the first role,
/// and handles membership changes. Clients' reads and writes do not pass through it.
/// </summary>
internal sealed partial class MemberActor : UntypedActor, IWithTimers, IWithStash
{
    private readonly MemberParts _parts;
    private readonly NodeView.IdentityWriter _shown;
    private readonly NodeId _self;
    private readonly PeerDirectory _peers;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private readonly ITimeProvider _clock = Context.System.Scheduler;
    private readonly IActorRef _snapshots;
    private readonly IActorRef _stateMachine;
    private readonly IActorRef _role;
    private readonly IActorRef? _watcher;
    private IActorRef _journal;

    public MemberActor(MemberParts parts)
    {
        _parts = parts;
        _shown = new(parts.View);
        _self = parts.Settings.Name;
        _peers = parts.Peers;
        _changes = new PendingMembershipChanges(
            _self, new RequestIds(_clock.Now.ToUnixTimeMilliseconds()), parts.Settings.Requests.Timeout);
        _transfers = new PendingTransfers(_self, 2 * parts.Settings.Raft.Tick * parts.Settings.Raft.ElectionTimeoutTicksMax);
        _snapshots = Context.ActorOf(SnapshotActor.Props(parts.Snapshots, parts.FreeBytes, () => parts.View.Member.Base), "snapshots");
        _stateMachine = Context.ActorOf(parts.StateMachine(_snapshots).WithDispatcher(BlockingThreads.Dispatcher), "machine");
        var roles = new RoleParts(
            parts.Settings,
            parts.View,
            parts.Fault,
            parts.Requests,
            _peers,
            Context.System.Scheduler,
            Self,
            _stateMachine,
            _snapshots,
            parts.Snapshots,
            parts.Limits);
        _role = Context.ActorOf(ActorChain.Join(RoleActor.PropsOf(roles), Context.System), "role");
        _journal = Context.ActorOf(ActorChain.Join(parts.Journal(false), Context.System), "journal");
        _watcher = parts.PeerWatcher is { } watcher ? Context.ActorOf(watcher(_peers, Self), "peers") : null;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    protected override void PreStart()
    {
        _parts.Requests.Connect(_role, _stateMachine);
        JoinGossipOfSettings();
        _snapshots.Tell(new SnapshotMessage.LoadNewest(null), Self);
    }

    /// <summary>A failure stops the node, because a restarted actor would have only part of its state.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        _parts.Fault.Report($"{Self.Path.ToStringWithoutAddress()} failed at a {message?.GetType().Name}", reason);
        base.PreRestart(reason, message!);
    }

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    /// <summary>A role that ends is restarted as the next one. Any other failure stops the node.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        cause =>
        {
            if (cause is RoleEndedException)
            {
                return Directive.Restart;
            }

            _parts.Fault.Report($"{Sender.Path.ToStringWithoutAddress()} failed", cause);
            return Directive.Stop;
        },
        loggingEnabled: false);

    private void Serve(object message)
    {
        switch (message)
        {
            case RoleReport report:
                Take(report);
                break;
            case SnapshotMessage snapshot:
                LogWhole(snapshot);
                _role.Forward(snapshot);
                break;
            case MemberMessage.JournalFailed failed:
                _role.Tell(RoleMessage.Suspend.Instance, Self);
                StandStill();
                ReadJournalLater(failed);
                break;
            case MemberMessage.ReadJournal:
                ReadJournal();
                break;
            case MemberMessage.JournalDamaged damaged:
                RepairJournal(damaged);
                break;
            case MemberMessage.Recovered again:
                GoOn(again.State);
                break;
            case MemberMessage.Sweep:
                Sweep(_clock.HighResMonotonicClock);
                break;
            default:
                ServeMembers(message);
                break;
        }
    }

    private void LogWhole(SnapshotMessage message)
    {
        switch (message)
        {
            case SnapshotMessage.Written(var info):
                _log.Info("{0} is written", info);
                break;
            case SnapshotMessage.Received(var info, IsWhole: true):
                _log.Info("{0} was received", info);
                break;
            case SnapshotMessage.Received { Shortage: { } shortage }:
                _parts.View.Warn(shortage, _clock.HighResMonotonicClock);
                break;
            case SnapshotMessage.Received:
                _parts.View.Warn(
                    "the leader's snapshot could not be stored or was damaged, so this member cannot catch up: see the logs of both",
                    _clock.HighResMonotonicClock);
                break;
        }
    }
}
