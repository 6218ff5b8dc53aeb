using ActorCluster.Breakers;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>
/// Runs all sagas for one term of leadership: a <see cref="SagaActor"/> for each one that has work to do, and one timer for all that wait.
/// It finds them by a linearizable read, which is answered only after an entry of its own term is applied, and hears of later ones.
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

    private readonly Queue<Tracked> _inherited = [];
    private readonly Queue<(Tracked Saga, Consistency Level)> _unread = [];
    private readonly ActorPlaces<Tracked> _places;
    private readonly IReplica _replica;
    private readonly SagaLeader _leader;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<string, Tracked> _sagas = [];
    private readonly SortedSet<Tracked> _alarms = new(Comparer<Tracked>.Create((one, other) =>
        one.AlarmUnixMs.CompareTo(other.AlarmUnixMs) is not 0 and var order ? order : string.CompareOrdinal(one.Id, other.Id)));

    /// <summary>The moves heard of before the first read was answered; null after it.</summary>
    private Dictionary<string, SagaTouched>? _early = [];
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

    protected override void PreStart() => Search();

    // A failed actor's knowledge of its calls is lost: its saga is taken over as another leader's would be.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    // The answer goes by way of the parent, so that it comes after the news of the moves that it shows.
    private void Search()
    {
        var query = new SagasQuery(null, int.MaxValue) { IsUnderWay = true, IsNewestFirst = true };
        _replica.ReadAsync(query, Consistency.Linearizable, default).PipeTo(Context.Parent, useConfigureAwait: true, sender: Self);
    }

    private void TakeOver(ReadAnswer answer)
    {
        var (found, early) = (((SagasQueryResult)answer.Result!).Sagas, _early!);
        if (answer.Term.Value > _leader.Term)
        {
            return;
        }

        if (found.Count > 0)
        {
            _log.Info("This node leads in term {0} and goes on with {1} sagas", _leader.Term, found.Count);
        }

        _early = null;
        foreach (var state in found.Reverse().Where(state => !early.ContainsKey(state.Id)))
        {
            var saga = _sagas[state.Id] = new Tracked(state.Id);
            if (state.Flow is { Children.Count: > 0 } || FlowRules.IdleUntil(state) <= _leader.NowUnixMs)
            {
                saga.IsBusy = true;
                _inherited.Enqueue(saga);
            }
            else
            {
                Run(saga, new SagaQueryResult(state));
            }
        }

        foreach (var touched in early.Values)
        {
            Touch(touched);
        }

        for (var i = 0; i < TakenOverAtOnce; i++)
        {
            LookAtInherited();
        }
    }

    private void LookAtInherited()
    {
        if (_inherited.TryDequeue(out var saga))
        {
            saga.HoldsTurn = true;
            Look(saga);
        }
    }

    private void PassTurn(Tracked saga)
    {
        if (saga.HoldsTurn)
        {
            saga.HoldsTurn = false;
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
                Look(_sagas[touched.Id] = new Tracked(touched.Id) { IsOfThisTerm = touched.Term.Value == _leader.Term });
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

    private void Look(Tracked saga, Consistency level = Consistency.Local)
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

    private void Take(Tracked saga, ReadAnswer answer)
    {
        PassTurn(saga);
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

    private void Run(Tracked saga, SagaQueryResult found)
    {
        var isNew = saga.IsOfThisTerm && found.Saga.History.All(entry => entry.Outcome == "admitted");
        var doubts = saga.Doubts ??= isNew ? [] : EarlierCalls.DoubtsOf(found.Saga, _leader.NowUnixMs);
        if (FlowRules.IdleUntil(found.Saga) is var until && until - _leader.NowUnixMs > SagaActor.RestAfterMs)
        {
            Park(saga, until);
            return;
        }

        saga.IsBusy = true;
        if (saga.Line is null && !TryTakePlace(saga, new(found.Saga.Definition, found.Saga.Status == SagaStatus.Compensating)))
        {
            return;
        }

        (saga.IsOfThisTerm, saga.Doubts) = (false, null);
        var props = Props.CreateBy(new Producer(() => new SagaActor(_replica, _leader, found, doubts, _log))).WithDeploy(Deploy.Local);
        saga.Actor = Context.Watch(Context.ActorOf(props, saga.Id));
    }

    private bool TryTakePlace(Tracked saga, SagaLine line)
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

    private void LeavePlace(Tracked saga)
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
        var saga = _sagas[resting.Id];
        saga.Actor.Tell(PoisonPill.Instance);
        _stopping++;
        (saga.Actor, saga.AlarmUnixMs) = (null, resting.UntilUnixMs ?? 0);
        saga.Doubts = resting.UntilUnixMs is null ? null : resting.Doubts;
    }

    private void Stopped(Tracked saga)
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
            Park(saga, saga.AlarmUnixMs);
        }
        else
        {
            _sagas.Remove(saga.Id);
        }
    }

    private void LookLater(Tracked saga, string why)
    {
        PassTurn(saga);
        _log.Info("Saga {0} waits {1} ms: {2}", saga.Id, SagaActor.Pause.TotalMilliseconds, why);
        Park(saga, _leader.NowUnixMs + (long)SagaActor.Pause.TotalMilliseconds);
    }

    private void Park(Tracked saga, long untilUnixMs)
    {
        LeavePlace(saga);
        (saga.IsBusy, saga.AlarmUnixMs) = (false, untilUnixMs);
        if (untilUnixMs < long.MaxValue && _alarms.Add(saga) && _alarms.Min == saga)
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

        SetAlarm();
    }

    private SagaProbe.All Probe()
    {
        Wake();
        IActorRef[] actors = [.. _sagas.Values.Select(saga => saga.Actor).OfType<IActorRef>()];
        var isBusy = _early is not null || _reads > 0 || _stopping > 0;
        return new SagaProbe.All(isBusy, _alarms.Min?.AlarmUnixMs ?? long.MaxValue, actors);
    }

    private void SetAlarm()
    {
        if (_alarms.Min is { } next)
        {
            Timers.StartSingleTimer(nameof(Alarm), new Alarm(), SagaActor.TimeUntil(next.AlarmUnixMs, _leader));
        }
    }

    private sealed class Tracked(string id)
    {
        public string Id => id;

        public IActorRef? Actor { get; set; }

        /// <summary>Where it has a place or waits for one; null for nowhere.</summary>
        public SagaLine? Line { get; set; }

        /// <summary>It is being read, waits for a place, or its actor has not stopped yet.</summary>
        public bool IsBusy { get; set; }

        /// <summary>It has moved since it was last read here.</summary>
        public bool IsTouched { get; set; }

        /// <summary>The last of those moves has ended it.</summary>
        public bool IsOver { get; set; }

        /// <summary>It was first heard of by a move in this term, and has had no actor since.</summary>
        public bool IsOfThisTerm { get; set; }

        /// <summary>It is one of the inherited sagas that are being read.</summary>
        public bool HoldsTurn { get; set; }

        public long AlarmUnixMs { get; set; }

        /// <summary>The steps that may have been called without a trace in the log; null: all that are open.</summary>
        public OpenStep[]? Doubts { get; set; }
    }

    /// <summary>Spares each saga the reflection of <c>Props.Create</c>.</summary>
    private sealed class Producer(Func<SagaActor> produce) : IIndirectActorProducer
    {
        public Type ActorType => typeof(SagaActor);

        public ActorBase Produce() => produce();

        public void Release(ActorBase actor)
        {
        }
    }

    private sealed record Find;

    private sealed record Alarm;

    private sealed record Looked(Tracked Saga, ReadAnswer Answer);

    private sealed record NotLooked(Tracked Saga, Exception Cause);
}
