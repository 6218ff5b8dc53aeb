using ActorCluster.Core.Paxos;
using ActorCluster.Core.Storage;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using ActorCluster.Replication;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorCluster.Registers;

/// <summary>
/// This node's acceptor, a child of /user/registers. What it is told during a write becomes the next one: one row, one flush. Nothing it
/// says leaves before everything that came before is on disk. After a write that failed it ends, and its parent has it read the journal
/// again.
/// </summary>
internal sealed class AcceptorActor : UntypedPersistentActor, IWithTimers
{
    private const long MinJournalBytes = 4 << 20;
    private const int RestoredInRow = 16;

    /// <summary>So many ticks a proposal that has a promise keeps others waiting; it takes some milliseconds.</summary>
    private const int PatienceTicks = 3;

    private readonly IActorRef _parent = Context.Parent;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ITimeProvider _clock = Context.System.Scheduler;
    private readonly NodeSettings _settings;
    private readonly NodeFault _fault;
    private readonly TimeSpan _began;
    private readonly Acceptor _rules = new();
    private readonly HeapTally _heap;
    private readonly AcceptorTurns _turns;
    private readonly RegisterRows _rows = new(MinJournalBytes);
    private List<PaxosEvent> _events = [];
    private List<(Voter To, List<ProposerMessage> Messages)> _replies = [];
    private long _deletable;
    private bool _isWriting;

    public AcceptorActor(NodeSettings settings, NodeFault fault, HeapTally heap)
    {
        JournalPluginId = SqlMarks.PluginOf(Context.System);
        _heap = heap;
        (_settings, _fault, _began) = (settings, fault, _clock.HighResMonotonicClock);
        _turns = new AcceptorTurns(_rules.Step, PatienceTicks);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId => SegmentLogs.RegistersId;

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    protected override void OnRecover(object message)
    {
        if (message is RegisterEvents { Events: var events })
        {
            foreach (var journalEvent in events)
            {
                _rules.Recover(journalEvent);
            }

            _rows.Written(LastSequenceNr, events);
            _heap.Set(HeapKind.Registers, _rows.HeapBytes);
        }
        else if (message is RecoveryCompleted && new RestoredRegisters(_settings.DataDirectory) is { Exists: true } restored)
        {
            Restore(restored);
        }
        else if (message is RecoveryCompleted && _rules.Deleted is { Count: > 0 } deleted)
        {
            _parent.Tell(new RegisterNews.DeletionsFound(deleted));
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case AcceptorWork work:
                Do(_turns.Tick(Now()));
                foreach (var one in work.Messages)
                {
                    Do(_turns.Step(work.From, one));
                }

                Go();
                break;
            case WaitDue:
                Do(_turns.Tick(Now()));
                Go();
                break;
            case ProposerLost lost:
                Do(_turns.Lose(lost.Name));
                Go();
                break;
            case RegisterNews.Export:
                Sender.Tell(RegisterExport.RecordsOf(_rules));
                break;
            case DeleteMessagesSuccess:
                break;
            case DeleteMessagesFailure failure:
                // Nothing relies on it; the next deletion takes these along.
                _log.Warning("Events of registers through {0}, which are not needed any more, could not be deleted: {1}", failure.ToSequenceNr, failure.Cause.Message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        _log.Warning("Registers could not write their event {0}: {1}. This node's acceptor is silent until the disk takes writes again", sequenceNr, cause.Message);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        OnPersistFailure(cause, @event, sequenceNr);
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        if (JournalActor.IsDamage(reason))
        {
            var what = $"The journal of registers cannot be read: {DataDirectory.JournalPlace(_settings)}, persistence id {PersistenceId}, after sequence number {LastSequenceNr}: {reason.Message}";
            _fault.Report(DataErrorMessages.Damaged(_settings, what), reason, NodeFailureKind.Damaged);
        }
        else
        {
            _log.Warning("The journal of registers cannot be read, and is tried again: {0}", reason.Message);
        }
    }

    /// <summary>Requests wait until all rows are written.</summary>
    private void Restore(RestoredRegisters restored)
    {
        if (_rules.Eras.Current is null)
        {
            PersistAll(restored.Read().Chunk(RestoredInRow).Select(events => new RegisterEvents(events)), written => OnRecover(written));
        }

        DeferAsync(restored, file => file.Delete());
    }

    private void Do(IReadOnlyList<AcceptorAnswer> answers)
    {
        foreach (var (to, (persist, send)) in answers)
        {
            _events.AddRange(persist);
            if (send.Count > 0 && (_replies.Count == 0 || _replies[^1].To != to))
            {
                _replies.Add((to, []));
            }

            if (send.Count > 0)
            {
                _replies[^1].Messages.AddRange(send);
            }
        }
    }

    private void Go()
    {
        WriteWaiting();
        if (_turns.IsWaiting && !Timers.IsTimerActive(nameof(WaitDue)))
        {
            Timers.StartSingleTimer(nameof(WaitDue), new WaitDue(), RegistersActor.Tick);
        }
    }

    private long Now() => (long)((_clock.HighResMonotonicClock - _began) / RegistersActor.Tick);

    private void WriteWaiting()
    {
        if (_isWriting)
        {
            return;
        }

        if (_events.Count == 0)
        {
            Send(_replies);
            _replies.Clear();
            return;
        }

        var through = 0L;
        if (_rows.IsDue)
        {
            (through, var keys) = _rows.TakeOldest();
            _events.AddRange(_rules.Rewrite(keys));
        }

        var (events, replies) = (_events, _replies);
        (_events, _replies, _isWriting) = ([], [], true);
        PersistAsync(new RegisterEvents(events), written =>
        {
            _isWriting = false;
            _rows.Written(LastSequenceNr, written.Events);
            _heap.Set(HeapKind.Registers, _rows.HeapBytes);
            Send(replies);
            if (through > _deletable)
            {
                _deletable = through;
                DeleteMessages(through);
            }

            WriteWaiting();
        });
    }

    private void Send(List<(Voter To, List<ProposerMessage> Messages)> replies)
    {
        foreach (var (to, messages) in replies)
        {
            _parent.Tell(new AcceptorReplies(to, messages, Math.Max(_rules.HighestRound, _turns.HighestRound)), Self);
        }
    }
}
