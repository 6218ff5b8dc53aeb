using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Events.Wire;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using ActorCluster.Tests.Seeded;
using Akka.Actor;
using static Google.Protobuf.ByteString;

namespace ActorCluster.Tests.Sagas.Simulation;

/// <summary>
/// The actors of sagas on one thread under a seed, which also draws the definitions. Leaders crash, or go on without knowing that they are
/// deposed; people signal, cancel and retry at any moment. When the faults are over, every saga must end (<see cref="SagaInvariants"/>).
/// </summary>
public sealed class SagaSimulation
{
    internal const string Topic = "sagas";
    internal const string Limited = "limited";
    internal const int Limit = 2;
    private const int Starts = 14;

    private static readonly HttpSteps s_http = new(new HttpClient(), NoGuard.Instance);
    private static readonly SagaSettings s_settings = new([], 2, Ms(100), Ms(3000), Ms(400)) { CompensateFor = Ms(4000) };

    private readonly SagaSettings _settings;
    private readonly SeededLoop _loop;
    private readonly Random _random;
    private readonly SimulatedLog _log;
    private readonly SimulatedBooks _books;
    private readonly SagaRegistry _registry = new(s_http);
    private readonly SagaInvariants _invariants;
    private readonly SagaService _client;
    private SeededProcess? _leader;
    private int _started;

    private SagaSimulation(Random random, SagaBug bug, bool hasFewActors)
    {
        _settings = hasFewActors ? s_settings with { MaxActive = 1 } : s_settings;
        (_random, _loop) = (random, new SeededLoop(random, new SeededTrace(null)));
        (_log, _books) = (new SimulatedLog(_loop, bug), new SimulatedBooks(_loop, bug));
        _invariants = new SagaInvariants(_log, _books, _registry);
        _client = new SagaService(_log.For(null), _registry, new Signals(), new Clock(_loop));
        _registry.Register(Call(Call(Call(SagaDefinition.Named("plain").PublishingTo(Topic), "a"), "b"), "c"));
        _registry.Register(Draw("child", "plain", hasPivot: false));
        _registry.Register(Draw("parent", "child", hasPivot: false));
        _registry.Register(Draw("pivoted", "child", hasPivot: true));
        _registry.Register(Draw(Limited, "plain", hasPivot: false).WithLimit(Limit).WithLimitPerKey(1, context => context.Input));
    }

    /// <summary>Runs several seeds, and counts their sagas by status. Of a single seed, it shows each saga.</summary>
    public static IEnumerable<string> Report(int firstSeed, int seeds)
    {
        var sagas = Enumerable.Range(firstSeed, seeds).SelectMany(seed => Run(seed));
        return seeds == 1
            ? sagas.Select(saga => SagaJson.Of(saga).ToJsonString())
            : sagas.CountBy(saga => saga.Status).Select(count => $"{count.Value:N0} {count.Key}");
    }

