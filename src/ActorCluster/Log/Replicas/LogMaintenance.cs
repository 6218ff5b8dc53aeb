using ActorCluster.Background;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>Requests snapshots, pauses the state machine and purges the journal, for the upkeep of files. Thread-safe.</summary>
internal sealed class LogMaintenance(
    LogActors actors, NodeView view, InFlightRequests requests, LogScope scope, TimeProvider time, TimeSpan replyTimeout)
{
    private static readonly TimeSpan SnapshotPoll = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="StateControl.Pause"/>
    public async Task<LogIndex> PauseAsync(CancellationToken cancellationToken)
    {
        var pause = new StateControl.Pause();
        actors.StateMachine.Tell(pause);

        // WaitAsync would pass through the thread pool, which seeded runs cannot order.
        using var cancelled = cancellationToken.Register(() => pause.Taken.TrySetCanceled(cancellationToken));
        return await pause.Taken.Task;
    }

    /// <inheritdoc cref="StateControl.Snapshot"/>
    public void RequestSnapshot(LogIndex through, long? rewriteBytes = null) =>
        actors.StateMachine.Tell(new StateControl.Snapshot(through, rewriteBytes));

    /// <summary>Writes a snapshot now, after an entry that changes nothing. Concurrent requests add up.</summary>
    /// <param name="rewriteBytes">If set, up to this many bytes of events move out of files that have any sizeable unused part.</param>
    /// <param name="dropsTail">Whether the log also drops the tail that it keeps in memory for lagging members.</param>
    /// <param name="dropsThrough">The tail keeps no entry up to this one.</param>
    /// <returns>False without a majority, or if the disk fails.</returns>
    public async Task<bool> SnapshotAsync(long? rewriteBytes = null, bool dropsTail = false, LogIndex dropsThrough = default)
    {
        // The role must know before the entry is applied, because any snapshot that includes the entry ends this request.
        actors.Role.Tell(new RoleMessage.ShortenTail(dropsTail ? view.Member.Last : null, dropsThrough), ActorRefs.NoSender);
        var nothing = CommandBytes.Of(scope.System.Scheduler.Now, new Machine.Wire.Operation { Txn = new() });
        if (await requests.ExecuteAsync(nothing, CancellationToken.None, isStrict: true) is not { Failure: null, Index: var index })
        {
            return false;
        }

        var earlierFailures = view.SnapshotFailures;
        while (view.Member.Snapshot.Value < index && view.SnapshotFailures == earlierFailures && view.Damage.Fatal is null
            && !scope.WhenStopped.IsCompleted)
        {
            RequestSnapshot(new(index), rewriteBytes);
            await Task.Delay(SnapshotPoll, time);
        }

        // The snapshot actor deletes the replaced files before it replies.
        var hasPruned = !scope.WhenStopped.IsCompleted
            && await ScheduledAsk.SendAsync(scope.System, actors.Snapshots, new Identify(index), replyTimeout) is ActorIdentity;
        return hasPruned && view.Member.Snapshot.Value >= index;
    }

    /// <summary>Frees the caches and the log's tail, if other replicas need the memory.</summary>
    public async Task<NextRun> ReleaseBuffersAsync(CancellationToken cancellation)
    {
        if (view.Buffers.IsLarge)
        {
            actors.StateMachine.Tell(new StateControl.DropCaches());
            if (BufferBudget.IsWorthSnapshot(view.Member.LogBytes) && !await SnapshotAsync(dropsTail: true))
            {
                throw new ReadUnavailableException("no snapshot can be written now");
            }

            view.Buffers.Report(view.Member.LogBytes);
        }

        return NextRun.WhenWoken;
    }

    /// <inheritdoc cref="PurgeJournal"/>
    public Task<bool> PurgeJournalAsync(LogIndex through, TimeSpan timeout, bool sparesHold = false) =>
        actors.Journal.Ask<bool>(new PurgeJournal(through, sparesHold), timeout);
}
