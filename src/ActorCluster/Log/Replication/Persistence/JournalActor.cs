using System.Runtime.Serialization;
using ActorCluster.Backups;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.Replication.Membership;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Microsoft.Data.Sqlite;
using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Replication.Persistence;

/// <summary>
/// The persistent actor of the log. Appends that arrive during a write become the next write: one record, one flush. If a write fails,
/// it may or may not be on disk. This actor then stops, and the member starts another one, which reads the journal again and tries a write
/// before it reports. If the journal is new, a child of this actor finds the first configuration.
/// </summary>
/// <param name="bootstrapProps">
/// Makes that child from the data ID and the member's actor. The child answers with <see cref="JournalBegun"/>.
/// </param>
/// <param name="start">This start of the process.</param>
/// <param name="settings">The node's settings, for error messages.</param>
/// <param name="fault">Stops the node.</param>
/// <param name="isAgain">The journal is read again, after a write that failed.</param>
/// <param name="writes">Records how long writes take.</param>
internal sealed partial class JournalActor(
    Func<Guid, IActorRef, Props> bootstrapProps,
    ProcessStart start,
    NodeSettings settings,
    NodeFault fault,
    bool isAgain,
    DurationHistogram writes)
    : UntypedPersistentActor
{
    private const int SqliteCorrupt = 11;
    private const int SqliteNotADatabase = 26;
    private const int MaxDeletedAtOnce = 100;
    private const long MaxBytesDeletedAtOnce = 4 << 20;

    private readonly IActorRef _member = Context.Parent;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private readonly ITimeProvider _clock = Context.System.Scheduler;
    private readonly List<JournalAppend> _waiting = [];
    private PersistedState? _recovered = new();
    private readonly JournalRows _rows = SegmentLogs.Of(Context.System) is null
        ? new(MaxDeletedAtOnce, MaxBytesDeletedAtOnce)
        : new(int.MaxValue, long.MaxValue);

    private PromiseCopy? _promises;
    private IActorRef _bootstrap = ActorRefs.Nobody;
    private IActorRef _role = ActorRefs.Nobody;
    private bool _isWriting;
    private bool _isDeleting;
    private bool _hasFailed;

    private Started Started => _recovered!.KnownPeers.Start(start.DataId, start.Nonce);

    /// <summary>Null if the journal is in a database.</summary>
    public EntryFiles? Files { get; init; }

    public override string PersistenceId => settings.Replica?.PersistenceId ?? SegmentLogs.DefaultId;

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public override void AroundPreStart()
    {
        JournalPluginId = SqlMarks.PluginOf(Context.System);
        base.AroundPreStart();
    }

    /// <summary>If the first configuration cannot be found, the node stops.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void OnRecover(object message)
    {
        if (_damaged is not null || message is JournalDamage)
        {
            RecoverDamaged(message);
            return;
        }

        switch (message)
        {
            case JournalEvent journalEvent:
                Recovered(journalEvent);
                break;
            case RecoveryCompleted when !_recovered!.Log.IsFounded:
                OnRecoveryFailure(new SerializationException("its beginning is missing"));
                break;
            case RecoveryCompleted when isAgain && LastSequenceNr < start.ConfirmedSequenceNr:
                var lost = $"The journal ({DataDirectory.JournalPlace(settings)}) ends at event {LastSequenceNr}, though it had confirmed "
                    + $"{start.ConfirmedSequenceNr}: its database was restored, or has lost commits in a crash or a failover.";
                fault.Report(DataDirectory.Refuse(settings, DataErrorMessages.Damaged(settings, lost)), null, NodeFailureKind.Damaged);
                break;
            case RecoveryCompleted when _recovered!.Log.Last != EntryId.Zero && BackupRestore.ConflictWithJournal(settings) is { } conflict:
                fault.Report(conflict, null, NodeFailureKind.NotAdmitted);
                break;
            case RecoveryCompleted when _recovered!.Owner is { } owner && _recovered.Log.Configuration.Find(settings.Name) is null:
                fault.Report(DataErrorMessages.OfOtherName(settings, owner), null, NodeFailureKind.Refused);
                break;
            case RecoveryCompleted when _recovered!.KnownPeers.Boot.Nonce != start.Nonce:
                Write([Started], Begin);
                break;
            case RecoveryCompleted when !_recovered!.IsBegun:
                Begin();
                break;
            case RecoveryCompleted:
                // The journal is read again, after a write that failed.
                Write([new HardStateChanged(_recovered!.HardState)], () => TellRecovered());
                break;
            default:
                throw new InvalidOperationException($"the journal holds a {message.GetType()}, which is no event of the log");
        }
    }

    protected override void OnCommand(object message)
    {
        if (_damaged is not null)
        {
            Repair(message);
            return;
        }

        switch (message)
        {
            case JournalAppend append:
                _role = Sender;
                _waiting.Add(append);
                WriteWaiting();
                break;
            case BootstrapMessage heard:
                // Before the child has started, greetings are lost; the other members repeat them.
                _bootstrap.Forward(heard);
                break;
            case JournalBegun begun:
                _bootstrap = ActorRefs.Nobody;
                Write(begun.Events, () => TellRecovered(isNew: _recovered!.Log.Last != EntryId.Zero));
                break;
            case ReadPage read:
                _reads.Enqueue(read);
                BeginReads();
                break;
            case PageReader.Done(var span, var result):
                EndRead(span, result);
                break;
            case ReviewHold:
                Release();
                DeleteNext();
                break;
            case PurgeJournal purge:
                Purge(purge);
                break;
            case DeleteMessagesSuccess:
                _isDeleting = false;
                DeleteNext();
                break;
            case DeleteMessagesFailure failure:
                // The failure is harmless: the next compaction deletes these events too.
                _isDeleting = false;
                _log.Warning(
                    "The journal could not delete its events through {0}, which are not needed any more: {1}",
                    failure.ToSequenceNr,
                    failure.Cause.Message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        Fail($"the journal could not write its event {sequenceNr}", cause);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) =>
        Fail($"the journal refused its event {sequenceNr}", cause);

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        if (isAgain && !IsDamage(reason))
        {
            Fail("the journal cannot be read", reason);
            return;
        }

        var table = Files is null ? $", table {settings.Journal.Table}" : "";
        var what = $"The journal cannot be read: {DataDirectory.JournalPlace(settings)}{table}, "
            + $"persistence id {PersistenceId}, after sequence number {LastSequenceNr}: {reason.Message}";
        if (IsDamage(reason))
        {
            fault.Report(DataErrorMessages.Damaged(settings, what), reason, NodeFailureKind.Damaged);
        }
        else
        {
            fault.Report(what, reason);
        }
    }

    /// <summary>Whether the data is damaged (a row, the order of rows, or SQLite's file), as opposed to a failure to read it.</summary>
    public static bool IsDamage(Exception reason) =>
        reason is SerializationException or InvariantViolation
            || reason.GetBaseException() is SqliteException { SqliteErrorCode: SqliteCorrupt or SqliteNotADatabase };

    private void Fail(string what, Exception cause)
    {
        if (HeapLimit.IsExhaustedBy(cause))
        {
            // Reading the journal again would need even more memory.
            fault.Report(what, cause);
        }
        else if (!_hasFailed)
        {
            _hasFailed = true;
            _member.Tell(new MemberMessage.JournalFailed(what, cause));
            Context.Stop(Self);
        }
    }

    private void Begin()
    {
        if (_recovered!.IsBegun)
        {
            TellRecovered();
        }
        else
        {
            var props = bootstrapProps(_recovered.KnownPeers.DataId, _member);
            _bootstrap = Context.ActorOf(props.WithDispatcher(BlockingThreads.Dispatcher), "founding");
        }
    }

    private void WriteWaiting()
    {
        if (_isWriting || _hasFailed || _waiting.Count == 0)
        {
            return;
        }

        var last = _waiting[^1].AppendId;
        var events = JournalMerge.Of(_waiting);
        _waiting.Clear();
        Write(events, () => _role.Tell(new RoleMessage.Persisted(last)));
    }

    private void Write(IReadOnlyList<JournalEvent> events, Action written)
    {
        _isWriting = true;
        events = Indexed(events);
        var left = events.Count;
        var began = _clock.HighResMonotonicClock;
        var hasMark = Files is not null || JournalPluginId.Length > 0;
        IEnumerable<object> payloads = hasMark ? (_promises ??= new(Promises.Of(_recovered!))).Summarize(events) : events;
        PersistAllAsync(payloads, _ =>
        {
            Stored(events[^left]);
            if (--left > 0)
            {
                return;
            }

            _isWriting = false;
            start.ConfirmedSequenceNr = LastSequenceNr;
            writes.Record(_clock.HighResMonotonicClock - began);
            written();
            BeginReads();
            WriteWaiting();
            DeleteNext();
        });
    }

    private void Recovered(JournalEvent journalEvent)
    {
        Stored(journalEvent);
        _firstRow = _firstRow == 0 ? LastSequenceNr : _firstRow;
        _index.Add(LastSequenceNr, journalEvent, _clock.Now.ToUnixTimeMilliseconds());
    }

    private void Stored(JournalEvent journalEvent)
    {
        // Until recovery is reported to the member, written events are part of the recovered state.
        _recovered?.Apply(journalEvent);
        _rows.Written(LastSequenceNr, journalEvent);
        Files?.Written(LastSequenceNr, journalEvent);
    }

    /// <summary>A database server removes deleted rows in its own time.</summary>
    private void Purge(PurgeJournal purge)
    {
        if (!purge.SparesHold)
        {
            _index.ReleaseThrough(purge.Through);
        }

        DeleteNext();
        if (_isDeleting || _recovered is not null || _rows.HasEntriesThrough(purge.Through) || _index.HoldsThrough(purge.Through))
        {
            Sender.Tell(false);
        }
        else if (settings.Journal.IsBuiltIn)
        {
            Journal.Forward(Files is null ? new SqliteJournal.Purge() : new JournalRouter.Purge(PersistenceId, _removal.Deleted));
        }
        else if (settings.Journal.IsFile)
        {
            BlockingThreads.RunAsync(() =>
            {
                using var file = new StoredSqlite(DataDirectory.JournalFile(settings.Replica?.NodeFolder ?? settings.DataDirectory));
                return file.Purge();
            }).PipeTo(Sender);
        }
        else
        {
            Sender.Tell(true);
        }
    }

    private void TellRecovered(bool isNew = false)
    {
        _member.Tell(new MemberMessage.Recovered(_recovered!, isNew));
        _recovered = null;
        ResumeHold();
        DeleteNext();
    }
}
