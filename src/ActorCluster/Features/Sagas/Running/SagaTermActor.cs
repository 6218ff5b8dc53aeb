using ActorCluster.Breakers;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Sagas.Rows;
using ActorCluster.Machine;
using ActorCluster.Sagas.Calls;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Sagas.Running;

/// <summary>
/// Runs all sagas for one term of leadership: a <see cref="SagaActor"/> for each one that has work to do, and one timer for all that wait.
/// It finds them by a linearizable read, which is answered only after an entry of its own term is applied, and hears of later ones.
/// It forgets a saga that only waits, until a transition or the store's timers bring it back.
/// </summary>
internal sealed class SagaTermActor : ReceiveActor, IWithTimers
{
    /// <summary>
    /// How many inherited sagas are read and started at a time. The first calls are then answered while later sagas start, and these reuse
    /// the connections instead of opening thousands.
    /// </summary>
    private const int TakenOverAtOnce = 32;

    /// <summary>A timer or an event can wake all sagas together.</summary>
    private const int ReadAtOnce = 1024;

    private const int WarnEveryMs = 60_000;
    private const int TimersPauseMs = 50;

    private readonly Queue<TrackedSaga> _inherited = [];
    private readonly Queue<(TrackedSaga Saga, Consistency Level)> _unread = [];
    private readonly ActorPlaces<TrackedSaga> _places;
    private readonly IReplica _replica;
    private readonly SagaLeader _leader;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private readonly Dictionary<string, TrackedSaga> _sagas = [];
    private readonly SortedSet<TrackedSaga> _alarms = new(Comparer<TrackedSaga>.Create((one, other) =>
        one.AlarmUnixMs.CompareTo(other.AlarmUnixMs) is not 0 and var order ? order : string.CompareOrdinal(one.Id, other.Id)));

    /// <summary>The moves heard of before the first read was answered; null after it.</summary>
    private Dictionary<string, SagaTouched>? _early = [];

    /// <summary>The earliest timer in the store that may belong to a forgotten saga.</summary>
    private SagaTimer _nextTimer = SagaTimer.None;
    private long _timersPausedUntilUnixMs;
    private bool _isReadingTimers;
    private int _reads;
    private int _stopping;
    private long _warnAtUnixMs;

