using System.Runtime.CompilerServices;
using ActorCluster.Core;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Repair;
using ActorCluster.Core.Storage;
using ActorCluster.Replication;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;

namespace ActorCluster.StateMachine;

/// <summary>
/// Holds reads until their index or revision is applied, and answers them. Each answer reports its consistency, term and age.
/// </summary>
/// <param name="view">Provides the member's status and its staleness tracker.</param>
/// <param name="maxAnswerBytes">The memory that the answer to a transaction may take.</param>
/// <param name="threads">Runs the reads that need the disk; if null, they run at once.</param>
internal sealed class WaitingReads(NodeView view, long maxAnswerBytes = long.MaxValue, ReaderThreads? threads = null)
{
    private const int CleanAtLeast = 256;

    private readonly List<(ReadRequest Read, MachineMessage.AnswerReads Why)> _waiting = [];

    /// <summary>The copies that may hold files. The garbage collector still releases one that its caller has dropped.</summary>
    private readonly ConditionalWeakTable<StateCopy, object?> _copies = [];

    /// <summary>For other results. Earlier releases returned any range, of keys that took up to 40 % of the heap.</summary>
    private readonly long _maxRangeBytes = Math.Max(maxAnswerBytes, HeapLimit.Bytes / 2);
    private int _cleanAt = CleanAtLeast;

    /// <summary>Answers the reads that are due, and keeps the others.</summary>
    public void Add(MachineMessage.AnswerReads reads, ReplicatedState state)
    {
        foreach (var read in reads.Reads)
        {
            if (IsDue(read, reads, state))
            {
                Answer(read, reads, state);
            }
            else
            {
                read.WaitsForState = true;
                _waiting.Add((read, reads));
            }
        }

        // A read that waits for a revision that never comes ends by its timeout, and must not stay in this list.
        if (_waiting.Count >= _cleanAt)
        {
            _waiting.RemoveAll(one => one.Read.IsCompleted);
            _cleanAt = Math.Max(CleanAtLeast, 2 * _waiting.Count);
        }
    }

    /// <summary>Answers the reads that are due now that more entries are applied.</summary>
    public void Applied(ReplicatedState state)
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        foreach (var (read, why) in _waiting)
        {
            if (IsDue(read, why, state))
            {
                Answer(read, why, state);
            }
        }