    /// <summary>The sagas at the end of a run. A broken invariant throws, and names the seed.</summary>
    internal static IReadOnlyList<SagaState> Run(int seed, SagaBug bug = SagaBug.None)
    {
        IReadOnlyList<SagaState> sagas = [];
        SeededThread.Run(seed, random => sagas = new SagaSimulation(random, bug, hasFewActors: seed % 3 == 0).Play());
        return sagas;
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private Props PropsOfLeader()
    {
        var log = _log.For(_log.Term);
        var signals = new Signals();
        return SagasActor.Props(log, new SagaService(log, _registry, signals, new Clock(_loop)), _settings, signals, new());
    }

    private IReadOnlyList<SagaState> Play()
    {
        Elect();
        Scatter(3, 6000, Elect);
        Scatter(Starts, 3000, () => _loop.Begin(StartAsync));
        Scatter(60, 8000, () => _loop.Begin(MeddleAsync));
        _loop.Begin(HelpAsync);
        while (_loop.Now < TimeSpan.FromMinutes(5) && (_started < Starts || !_log.Sagas.All(saga => saga.IsFinal)))
        {
            _loop.Run(() => false, Ms(1000));
        }

        // Late calls still arrive.
        _loop.Run(() => false, Ms(5000));
        _log.NextTerm();
        _log.Sagas.OrderBy(saga => saga.IsFinal).ToList().ForEach(_invariants.Check);
        return _log.Sagas;
    }

    private void Scatter(int times, int withinMs, Action action)
    {
        for (var i = 0; i < times; i++)
        {
            _loop.After(Ms(_random.Next(withinMs)), action);
        }
    }

    private SagaDefinition Call(SagaDefinition saga, string name) => saga.Step(name, _books.DoAsync, _books.UndoAsync);

    /// <summary>A step's name begins with the letter of its stage.</summary>
    private SagaDefinition Draw(string name, string child, bool hasPivot)
    {
        var saga = SagaDefinition.Named(name).PublishingTo(Topic).WithJitter(0.5);
        foreach (var stage in "abcd"[.._random.Next(hasPivot ? 3 : 2, 5)])
        {
            var names = Enumerable.Range(0, Math.Max(1, _random.Next(4))).Select(number => $"{stage}{number}");
            saga = hasPivot && stage == 'b'
                ? saga.Step("b", _books.DoAsync).AsPivot()
                : saga.Parallel(before => names.Aggregate(before, (all, step) => DrawStep(all, step, child)));
        }

        return saga;
    }

    private SagaDefinition DrawStep(SagaDefinition saga, string name, string child)
    {
        var time = Ms(_random.Next(200, 2500));
        saga = _random.Next(10) switch
        {
            0 => saga.Sleep(name, time),
            1 or 2 => saga.WaitForSignal(name, time, continueOnTimeout: _random.Next(2) == 0),
            3 => saga.WaitForEvent(name, "replies", name, timeout: time, continueOnTimeout: true),
            4 => saga.Child(name, child, timeout: _random.Next(3) == 0 ? time : null),
            5 => Call(saga, name).Retrying(new SagaRetries { MaxAttempts = _random.Next(1, 5), Backoff = (time, time) }),
            _ => Call(saga, name),
        };
        return _random.Next(5) == 0 ? saga.When(context => context.Input != "0") : saga;
    }

    private void Elect()
    {
        if (_leader is not null)
        {
            _loop.After(Ms(_random.Next(2) * _random.Next(2000)), _leader.Crash);
        }

        _log.NextTerm();
        _leader = new SeededProcess(_loop, $"leader {_log.Term}", _random, new SeededDisk("unused"));
        var sagas = _leader.Start(() => ActorSystem.Create("sagas", SeededNode.Setup)
            .ActorOf(PropsOfLeader(), SagasActor.Name));
        sagas.Tell(new LeadershipChanged(new NodeId("n1"), _log.Term, IsSelf: true));
        _log.Touched = touched =>
        {
            _invariants.CheckLimits();
            sagas.Tell(touched);
        };
    }

    private async Task StartAsync()
    {
        var definition = _random.GetItems(["plain", "parent", "pivoted", Limited], 1)[0];
        var (id, input) = ($"s{_random.Next()}", $"{_random.Next(3)}");
        var options =
            new SagaStartOptions { StartAt = _random.Next(5) == 0 ? SeededScheduler.NowIn(_loop) + Ms(_random.Next(3000)) : null };
        Machine.Wire.Operation[] command = [new() { StartSaga = new() { Id = id, Definition = definition, Input = CopyFromUtf8(input) } }];
        var isAtomic = options.StartAt is null && _random.Next(3) == 0;
        Task<Machine.Wire.Answer> SendAsync() =>
            isAtomic ? _client.ExecuteAsync(command) : _client.StartNamedAsync(id, definition, input, options, default);
        while ((await SendAsync()).Failure is { })
        {
            await _loop.Delay(Ms(50));
        }

        _started++;
    }

    private async Task MeddleAsync()
    {
        if (_log.Sagas.Where(saga => !saga.IsEnded).ToArray() is not { Length: > 0 } sagas)
        {
            return;
        }

        var saga = sagas[_random.Next(sagas.Length)];
        var step = saga.Steps[_random.Next(2) == 0 ? saga.Step : _random.Next(saga.Steps.Count)];
        var reply = new Publish { Topic = "replies", Events = { new NewEvent { Type = step, Key = saga.Id } } };

        // The child of that step may not exist yet.
        reply.Events.Add(_registry.Find("child")!.Steps.Select(each => new NewEvent { Type = each.Name, Key = $"{saga.Id}:{step}" }));
        await (_random.Next(20) switch
        {
            0 => _client.Interventions.CancelAsync(saga.Id),
            < 4 when saga.Flow is not { Gate: SagaWait.Start } => _client.Interventions.RetryAsync(saga.Id),
            < 9 => _client.ExecuteAsync([new Machine.Wire.Operation { Publish = reply }]),
            _ => _client.Interventions.SignalAsync(saga.Id, step),
        });
    }

    /// <summary>A person who looks into the books and helps stuck sagas.</summary>
    private async Task HelpAsync()
    {
        while (true)
        {
            await _loop.Delay(Ms(500));
            if (_log.Sagas.FirstOrDefault(each => each.Status == SagaStatus.Stuck) is not { } saga)
            {
                continue;
            }

            if (FlowRules.IsBeingUndone(saga) || _random.Next(2) == 0)
            {
                await _client.Interventions.RetryAsync(saga.Id);
                continue;
            }

            var step = _registry.Find(saga.Definition)!.Steps[saga.Step];
            _books.Close(saga.Id, step.Name);
            if (step is { IsCall: true, IsPivot: false })
            {
                _books.Done.Add((saga.Id, step.Name));
            }

            var isMissing = step.IsPivot && !_books.Done.Contains((saga.Id, step.Name));
            await (isMissing ? _client.Interventions.CancelAsync(saga.Id) : _client.Interventions.SkipAsync(saga.Id, step.Name));
        }
    }

    private sealed class Clock(SeededLoop loop) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => SeededScheduler.NowIn(loop);
    }
}
