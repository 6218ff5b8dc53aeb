using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Machine;
using ActorCluster.Replication;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.StateMachine;

/// <summary>
/// /user/raft/machine: applies committed entries, in order and in batches. It answers the commands of this node's clients, whichever node
/// was leader, and answers reads once their index is applied. It writes snapshots between batches. While a snapshot is being loaded to
/// replace the state, entries wait.
/// </summary>
/// <param name="operations">Decodes the entries.</param>
/// <param name="view">Receives the state machine's status.</param>
/// <param name="requests">The pending requests of this node's clients.</param>
/// <param name="fault">Stops the node.</param>
/// <param name="settings">When a snapshot is due.</param>
/// <param name="files">Writes and reads snapshots.</param>
/// <param name="log">Admits the commands that advance the leases' clock.</param>
/// <param name="readersOf">Provides the threads for queries.</param>
internal sealed class StateMachineActor(
    OperationCatalog operations,
    NodeView view,
    InFlightRequests requests,
    NodeFault fault,
    SnapshotSettings settings,
    IActorRef files,
    IReplica log,
    Func<IActorContext, ReaderThreads?> readersOf) : UntypedActor
{
    private readonly NodeView.MachineWriter _shown = new(view);
    private readonly StateDamage.MachineWriter _damage = new(view.Damage);
    private readonly SnapshotPump _pump = new(settings, Context.System.Scheduler, Context.Self, files);
    private readonly WaitingReads _reads = new(view, requests.MaxAnswerBytes, readersOf(Context));
    private readonly KeyUpkeep _keys = new(view, Context.Self);
    private readonly LeaseExpiry _leases = new(view, requests, log, Context.System.Scheduler, Context.Self);
    private readonly BatchNotifier _news = new(LogScope.Of(Context).Events);
    private readonly Queue<object> _waiting = [];
    private readonly ITimeProvider _clock = Context.System.Scheduler;
    private ReplicatedState _state = new();
    private Term _term;
    private bool _hasState;
    private bool _isPaused;

    /// <summary>The last entry that was taken from the mailbox. After damage, it may not be applied.</summary>
    private LogIndex _taken;

    /// <inheritdoc cref="RepairSettings.AcceptsLostWrites"/>
    public bool AcceptsLostWrites { get; init; }

    protected override void OnReceive(object message)
    {
        try
        {
            Handle(message);
            _shown.SnapshotInProgress = _pump.InProgress;
            view.Buffers.Report(view.Member.LogBytes, _state.CacheBytes);
        }
        catch (DamagedFileException damage) when (view.Damage.IsRepairable && view.Member.Configuration.Members.Count != 1)
        {
            // An entry may be half applied.
            _hasState = false;
            _damage.StateLost(damage.Problem);
            HandleWaitingAgain();
        }
    }

    protected override void PostStop()
    {
        _pump.Close();
        _reads.AbortCopies();
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case MachineMessage.Begin begin:
                Begin(begin);
                break;
            case MachineMessage.Lost lost:
                _taken = lost.Through;
                _damage.StateLost(lost.Problem);
                break;
            case StateControl control when _hasState || _isPaused || view.Damage.Fatal is not null:
                Control(control);
                break;
            case MachineMessage or SnapshotReader.Unusable or StateControl when !_hasState:
                _waiting.Enqueue(message);
                break;
            case MachineMessage.Apply apply:
                var entries = apply.Entries is [var first, ..] && first.Id.Index <= _taken
                    ? [.. apply.Entries.Where(entry => entry.Id.Index > _taken)]
                    : apply.Entries;
                _taken = entries is [.., var last] ? last.Id.Index : _taken;
                _state.EventArchive.Losses.IsOnlyCopy = view.IsAlone;
                Apply(entries, isReplay: false);
                break;
            case MachineMessage.Restore passed when passed.Snapshot.Last.Index <= _taken:
                // The state of a repair can be ahead of the log.
                break;
            case MachineMessage.AnswerReads reads:
                _reads.Add(reads, _state);
                break;
            case MachineMessage.Restore restore:
                (_hasState, _taken) = (false, restore.Snapshot.Last.Index);
                files.Tell(new SnapshotMessage.Load(restore.Snapshot), Self);
                break;
            case KeyUpkeep.Slice:
                _keys.Compact(_hasState ? _state : null);
                break;
            case LeaseExpiry.Look:
                _leases.EndThoseDue(_term);
                break;
            case SnapshotReader.Unusable unusable:
                _pump.Replace(unusable.Id, _state);
                break;
            case SnapshotPump.Slice:
                _pump.WriteSlice();
                break;
            case SnapshotMessage snapshot:
                Receive(snapshot);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Control(StateControl control)
    {
        switch (control)
        {
            case StateControl.Snapshot request when _hasState:
                _pump.Request(request, _state);
                break;
            case StateControl.DropCaches when _hasState:
                _state.DropCaches();
                _keys.Publish(_state.Keys);
                break;
            case StateControl.Pause pause:
                (_hasState, _isPaused) = (false, true);
                pause.Taken.TrySetResult(_taken);
                break;
            case StateControl.Resume when _isPaused && view.Damage.Fatal is null:
                GoOn();
                break;
            case StateControl.Replace(var info, var state):
                _shown.SnapshotEnded(hasFailed: false);
                Adopt(info, state);
                Sender.Tell(Akka.Done.Instance);
                GoOn();
                break;
        }
    }

    private void Begin(MachineMessage.Begin begin)
    {
        _taken = begin.Committed is [.., var last] ? last.Id.Index : begin.State.Applied.Index;
        var losses = begin.State.EventArchive.Losses;
        losses.IsOnlyCopy = begin.IsAlone;
        losses.ReplaysThrough = begin.IsAlone ? _taken.Value + (begin.Unapplied?.Count ?? 0) : 0;
        Replace(begin.State, begin.Snapshot?.Size ?? 0);
        _hasState = true;
        foreach (var entries in begin.Committed.Chunk(RuleRunner.MaxEntriesApplied).TakeWhile(_ => _hasState))
        {
            Apply(entries, isReplay: true);
        }

        if (_hasState)
        {
            view.Auth.Recovered(isNewest: begin.Unapplied is { } unapplied && !unapplied.Any(EntryCodec.MayChangeAuth));
            GoOn();
        }
    }

    private void Receive(SnapshotMessage message)
    {
        switch (message)
        {
            case SnapshotMessage.EventsFiled filed:
                _pump.Filed(filed, _hasState ? _state : null);
                break;
            case SnapshotMessage.BlockWritten:
                _pump.BlockWritten();
                break;
            case SnapshotMessage.Ended ended:
                _shown.SnapshotEnded(hasFailed: ended is { IsWritten: false, IsUnwanted: false });
                _pump.Ended();
                if (ended is { IsWritten: false, IsUnwanted: false })
                {
                    _pump.Rewind(view.Member.Snapshot);
                }

                break;
            case SnapshotMessage.Loaded { Info: { } info, State: { } state }:
                Adopt(info, state);
                GoOn();
                break;
            case SnapshotMessage.NotLoaded { Cause: FormatException or FileNotFoundException or DamagedFileException } damaged
                when view.Damage.IsRepairable:
                _damage.StateLost($"the leader's {damaged.Info} is damaged ({damaged.Cause.Message})");
                HandleWaitingAgain();
                break;
            case SnapshotMessage.NotLoaded failed:
                fault.Report($"{failed.Info}, which takes the place of the state, cannot be read", failed.Cause);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Adopt(SnapshotInfo info, ReplicatedState state)
    {
        _taken = state.Applied.Index;
        Replace(state, info.Size);
        _pump.Rewind(info.Last.Index);
        view.Auth.Recovered(isNewest: false);
        requests.FailAfterSnapshot();
    }

    /// <summary>Handles the messages that arrived while there was no state.</summary>
    private void GoOn()
    {
        (_hasState, _isPaused) = (true, false);
        while (_hasState && _waiting.TryDequeue(out var next))
        {
            OnReceive(next);
        }
    }

    /// <summary>A repair may be waiting for its pause behind entries that can no longer be applied.</summary>
    private void HandleWaitingAgain()
    {
        for (var left = _waiting.Count; left > 0; left--)
        {
            Handle(_waiting.Dequeue());
        }
    }

    /// <summary>Replaces the state with that of a snapshot, which is further ahead.</summary>
    private void Replace(ReplicatedState state, long bytes)
    {
        _pump.Replaced(bytes, state);
        _news.Note(state.TopicChangesSince(_state), default);
        (_state.Context.Store as IDisposable)?.Dispose();
        _state.Context.Heap.MoveTo(null);
        state.Context.Heap.MoveTo(view.Heap);
        (_state, _term) = (state, state.Applied.Term);
        _shown.Counts = state.Counts;
        _damage.StateLoaded();
        state.EventArchive.Losses.Found = view.Damage.Suspect;
        view.Auth.Show(state.Auth);
        view.QuerySignals.Replaced();
        _keys.Adopt(state.Keys);
        _leases.Replaced(state);
        SayWhatIsApplied();
        LogScope.Of(Context).Events.Publish(new StateReplaced());
    }

    private void Apply(IReadOnlyList<Entry> entries, bool isReplay)
    {
        var began = _clock.HighResMonotonicClock;
        _state.Keys.LoadsPrevious = view.KeyFeed.WantsPrevious;
        for (var i = 0; i < entries.Count; i++)
        {
            Apply(entries[i]);
            if (!_hasState)
            {
                return;
            }
        }

        _state.Commit();
        view.Applies.Record(_clock.HighResMonotonicClock - began);
        SayWhatIsApplied();
        _pump.Applied(entries, _state, isReplay);
    }

    private void SayWhatIsApplied()
    {
        _shown.Machine = new NodeView.MachinePart(_state.Applied, _state.Revision.Value) { UnixMs = _state.NowUnixMs };
        _keys.Publish(_state.Keys);
        _leases.CatchUp();
        _news.Publish(_state);
        _reads.Applied(_state);
    }

    private Command? Decode(Entry entry) =>
        requests.FindDecoded(entry.Payload.Span) ?? (operations.TryDecode(entry.Payload, out var command, out _) ? command : null);

    /// <summary>Stops the replica before a snapshot can replace the journal, which still has the write.</summary>
    private bool TryPassRejection(Entry entry, Command command, Rejection rejection)
    {
        var losses = _state.EventArchive.Losses;
        var problem = $"entry {entry.Id} may have been acknowledged, but is rejected in a replay without lost events ({rejection.Message})";
        if (AcceptsLostWrites || !ReplayRejections.MayLoseWrite(command, _state.Context))
        {
            losses.RejectedReplays++;
            LogScope.Of(Context).Log.Error("A write may be missing: {0}", problem);
            return true;
        }

        var damaged = losses.Chunks().Select(each => each.Chunk.Place?.File).OfType<EventFile>().Select(file => file.Name).Distinct();
        var advice = $"Put back a good copy of {string.Join(", ", damaged.DefaultIfEmpty("the event file"))}, restore a backup, "
            + "or go on without such writes: actorcluster.repair.accept-lost-writes = on";
        _hasState = false;
        fault.Report($"{problem}. {advice}", null, NodeFailureKind.NotAdmitted);
        return false;
    }

    private void Apply(Entry entry)
    {
        if (entry.Id.Term > _term)
        {
            _term = entry.Id.Term;
            requests.TakeBackBefore(_term);
            _leases.Elected();
        }

        switch (entry.Kind)
        {
            case EntryKind.Command when Decode(entry) is { } command:
                requests.CountForeign(command.Request, entry.Payload);
                var maxAnswerBytes = requests.Awaits(command.Request) ? requests.MaxAnswerBytes : 0;
                var result = _state.Apply(entry.Id, command, maxAnswerBytes, out var isWhole);
                if (result.Rejection is { } rejection && _state.IsReplayingOverLoss && !TryPassRejection(entry, command, rejection))
                {
                    break;
                }

                view.Auth.Show(_state.Auth);
                _news.Note(result.Changes, entry.Id.Term);
                _leases.Applied(result);
                view.QuerySignals.Applied(command);
                if (requests.Applied(command.Request) is { } pending)
                {
                    pending.TryComplete(isWhole
                        ? operations.AnswerOf(entry.Id, _state.Revision, result)
                        : Failures.AnswerTooLarge(entry.Id, _state.Revision, maxAnswerBytes));
                }

                break;
            case EntryKind.Command when operations.WhyNotSkipped(entry.Payload) is { } unknown:
                // The other members have applied this entry. This node applies and answers nothing more until it has stopped.
                _hasState = false;
                fault.Report($"entry {entry.Id} needs a later release: upgrade this node ({unknown})", null, NodeFailureKind.NotAdmitted);
                break;
            case EntryKind.Command:
                // Bytes that are not a command change nothing, on every node alike.
                _state.ApplyNothing(entry.Id);
                if (requests.Applied(CommandBytes.NameOf(entry.Payload.Span)) is { } mistaken)
                {
                    mistaken.TryComplete(Failures.Invalid(EntryCodec.NotACommand));
                }

                break;
            case EntryKind.NoOp or EntryKind.Configuration:
                operations.Replay(entry, _state);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(entry), entry.Kind, "an entry of a kind that the state machine does not know");
        }
    }
}