        _waiting.RemoveAll(one => IsDue(one.Read, one.Why, state));
    }

    /// <summary>Releases the files of unfinished backups, which cannot do that once the state machine has stopped.</summary>
    public void AbortCopies()
    {
        foreach (var (copy, _) in _copies)
        {
            copy.Abort();
        }
    }

    /// <summary>
    /// The age of the answer. A leader's confirmation covers the writes before the read arrived; the node cannot know of later ones.
    /// </summary>
    private TimeSpan? AgeOf(ReadRequest read, MachineMessage.AnswerReads why, ReplicatedState state) =>
        (why.Proof, read.Level.Consistency) switch
        {
            (null, _) => view.Staleness?.AgeOf(state.Applied.Index, why.Known),
            (_, Consistency.Bounded) => view.Staleness?.Since(read.EnqueuedAt),
            _ => TimeSpan.Zero,
        };

    /// <summary>
    /// Whether the read can be answered. A leader names an index of its own term, so an applied entry of an earlier term at that index is a
    /// replayed one that the majority has lost.
    /// </summary>
    private static bool IsDue(ReadRequest read, MachineMessage.AnswerReads why, ReplicatedState state) =>
        why.Index <= state.Applied.Index && read.Level.MinRevision <= state.Revision.Value
        && (why.Proof is not { } proof || proof.Term <= state.Applied.Term);

    private void Answer(ReadRequest read, MachineMessage.AnswerReads why, ReplicatedState state)
    {
        var (level, member) = (read.Level, view.Member);
        var age = AgeOf(read, why, state);
        if (level.Consistency == Consistency.Bounded && !(age <= level.MaxAge))
        {
            read.FailTooOld(age);
            return;
        }

        var got = why.Proof is { } proof && level.Consistency != Consistency.Bounded
            ? proof.FromLease ? Consistency.Lease : Consistency.Linearizable
            : level.Consistency;
        if (Ask(read, state) is not var (result, rejection))
        {
            return;
        }

        var answer = new ReadAnswer(
            result,
            rejection,
            got,
            why.Proof?.Term ?? member.Term,
            state.Applied.Index,
            state.Revision.Value,
            why.Proof?.Leader ?? member.Leader,
            age);
        if (result is DeferredResult deferred)
        {
            Defer(read, why, answer with { Result = null }, deferred);
        }
        else
        {
            read.Complete(answer);
        }
    }

    private void Defer(ReadRequest read, MachineMessage.AnswerReads why, ReadAnswer answer, DeferredResult deferred)
    {
        read.WaitsForState = true;
        read.Stage = ReadStage.Queued;
        var queued = new StrongBox<DeferredResult?>(deferred);
        var again = why with { Reads = [read] };
        if (threads is null)
        {
            Finish(read, again, answer, queued);
            return;
        }

        // Behind a disk that hangs, the reads that have timed out must not pile up their views.
        read.Task.ContinueWith(
            _ => Interlocked.Exchange(ref queued.Value, null)?.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.NotOnRanToCompletion,
            TaskScheduler.Default).Observe("the release of a read's view");
        threads.Run(() => Finish(read, again, answer, queued), deferred.IsBrief);
    }

    /// <summary>Runs on a reader's thread, so every failure goes to the caller of the read.</summary>
    private void Finish(ReadRequest read, MachineMessage.AnswerReads again, ReadAnswer answer, StrongBox<DeferredResult?> queued)
    {
        var deferred = Interlocked.Exchange(ref queued.Value, null);
        if (deferred is null || read.IsCompleted)
        {
            deferred?.Dispose();
            return;
        }

        try
        {
            read.Stage = deferred.IsBrief ? ReadStage.Queued : ReadStage.Running;
            var (result, rejection) = deferred.Run();
            read.Complete(answer with { Result = result, Rejection = rejection });
        }
        catch (DamagedFileException damage) when (threads is not null && MayBeOutdated(read, damage))
        {
            read.LastDamage = damage.Problem;
            threads.Repeat(again);
        }
        catch (Exception cause)
        {
            Fail(read, cause);
        }
    }

    /// <summary>
    /// Retention, an erasure or the leader's snapshot may have deleted an event file since the view was frozen. So damage counts only if a
    /// fresh view meets it too. A copy of the state holds its files, and cannot repeat a piece.
    /// </summary>
    private static bool MayBeOutdated(ReadRequest read, DamagedFileException damage) =>
        !damage.IsOfStore && damage.Problem != read.LastDamage && read.Query is not StateCopy;

    /// <summary>Null if the read has failed. A query changes no state, so the node can go on.</summary>
    private (QueryResult? Result, Rejection? Rejection)? Ask(ReadRequest read, ReplicatedState state)
    {
        if (read.Query is StateCopy copy)
        {
            _copies.TryAdd(copy, null);
        }

        try
        {
            var maxKeyBytes = read.Query is Core.Kv.TxnQuery ? maxAnswerBytes : _maxRangeBytes;
            return read.Query is { } query ? state.BeginQuery(query, maxKeyBytes) : (null, null);
        }
        catch (Exception cause) when (cause
            is IOException or UnauthorizedAccessException or ArgumentException or NullReferenceException or InvalidOperationException)
        {
            Fail(read, cause);
            return null;
        }
    }

    private void Fail(ReadRequest read, Exception cause)
    {
        switch (cause)
        {
            case LostEventsException:
                read.Fail(cause.Message, isOfDisk: true);
                break;
            case IOException or UnauthorizedAccessException:
                var problem = view.IsAlone
                    ? $"this node cannot read a file of its state: {(cause as DamagedFileException)?.Problem ?? cause.Message}"
                    : $"this node cannot read a file of its state, ask another node: {cause.Message}";
                view.Warn(problem, read.EnqueuedAt);
                view.Damage.Report(cause is DamagedFileException { IsOfStore: true } damage
                    ? new DamageReport.StoreDamaged(damage.Problem)
                    : new DamageReport.Suspected());
                read.Fail(problem, isOfDisk: true);
                break;
            case ObjectDisposedException:
                read.Fail("this node has closed or replaced its state during the read; repeat the read");
                break;
            case ArgumentException or NullReferenceException:
                // An application in this process can pass an invalid query.
                var name = read.Query!.GetType().Name;
                read.Fail(new ArgumentException($"The {name} cannot be answered. Is a name or an ID in it null?", cause));
                break;
            default:
                read.Fail(cause);
                break;
        }
    }
}
