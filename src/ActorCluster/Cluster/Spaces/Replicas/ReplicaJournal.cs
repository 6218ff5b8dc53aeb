using ActorCluster.Core.Raft;
using ActorCluster.Journal;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using ActorCluster.Raft;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Spaces.Replicas;

/// <summary>The events of a stopped replica, which are in its node's journal.</summary>
/// <param name="Events">All that are not hidden, or those before the first damaged one.</param>
/// <param name="Members">The latest members in the replica's log; null if an event is damaged or lost.</param>
internal sealed record ReplicaJournal(IReadOnlyList<(long SequenceNr, JournalEvent Event)> Events, Configuration? Members)
{
    /// <exception cref="IOException">The journal cannot be read now.</exception>
    public static Task<ReplicaJournal> ReadAsync(ActorSystem system, ReplicaFolder folder)
    {
        var read = new TaskCompletionSource<ReplicaJournal>(TaskCreationOptions.RunContinuationsAsynchronously);
        var mark = SqlMarks.Of(system) is null ? null : JournalMark.Read(SqlMarks.FolderOf(folder.Path, SegmentLogs.DefaultId));
        system.ActorOf(Props.Create<Reader>(folder.PersistenceId, mark?.Deleted ?? 0, read));
        return read.Task;
    }

    /// <exception cref="IOException">The journal cannot be written now.</exception>
    public static Task EraseAsync(ActorSystem system, ReplicaFolder folder)
    {
        if (SegmentLogs.Of(system) is not null)
        {
            // The events go with the replica's folder.
            return Task.CompletedTask;
        }

        var erased = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        system.ActorOf(Props.Create<Eraser>(folder.PersistenceId, erased));
        return erased.Task;
    }

    /// <summary>
    /// Gives the folder a journal.db of its own, unless it has one. The folder can then be salvaged like that of a stopped node: while
    /// this node runs, on another machine, or if this node's journal is in a database server.
    /// </summary>
    public static async Task CopyIntoAsync(ActorSystem system, ReplicaFolder folder)
    {
        if (folder.HasJournal || SegmentLogs.Of(system) is not null)
        {
            return;
        }

        var journal = await ReadAsync(system, folder);
        var serializer = new JournalSerializer((ExtendedActorSystem)system);

        // The rows keep their numbers, because the folder's mark refers to them.
        var rows = journal.Events.Select(each =>
            new EventRow(each.SequenceNr, serializer.ToBinary(each.Event), serializer.Manifest(each.Event), serializer.Identifier, null, 0)
            {
                PersistenceId = "raft",
            });
        var path = DataDirectory.JournalFile(folder.Path);
        var part = $"{path}.part";
        DiskNames.Delete($"{part}-wal");
        OwnerOnly.OpenFile(part, FileMode.Create).Dispose();
        var settings = new Microsoft.Data.Sqlite.SqliteConnectionStringBuilder { DataSource = part };
        using (var file = new SqliteJournalFile(settings.ConnectionString, flush: null))
        {
            file.Write(rows);
        }

        // SQLite reports no error if a full disk keeps it from emptying the write-ahead log when it closes.
        if (File.Exists($"{part}-wal"))
        {
            throw new IOException($"{part} could not be completed: is its disk full?");
        }

        DiskNames.Move(part, path);
    }

    private sealed class Reader(string persistenceId, long hidden, TaskCompletionSource<ReplicaJournal> read) : UntypedPersistentActor
    {
        private readonly PersistedState _state = new();
        private readonly List<(long, JournalEvent)> _events = [];

        public override string PersistenceId => persistenceId;

        public override Akka.Persistence.Recovery Recovery => new(SnapshotSelectionCriteria.None);

        protected override void OnRecover(object message)
        {
            if (message is JournalEvent or DamagedEvent && LastSequenceNr <= hidden)
            {
                return;
            }

            if (message is JournalDamage or DamagedEvent || read.Task.IsCompleted)
            {
                read.TrySetResult(new([.. _events], null));
                Context.Stop(Self);
            }
            else if (message is JournalEvent journalEvent)
            {
                _state.Apply(journalEvent);
                _events.Add((LastSequenceNr, journalEvent));
            }
            else if (message is RecoveryCompleted)
            {
                read.TrySetResult(new(_events, hidden > 0 && _events.Count == 0 ? null : _state.Log.Configuration));
                Context.Stop(Self);
            }
        }

        protected override void OnCommand(object message) => Unhandled(message);

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => _ = JournalActor.IsDamage(reason)
            ? read.TrySetResult(new([.. _events], null))
            : read.TrySetException(new IOException($"the journal could not read the events of {persistenceId}: {reason.Message}", reason));

        protected override void PostStop()
        {
            read.TrySetException(new IOException($"the journal could not read the events of {persistenceId}"));
            base.PostStop();
        }
    }

    /// <summary>A journal keeps a persistence ID's last event, so a small one is written before the deletion.</summary>
    private sealed class Eraser(string persistenceId, TaskCompletionSource erased) : UntypedPersistentActor
    {
        public override string PersistenceId => persistenceId;

        public override Akka.Persistence.Recovery Recovery => Akka.Persistence.Recovery.None;

        protected override void OnRecover(object message)
        {
            if (message is RecoveryCompleted)
            {
                Persist(new JournalEvent.HardStateChanged(new HardState(Term.Zero, null)), _ => DeleteMessages(LastSequenceNr));
            }
        }

        protected override void OnCommand(object message)
        {
            _ = message is DeleteMessagesFailure failure ? erased.TrySetException(failure.Cause) : erased.TrySetResult();
            Context.Stop(Self);
        }

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Context.Stop(Self);

        protected override void PostStop()
        {
            erased.TrySetException(new IOException($"the journal could not delete the events of {persistenceId}"));
            base.PostStop();
        }
    }
}
