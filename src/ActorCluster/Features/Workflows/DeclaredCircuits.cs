using ActorCluster.Background;
using ActorCluster.Breakers;
using ActorCluster.Client.Values;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Machine;
using ActorCluster.Settings;

namespace ActorCluster.Workflows;

/// <summary>
/// Supervises the circuits that this node's workers declare. Results and timeouts are in the log, so each run passes the new ones to the
/// circuit's breaker, and then writes the breaker's state back. <see cref="ActivityCircuits"/> shows the whole exchange.
/// </summary>
internal sealed class DeclaredCircuits(WorkflowService service, CircuitBreakers breakers)
{
    /// <summary>Successes do not wake the task, so the breakers' counts are this much behind.</summary>
    private static readonly TimeSpan CountEvery = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Dictionary<(long Worker, string Name), Supervised> _circuits = [];
    private Action _wake = () => { };
    private bool _isStopped;

    public void Start(BackgroundRunner runner)
    {
        var task = runner.Add(new("the supervision of activities' breakers", TaskRole.Replica, RunAsync)
        {
            First = NextRun.WhenWoken,
            Retry = Backoff.OfMilliseconds(100, 250),
            FollowsTestClock = true,
        });
        _wake = () => task.Wake();
        runner.On<StateReplaced>(_ => task.Wake());
        runner.On<CircuitsChanged>(changed =>
        {
            if (changed.Node == service.Node)
            {
                task.Wake();
            }
        });
    }

    /// <summary>The replica stops, but the node's breakers may outlive it.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            Follow([]);
        }
    }

    private static BreakerRule RuleOf(DeclaredBreaker declared) => new(
        declared.MaxFailures, TimeSpan.MaxValue, TimeSpan.FromMilliseconds(declared.TimeoutMs),
        TimeSpan.FromMilliseconds(declared.ResetAfterMs))
    {
        MaxResetAfter = TimeSpan.FromMilliseconds(declared.MaxResetAfterMs),
        CountsInARow = true,
    };

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var found = await service.AskAsync<CircuitList>(new CircuitsQuery(service.Node), Consistency.Local, cancellation);
        var own = found.Circuits.Where(each => service.Sessions.ContainsKey(each.Circuit.Worker)).ToList();
        var supervised = Follow([.. own.Select(each => each.Circuit)]);
        List<WorkflowOperation> moves = [];
        var dueUnixMs = long.MaxValue;
        foreach (var ((circuit, running), each) in own.Zip(supervised))
        {
            await each.ReportAsync(circuit, running);
            each.Breaker.BeginTrialIfDue();
            var stage = each.Stage;
            var nowUnixMs = service.Time.GetUtcNow().ToUnixTimeMilliseconds();
            var keptUntilUnixMs = running == 0 ? each.ProbeKeptUntil(circuit, nowUnixMs) : long.MaxValue;
            dueUnixMs = Math.Min(dueUnixMs, keptUntilUnixMs);
            if (stage != circuit.Stage || keptUntilUnixMs <= nowUnixMs)
            {
                moves.Add(new MoveCircuit(circuit.Worker, circuit.Breaker.Activity, circuit.Since, stage));
            }
            else if (stage == CircuitStage.Open && each.Breaker.Status().RetryAt is { } retryAt)
            {
                dueUnixMs = Math.Min(dueUnixMs, retryAt.ToUnixTimeMilliseconds() + 1);
            }
        }

        if (moves.Count > 0)
        {
            (await service.SubmitAsync(moves, cancellation)).EnsureSuccess();
            return NextRun.Now;
        }

        return supervised.Count == 0 ? NextRun.WhenWoken : NextRun.At(dueUnixMs, service.Time, CountEvery);
    }

    /// <summary>Gives each circuit a breaker, and forgets the others. An instance's old and new stream share one.</summary>
    private List<Supervised> Follow(List<WorkerCircuit> circuits)
    {
        lock (_gate)
        {
            var earlier = _circuits;
            _circuits = [];
            List<Supervised> supervised = [];
            foreach (var circuit in _isStopped ? [] : circuits)
            {
                var key = (circuit.Worker, circuit.Breaker.Name);
                _circuits[key] = earlier.GetValueOrDefault(key) ?? new(breakers.Declare(key.Name, RuleOf(circuit.Breaker), _wake));
                supervised.Add(_circuits[key]);
            }

            foreach (var name in earlier.Keys.Select(key => key.Name).Except(_circuits.Keys.Select(key => key.Name)))
            {
                ((ICallGuard)breakers).Forget(name);
            }

            return supervised;
        }
    }

    /// <summary>A breaker, and how much of its circuit's results it has been told.</summary>
    private sealed class Supervised(Breaker breaker)
    {
        private (long Since, long LastSuccess) _streak;
        private long _reportedFailures;
        private long _judgedProbe;
        private (long Since, long UntilUnixMs) _keptProbe;

        public Breaker Breaker => breaker;

        public CircuitStage Stage => breaker.Circuit switch
        {
            null => CircuitStage.Open,
            { IsOnTrial: true } => CircuitStage.Probing,
            _ => CircuitStage.Closed,
        };

        /// <summary>Until when a probe waits for an untried call. After that, a retry may take it.</summary>
        public long ProbeKeptUntil(WorkerCircuit logged, long nowUnixMs)
        {
            if (logged is not { Stage: CircuitStage.Probing, AwaitsUntriedCall: true })
            {
                return long.MaxValue;
            }

            if (_keptProbe.Since != logged.Since)
            {
                _keptProbe = (logged.Since, nowUnixMs + logged.Breaker.MaxResetAfterMs);
            }

            return _keptProbe.UntilUnixMs;
        }

        public async Task ReportAsync(WorkerCircuit logged, int running)
        {
            breaker.SetCounts(running, logged.Succeeded, logged.Failed);
            switch (breaker.Circuit)
            {
                case { IsOnTrial: false } closed when logged.Stage == CircuitStage.Closed:
                    await ReportFailuresAsync(logged, closed);
                    break;
                case { IsOnTrial: true } trial when logged.Stage == CircuitStage.Probing:
                    breaker.NoteProbe(trial, isInFlight: running > 0);
                    break;
                case { IsOnTrial: true } trial when logged.Stage is CircuitStage.ProbeSucceeded or CircuitStage.ProbeFailed:
                    await ReportProbeAsync(logged, trial);
                    break;
            }
        }

        private async Task ReportFailuresAsync(WorkerCircuit logged, Circuit closed)
        {
            if (_streak != (logged.Since, logged.LastSuccess))
            {
                _streak = (logged.Since, logged.LastSuccess);
                _reportedFailures = 0;
                breaker.Succeed(closed);
            }

            for (; _reportedFailures < logged.FailuresInRow && breaker.Circuit == closed; _reportedFailures++)
            {
                await breaker.FailAsync(new(closed, logged.ErrorType, logged.LastError));
            }
        }

        private async Task ReportProbeAsync(WorkerCircuit logged, Circuit trial)
        {
            // The log may still show the last actor's probe, if it could not take the decision within a back-off.
            if (_judgedProbe == logged.Since)
            {
                return;
            }

            _judgedProbe = logged.Since;
            breaker.NoteProbe(trial, isInFlight: true);
            if (logged.Stage == CircuitStage.ProbeSucceeded)
            {
                breaker.Succeed(trial);
            }
            else
            {
                await breaker.FailAsync(new(trial, logged.ErrorType, logged.LastError));
            }
        }
    }
}