    public SagaTermActor(IReplica replica, SagaLeader leader)
    {
        (_replica, _leader, _places) = (replica, leader, new(leader.Settings.MaxActive));
        Receive<SagaTouched>(Touch);
        Receive<Looked>(looked =>
        {
            EndRead();
            Take(looked.Saga, looked.Answer);
        });
        Receive<NotLooked>(not =>
        {
            EndRead();
            LookLater(not.Saga, not.Cause.Message);
        });
        Receive<SagaActor.Resting>(Retire);
        Receive<Terminated>(terminated => Stopped(_sagas[terminated.ActorRef.Path.Name]));
        Receive<DueSagas>(TakeTimers);
        Receive<Alarm>(_ => Wake());
        Receive<SagaProbe>(_ => Sender.Tell(Probe()));
        Receive<Find>(_ => Search());
        Receive<ReadAnswer>(TakeOver);
        Receive<Status.Failure>(failure =>
        {
            _log.Debug("The running sagas are not known yet: {0}", failure.Cause.Message);
            Timers.StartSingleTimer(nameof(Find), new Find(), SagaActor.Pause);
        });
        Receive<BreakerStateChanged>(closed =>
        {
            foreach (var saga in _sagas.Values)
            {
                saga.Actor?.Tell(closed);
            }
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long TimersDueUnixMs => _isReadingTimers ? long.MaxValue : Math.Max(_nextTimer.DueUnixMs, _timersPausedUntilUnixMs);

    private long NextAlarmUnixMs => Math.Min(TimersDueUnixMs, _alarms.Min?.AlarmUnixMs ?? long.MaxValue);

    protected override void PreStart() => Search();

    // A failed actor's knowledge of its calls is lost: its saga is taken over as another leader's would be.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    // The answer goes by way of the parent, so that it comes after the news of the moves that it shows.
    private void Search()
    {
        var query = new DueSagasQuery(new(SagaTimer.AtOnce), SagaTimer.AtOnce, int.MaxValue);
        _replica.ReadAsync(query, Consistency.Linearizable, default).PipeTo(Context.Parent, useConfigureAwait: true, sender: Self);
    }

    private void TakeOver(ReadAnswer answer)
    {
        var ((found, next), early) = ((DueSagas)answer.Result!, _early!);
        if (answer.Term.Value > _leader.Term)
        {
            return;
        }

        if (found.Count > 0)
        {
            _log.Info("This node leads in term {0} and goes on with {1} sagas", _leader.Term, found.Count);
        }

        (_early, _nextTimer) = (null, next);
        foreach (var id in found.Where(id => !early.ContainsKey(id)))
        {
            _inherited.Enqueue(_sagas[id] = new TrackedSaga(id) { IsBusy = true });
        }

        foreach (var touched in early.Values.Where(touched => !touched.IsOver))
        {
            Look(_sagas[touched.Id] = new TrackedSaga(touched.Id) { IsOfThisTerm = touched.Term.Value == _leader.Term });
        }

        SetAlarm();
        for (var i = 0; i < TakenOverAtOnce; i++)
        {
            LookAtInherited();
        }
    }

    private void LookAtInherited()
    {
        if (_inherited.TryDequeue(out var saga))
        {
            saga.IsBeingInherited = true;
            Look(saga);
        }
    }

    private void FinishInheriting(TrackedSaga saga)
    {
        if (saga.IsBeingInherited)
        {
            saga.IsBeingInherited = false;
            LookAtInherited();
        }
    }

    private void Touch(SagaTouched touched)
    {
        if (_early is not null)
        {
            _early[touched.Id] = touched;
        }
        else if (!_sagas.TryGetValue(touched.Id, out var saga))
        {
            if (!touched.IsOver)
            {
                Look(_sagas[touched.Id] = new TrackedSaga(touched.Id) { HadNoCall = touched.Term.Value == _leader.Term });
            }
        }
        else if (_places.StopWaiting(saga))
        {
            // It may have been canceled, and belong to another line now.
            saga.Line = null;
            Look(saga, Consistency.Linearizable);
        }
        else if (saga.IsBusy)
        {
            (saga.IsTouched, saga.IsOver) = (true, touched.IsOver);
            saga.Actor?.Tell(touched.IsOver ? SagaActor.Hint.Over : SagaActor.Hint.Moved);
        }
        else
        {
            Look(saga);
        }
    }

    private void Look(TrackedSaga saga, Consistency level = Consistency.Local)
    {
        _alarms.Remove(saga);
        (saga.IsBusy, saga.IsTouched) = (true, false);
        if (_reads == ReadAtOnce)
        {
            _unread.Enqueue((saga, level));
            return;
        }

        _reads++;
        _replica.ReadAsync(new SagaQuery(saga.Id) { WithChildren = true }, level, default)
            .PipeTo(
                Self, useConfigureAwait: true, success: answer => new Looked(saga, answer), failure: cause => new NotLooked(saga, cause));
    }

    private void EndRead()
    {
        _reads--;
        if (_unread.TryDequeue(out var next))
        {
            Look(next.Saga, next.Level);
        }
    }

    private void Take(TrackedSaga saga, ReadAnswer answer)
    {
        FinishInheriting(saga);
        if (saga.IsTouched)
        {
            Look(saga);
        }
        else if (answer.Result is SagaQueryResult { Saga.IsEnded: false } found && answer.Term.Value <= _leader.Term)
        {
            Run(saga, found);
        }
        else
        {
            LeavePlace(saga);
            _sagas.Remove(saga.Id);
        }
    }

    private void Run(TrackedSaga saga, SagaQueryResult found)
    {
        var isNew = saga.IsOfThisTerm && found.Saga.History.All(entry => entry.Outcome == "admitted");
        var isWoken = saga.HadNoCall && found.Saga.History is not [.., { Outcome: "resumed" }];
        var doubts = saga.Doubts ??= isNew || isWoken ? [] : EarlierCalls.DoubtsOf(found.Saga, _leader.NowUnixMs);
        if (FlowRules.IdleUntil(found.Saga) is var until && until - _leader.NowUnixMs > SagaActor.RestAfterMs)
        {
            Park(saga, until, CanForget(found.Saga, until));
            return;
        }

        saga.IsBusy = true;
        if (saga.Line is null && !TryTakePlace(saga, new(found.Saga.Definition, found.Saga.Status == SagaStatus.Compensating)))
        {
            return;
        }

        (saga.IsOfThisTerm, saga.HadNoCall, saga.Doubts) = (false, false, null);
        var props = ActorProps.Of(() => new SagaActor(_replica, _leader, found, doubts, _log));
        saga.Actor = Context.Watch(Context.ActorOf(props, saga.Id));
    }

    private bool TryTakePlace(TrackedSaga saga, SagaLine line)
    {
        saga.Line = line;
        var hasPlace = _places.TryTake(line, saga);
        if (!hasPlace && _leader.NowUnixMs >= _warnAtUnixMs)
        {
            _warnAtUnixMs = _leader.NowUnixMs + WarnEveryMs;
            _log.Warning("Sagas of {0} wait their turn: actorcluster.sagas.max-active is {1}", line.Definition, _leader.Settings.MaxActive);
        }

        return hasPlace;
    }

    private void LeavePlace(TrackedSaga saga)
    {
        if (saga.Line is { } line && _places.Leave(line) is { } next)
        {
            // Another leader may have undone the saga meanwhile, and does not expect a call that begins so late.
            Look(next, Consistency.Linearizable);
        }

        saga.Line = null;
    }

    private void Retire(SagaActor.Resting resting)
    {
        var saga = _sagas[resting.Saga.Id];
        saga.Actor.Tell(PoisonPill.Instance);
        _stopping++;

        // A saga that cannot run here stays known, so that its calls stay in doubt.
        (saga.Actor, saga.AlarmUnixMs) = (null, resting.UntilUnixMs ?? (resting.Saga.IsEnded ? 0 : long.MaxValue));
        saga.CanForget = CanForget(resting.Saga, saga.AlarmUnixMs);
        saga.Doubts = resting.UntilUnixMs is null ? null : resting.Doubts;
    }

    private void Stopped(TrackedSaga saga)
    {
        _stopping -= saga.Actor is null ? 1 : 0;
        LeavePlace(saga);
        if (saga.Actor is not null)
        {
            saga.Actor = null;
            LookLater(saga, "its actor has failed");
        }
        else if (saga.IsTouched && !saga.IsOver)
        {
            Look(saga);
        }
        else if (!saga.IsTouched && saga.AlarmUnixMs > 0)
        {
            Park(saga, saga.AlarmUnixMs, saga.CanForget);
        }
        else
        {
            _sagas.Remove(saga.Id);
        }
    }

    private void LookLater(TrackedSaga saga, string why)
    {
        FinishInheriting(saga);
        _log.Info("Saga {0} waits {1} ms: {2}", saga.Id, SagaActor.Pause.TotalMilliseconds, why);
        Park(saga, _leader.NowUnixMs + (long)SagaActor.Pause.TotalMilliseconds);
    }

    private static bool CanForget(SagaState saga, long untilUnixMs) =>
        SagaTimer.OnlyWaits(saga) && (untilUnixMs == long.MaxValue || untilUnixMs == SagaTimer.DueOf(saga));

    private void Park(TrackedSaga saga, long untilUnixMs, bool canForget = false)
    {
        LeavePlace(saga);
        (saga.IsBusy, saga.AlarmUnixMs) = (false, untilUnixMs);
        if (canForget)
        {
            _sagas.Remove(saga.Id);
            if (_nextTimer.OrEarlier(new(untilUnixMs)) is var earliest && earliest != _nextTimer)
            {
                _nextTimer = earliest;
                SetAlarm();
            }
        }
        else if (untilUnixMs < long.MaxValue && _alarms.Add(saga) && _alarms.Min == saga)
        {
            SetAlarm();
        }
    }

    private void Wake()
    {
        while (_alarms.Min is { } due && due.AlarmUnixMs <= _leader.NowUnixMs)
        {
            Look(due);
        }

        if (TimersDueUnixMs <= _leader.NowUnixMs)
        {
            // After a failed read, the same timers are read again.
            var from = _nextTimer;
            (_nextTimer, _isReadingTimers) = (SagaTimer.None, true);
            _replica.ReadAsync(new DueSagasQuery(from, _leader.NowUnixMs, ReadAtOnce), Consistency.Local, default)
                .PipeTo(Self, useConfigureAwait: true, success: answer => answer.Result!, failure: _ => new DueSagas([], from));
        }

        SetAlarm();
    }

    private void TakeTimers(DueSagas due)
    {
        (_nextTimer, _isReadingTimers) = (_nextTimer.OrEarlier(due.Next), false);
        _timersPausedUntilUnixMs = due.Ids.Count == 0 || _unread.Count > 0 ? _leader.NowUnixMs + TimersPauseMs : 0;
        foreach (var id in due.Ids.Where(id => !_sagas.ContainsKey(id)))
        {
            Look(_sagas[id] = new TrackedSaga(id) { HadNoCall = true });
        }

        SetAlarm();
    }

    private SagaProbe.All Probe()
    {
        Wake();
        IActorRef[] actors = [.. _sagas.Values.Select(saga => saga.Actor).OfType<IActorRef>()];
        var isBusy = _early is not null || _reads > 0 || _stopping > 0 || _isReadingTimers;
        return new SagaProbe.All(isBusy, Math.Min(NextAlarmUnixMs, _nextTimer.DueUnixMs), actors);
    }

    private void SetAlarm()
    {
        if (NextAlarmUnixMs is < long.MaxValue and var next)
        {
            Timers.StartSingleTimer(nameof(Alarm), new Alarm(), SagaActor.TimeUntil(next, _leader));
        }
    }

    private sealed record Find;

    private sealed record Alarm;

    private sealed record Looked(TrackedSaga Saga, ReadAnswer Answer);

    private sealed record NotLooked(TrackedSaga Saga, Exception Cause);
}
