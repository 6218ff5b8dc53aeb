using System.Collections.Immutable;
using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.Journal;

/// <summary>
/// An Akka.Persistence journal in a SQLite file, with the tables of Akka.Persistence.Sql: either plugin reads what the other has written.
/// Its section of the configuration has <c>connection-string</c>, as Microsoft.Data.Sqlite reads it, and what every journal has.
/// </summary>
/// <remarks>
/// This actor alone uses the file, over one connection. All that it is asked for becomes a message to itself: writes that arrive during a
/// commit go into the next one together, and a read sees every write that was asked for before it.
/// </remarks>
public sealed class SqliteJournal : AsyncWriteJournal
{
    private const int MaxRowsAtOnce = 1000;

    private readonly IActorRef _self = Context.Self;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SqliteJournalFile _file;
    private readonly EventSerializer _serializer;
    private readonly FileWork _commit;
    private readonly List<PendingWrite> _waiting = [];

    /// <summary>Made by Akka.Persistence.</summary>
    /// <param name="config">The plugin's section.</param>
    public SqliteJournal(Config config)
    {
        var flushesData = OperatingSystem.IsLinux() && config.GetBoolean("flush-data-only", false);
        _file = new SqliteJournalFile(config.GetString("connection-string", string.Empty), flushesData ? DiskFlush.FlushJournal : null)
        {
            PrivateFile = SegmentLogs.Of(Context.System)?.ApplicationFile,
        };
        _serializer = new EventSerializer((ExtendedActorSystem)Context.System, config.GetString("serializer", null));
        _commit = new FileWork(CommitWaiting);
    }

    /// <inheritdoc />
    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        WithFileAsync(() => _file.HighestSequenceNr(persistenceId), cancellationToken);

    /// <summary>Reads some events at a time, so that writes need not wait for all of them.</summary>
    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        for (var (from, left) = (fromSequenceNr, max); left > 0;)
        {
            var most = Math.Min(left, MaxRowsAtOnce);
            var (count, last) = await WithFileAsync(() => _file.Read(persistenceId, from, toSequenceNr, most, Replay));
            if (count == 0)
            {
                return;
            }

            (from, left) = (last + 1, left - count);
        }

        void Replay(EventRow row) => recoveryCallback(_serializer.Deserialize(persistenceId, row));
    }

    /// <inheritdoc />
    protected override Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var (rows, rejections) = _serializer.Serialize(messages);
        if (_waiting.Count == 0)
        {
            _self.Tell(_commit);
        }

        var write = new PendingWrite(rows, rejections, cancellationToken);
        _waiting.Add(write);
        return write.Done.Task;
    }

    /// <summary>Deletes the lowest first, some at a time, so that writes need not wait for all of them.</summary>
    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        while (await WithFileAsync(() => _file.Delete(persistenceId, toSequenceNr, MaxRowsAtOnce), cancellationToken) == MaxRowsAtOnce)
        {
        }
    }

    /// <inheritdoc />
    protected override bool ReceivePluginInternal(object message)
    {
        if (message is Purge)
        {
            WithFileAsync(_file.Purge).PipeTo(Sender, useConfigureAwait: true);
        }

        (message as FileWork)?.Do();
        return message is FileWork or Purge;
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        CommitWaiting();
        _file.Dispose();
        base.PostStop();
    }

    private Task<T> WithFileAsync<T>(Func<T> use, CancellationToken cancellationToken = default)
    {
        var task = new Task<T>(() =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return use();
        });
        _self.Tell(new FileWork(() => task.RunSynchronously(TaskScheduler.Default)));
        return task;
    }

    /// <summary>
    /// One transaction for all that waits. Where a row cannot be stored each write has a transaction of its own, so that only the one with
    /// that row fails.
    /// </summary>
    private void CommitWaiting()
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        PendingWrite[] writes = [.. _waiting];
        _waiting.Clear();
        var failure = Store(writes);
        var isOfOne = writes.Length > 1 && failure is SqliteException { SqliteErrorCode: raw.SQLITE_CONSTRAINT or raw.SQLITE_TOOBIG };
        foreach (var write in writes)
        {
            write.Answer(isOfOne ? Store(write) : failure);
        }

        var known = _file.CheckpointProblem;
        _file.CheckpointWhenDue();
        if (_file.CheckpointProblem is { } problem && problem != known)
        {
            _log.Warning("The journal's write-ahead log grows, because it cannot be moved into the database: {0}", problem);
        }
    }

    /// <returns>Why nothing was stored; null where all was.</returns>
    private Exception? Store(params PendingWrite[] writes)
    {
        try
        {
            _file.Write(writes.Where(write => !write.Cancellation.IsCancellationRequested).SelectMany(write => write.Rows));
            return null;
        }
        catch (Exception cause)
        {
            // Whatever it is, it is the answer to these writes.
            return cause;
        }
    }

    /// <summary>Asks for <see cref="SqliteJournalFile.Purge"/>, whose result is the reply.</summary>
    internal sealed record Purge : INoSerializationVerificationNeeded;

    /// <summary>What this actor does with the file next.</summary>
    private sealed record FileWork(Action Do) : INoSerializationVerificationNeeded;

    /// <summary>What one persistent actor has handed over at once.</summary>
    private sealed record PendingWrite(List<EventRow> Rows, IImmutableList<Exception?>? Rejections, CancellationToken Cancellation)
    {
        public TaskCompletionSource<IImmutableList<Exception?>?> Done { get; } = new();

        public void Answer(Exception? failure)
        {
            if (failure is null)
            {
                Done.SetResult(Rejections);
            }
            else
            {
                Done.SetException(failure);
            }
        }
    }
}
