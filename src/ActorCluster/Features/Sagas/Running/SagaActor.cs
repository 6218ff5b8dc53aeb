using ActorCluster.Breakers;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Children;
using ActorCluster.Sagas.Definitions;
using Akka.Actor;
using Akka.Event;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Sagas.Running;

/// <summary>
/// One saga that has work to do, on the leader: does the tasks of a <see cref="SagaRun"/>. It stops when the saga ends or has long to wait.
/// Another one can take over at any moment, and repeats at most the calls that were under way, with the same idempotency keys.
/// <code>
/// Working  ── begins a commit, a read or a search ─▶  Awaiting  ── has its response ─▶  Working
/// either   ── the saga ends, or has long to wait ──▶  AtRest, until the parent stops it
/// </code>
/// Calls of steps run in both of the first two states, and their results are noted in both.
/// </summary>
internal sealed class SagaActor(
    IReplica replica, SagaLeader leader, SagaQueryResult first, IReadOnlyList<OpenStep> doubts, ILoggingAdapter log)
    : UntypedActor, IWithTimers
{
    /// <summary>A saga that waits for longer has no actor meanwhile.</summary>
    public const long RestAfterMs = 1000;

    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly CancellationTokenSource _stopping = new();
    private SagaRun _run = null!;
    private CallRoom _room = null!;

    /// <summary><see cref="Hint.Moved"/> or <see cref="Hint.Over"/>, if one has come since the last read began.</summary>
    private Hint? _unread;
    private int _breakerClosings;
    private int? _refusedAt;
    private long _dueUnixMs;

    /// <summary>When the read under way began, if it is linearizable; otherwise 0.</summary>
    private long _confirmsUnixMs;

    internal enum Hint
    {
        /// <summary>The saga or a child has moved; perhaps by this actor.</summary>
        Moved,

        /// <summary>The saga has ended or is deleted, so its ID may soon name another one.</summary>
        Over,
        Due,
        ReadAgain,
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The time until a deadline, but a minute at most: the wall clock may be set meanwhile.</summary>
    public static TimeSpan TimeUntil(long unixMs, SagaLeader leader) =>
        TimeSpan.FromMilliseconds(Math.Clamp(unixMs - leader.NowUnixMs, 1, 60_000));

    protected override void PreStart()
    {
        _room = new CallRoom(leader, Self, _stopping.Token);
        _run = new SagaRun(leader, doubts) { TryReserve = _room.TryReserve };
        Take(first);
    }

    protected override void PostStop()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    protected override void OnReceive(object message) => Working(message);

    /// <summary>Does the saga's next tasks after each message.</summary>
    private void Working(object message)
    {
        if (message is SagaProbe)
        {
            var isBusy = Work();
            Sender.Tell(Probe(isBusy));
        }
        else if (TryNote(message))
        {
            Work();
        }
    }

    /// <summary>A commit, a read or a search is in flight, or the pause before a read. No task begins until it ends.</summary>
    private void Awaiting(object message)
    {
        switch (message)
        {
            case Committed committed:
                Answered(committed);
                break;
            case ReadAnswer answer:
                _run.LedAt(_confirmsUnixMs);
                Take(answer.Term.Value > leader.Term ? null : answer.Result as SagaQueryResult);
                break;
            case EarlyEvent early:
                // A search can take long, and no call may begin on what was known before it.
                _run.Found(early);
                Read(Consistency.Linearizable);
                break;
            case Status.Failure failure:
                ReadLater(failure.Cause.Message);
                break;
            case Hint.ReadAgain:
                Read(Consistency.Linearizable);
                break;
            case SagaProbe:
                Sender.Tell(Probe(isBusy: true));
                break;
            default:
                TryNote(message);
                break;
        }
    }

    /// <summary>The parent stops the actor, so hints on their way are no dead letters. It looks at the saga again for them.</summary>
    private static void AtRest(object message)
    {
    }

    private SagaProbe.One Probe(bool isBusy) => new(isBusy, _dueUnixMs, _run.CallsInFlight, _run.Saga.History.Count);

    /// <summary>Takes the news that can come in any state.</summary>
    private bool TryNote(object message)
    {
        switch (message)
        {
            case Hint.Moved:
                _unread ??= Hint.Moved;
                return true;
            case Hint.Over:
                _unread = Hint.Over;
                return true;
            case Hint.Due:
                return true;
            case CallSucceeded ended:
                ended.Room?.Dispose();
                _run.Succeeded(ended.Call, ended.Outcome);
                return true;
            case CallFailed ended:
                ended.Room?.Dispose();
                _run.Failed(ended.Call, ended.Cause);
                if (ended.Cause is BreakerOpenException refusal)
                {
                    leader.Registry.Failing.NoteRefusal(first.Saga, ended.Call.Step, refusal.Dependency);
                }

                // The news that the breaker is closed may have overtaken its refusal.
                if (ended.Cause is BreakerOpenException open && ended.BreakerClosings != _breakerClosings)
                {
                    _run.BreakerClosed(open.Dependency);
                }

                return true;
            case CallRoom.Granted granted:
                _room.Take(granted);
                return true;
            case BreakerStateChanged closed:
                _breakerClosings++;
                _run.BreakerClosed(closed.Dependency);
                return true;
            default:
                Unhandled(message);
                return false;
        }
    }

    private void Take(SagaQueryResult? found)
    {
        try
        {
            using var mark = found?.Saga is { DefinitionJson.IsEmpty: true } saga && saga.ChangedUnixMs < leader.SinceUnixMs
                ? leader.Service.Calls.Fatal?.BeginDecision(saga, _stopping.Token)
                : null;
            Decide(found);
        }
        catch (BreakerOpenException heldBack)
        {
            Rest(heldBack.RetryAt.ToUnixTimeMilliseconds());
        }
    }

    private void Decide(SagaQueryResult? found)
    {
        if (found is null || found.Saga.StartedUnixMs != first.Saga.StartedUnixMs)
        {
            Rest(null);
        }
        else if (_run.Take(found) is { } problem)
        {
            log.Error("Saga {0} cannot go on at this node: {1}", found.Saga.Id, problem);
            Rest(null);
        }
        else
        {
            Become(Working);
            Work();
        }
    }

    /// <returns>Whether the actor awaits a response now.</returns>
    private bool Work()
    {
        if (_unread == Hint.Over && !_run.Saga.IsEnded)
        {
            Read(Consistency.Local);
            return true;
        }

        while (true)
        {
            switch (_run.Next())
            {
                case SagaTask.Call call:
                    var (closings, room) = (_breakerClosings, _room.Use());
                    call.Attempt.RunAsync(_stopping.Token).PipeTo(
                        Self,
                        useConfigureAwait: true,
                        success: outcome => new CallSucceeded(call, outcome, room),
                        failure: cause => new CallFailed(call, cause, closings, room));
                    break;
                case SagaTask.Commit commit:
                    Become(Awaiting);
                    replica.ContinueAsync(_run.Prepare(commit), obeysKeyQuota: true, _stopping.Token)
                        .PipeTo(Self, useConfigureAwait: true, success: answer => new Committed(commit, answer));
                    return true;
                case SagaTask.LookBack look:
                    Become(Awaiting);
                    leader.Early!.FindAsync(_run.Saga, look.Step, _stopping.Token).PipeTo(Self, useConfigureAwait: true);
                    return true;
                case SagaTask.Confirm:
                    Read(Consistency.Linearizable);
                    return true;
                case SagaTask.Wait wait:
                    _dueUnixMs = wait.UntilUnixMs;
                    return Wait(wait.UntilUnixMs);
            }
        }
    }

    /// <inheritdoc cref="Work"/>
    private bool Wait(long untilUnixMs)
    {
        _room.Use()?.Dispose();
        if (_run.CanRest && _run.Saga.IsEnded)
        {
            Rest(null);
        }
        else if (_unread is not null && !_run.IsInOnlyCall)
        {
            Read(Consistency.Local);
            return true;
        }
        else if (_run.CanRest && !_room.IsAwaited && untilUnixMs - leader.NowUnixMs > RestAfterMs)
        {
            Rest(untilUnixMs);
        }
        else if (untilUnixMs < long.MaxValue)
        {
            Timers.StartSingleTimer(Hint.Due, Hint.Due, TimeUntil(untilUnixMs, leader));
        }

        return false;
    }

    private void Answered(Committed committed)
    {
        var (commit, failure) = (committed.Commit, committed.Answer.Failure);
        var after = failure is null ? committed.Answer.Results[0].SagaAdvanced.Saga : null;
        if (after is not null)
        {
            SagaLog.Write(log, after, commit.Move);
            leader.Registry.Failing.Record(after, commit.Move, leader.NowUnixMs);
        }

        if (_run.Answered(commit, after, failure))
        {
            Become(Working);
            Work();
        }
        else if (failure is null)
        {
            Read(Consistency.Local);
        }
        else if (failure.Code == Failure.Types.Code.Conflict && _refusedAt != commit.Saga.History.Count)
        {
            // A signal or a person was faster. Only a second refusal at the same place needs a pause.
            _refusedAt = commit.Saga.History.Count;
            Read(Consistency.Local);
        }
        else
        {
            ReadLater(failure.Message);
        }
    }

    private void Read(Consistency level)
    {
        Become(Awaiting);
        _unread = null;
        _confirmsUnixMs = level == Consistency.Linearizable ? leader.NowUnixMs : 0;
        replica.ReadAsync(new SagaQuery(first.Saga.Id) { WithChildren = true }, level, _stopping.Token)
            .PipeTo(Self, useConfigureAwait: true);
    }

    private void ReadLater(string why)
    {
        log.Info("Saga {0} waits {1} ms: {2}", first.Saga.Id, Pause.TotalMilliseconds, why);
        Timers.StartSingleTimer(Hint.ReadAgain, Hint.ReadAgain, Pause);
    }

    private void Rest(long? untilUnixMs)
    {
        Context.Parent.Tell(new Resting(_run.Saga, untilUnixMs, [.. _run.Doubts]));
        Become(AtRest);
    }

    /// <summary>To the parent: there is nothing to do before this time. Without a time: this run is over.</summary>
    internal sealed record Resting(SagaState Saga, long? UntilUnixMs, OpenStep[] Doubts);

    private sealed record CallSucceeded(SagaTask.Call Call, StepOutcome Outcome, IDisposable? Room);

    private sealed record CallFailed(SagaTask.Call Call, Exception Cause, int BreakerClosings, IDisposable? Room);

    private sealed record Committed(SagaTask.Commit Commit, Answer Answer);
}
