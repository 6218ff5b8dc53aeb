using System.Collections.Concurrent;
using ActorCluster.Breakers;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Testing;

public sealed class TestClockTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Start = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly ConcurrentQueue<string> _seen = new();
    private readonly RecordedLog _log = new();
    private ActorClusterTestHost _host = null!;

    private IActorCluster Cluster => _host.Cluster;

    private TimeProvider Time => _host.Services.GetRequiredService<TimeProvider>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Chains_of_timers_fire_in_order_across_sagas_and_consumers()
    {
        var weekly = Enumerable.Range(1, 5).Aggregate(
            SagaDefinition.Named("weekly"), (saga, i) => saga.Sleep($"wait{i}", 7 * Day).Step($"bill{i}", (_, _) => SeeAsync("bill")));
        var trial = SagaDefinition.Named("trial").WaitForSignal("paid", 10 * Day, continueOnTimeout: true)
            .Step("tell", async (_, token) => $"{await Cluster.Topics.PublishAsync("t", NewEvent.Of("", "", 1), token)}");
        var remind = SagaDefinition.Named("remind").Sleep("wait", 5 * Day).Step("mail", (_, _) => SeeAsync("mail"));
        await StartAsync(
            node => node.AddSaga(weekly).AddSaga(trial).AddSaga(remind),
            services => ScriptedHandler.Add(services, (_, _) => Cluster.Sagas.StartAsync("remind")));
        await Cluster.Sagas.StartAsync("weekly");
        await Cluster.Sagas.StartAsync("trial");

        await AdvanceAsync(28 * Day);

        Assert.Equal(["bill 7", "bill 14", "mail 15", "bill 21", "bill 28"], _seen);
    }

    [Fact]
    public async Task The_clock_also_drives_the_sagas_and_their_retention_in_a_named_space()
    {
        var remind = SagaDefinition.Named("remind")
            .Sleep("wait", 5 * Day).Step("mail", (_, _) => SeeAsync("mail"))
            .Sleep("wait-again", 2 * Day).Step("call", (_, _) => SeeAsync("call"));
        await StartAsync(node => node.AddSaga(remind).Hocon = "actorcluster { sagas.keep-ended = 7d, spaces.sleep-after = 1h }");
        await Cluster.Spaces.CreateAsync("shop");
        var shop = Cluster.InSpace("shop");
        var id = await shop.Sagas.StartAsync("remind");

        await AdvanceAsync(20 * Day);

        Assert.Equal(["mail 5", "call 7"], _seen);
        Assert.Null(await shop.Sagas.GetAsync(id));
    }

    [Fact]
    public async Task A_sleeping_step_times_out_and_is_retried_after_its_backoff()
    {
        var slow = SagaDefinition.Named("slow").WithStepTimeout(Day).WithBackoff(2 * Day, 2 * Day).WithJitter(0).WithMaxAttempts(3)
            .Step("call", async (_, token) =>
            {
                await SeeAsync("call");
                await Task.Delay(2 * Day, Time, token);
                return "";
            });
        await StartAsync(node => node.AddSaga(slow));
        var id = await Cluster.Sagas.StartAsync("slow");

        await AdvanceAsync(30 * Day);

        Assert.Equal(["call 0", "call 3", "call 6"], _seen);
        Assert.Equal(SagaStatus.Compensated, (await Cluster.Sagas.GetAsync(id))!.Status);
    }

    [Fact]
    public async Task Children_that_wait_for_their_turn_run_one_after_another()
    {
        var child = SagaDefinition.Named("child").WithLimit(1).Sleep("wait", 10 * Day);
        var parent = SagaDefinition.Named("parent").Child("c", "child").Step("end", (_, _) => SeeAsync("end"));
        await StartAsync(node => node.AddSaga(child).AddSaga(parent));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Cluster.Sagas.StartAsync("parent")));

        await AdvanceAsync(30 * Day);

        Assert.Equal(["end 10", "end 20", "end 30"], _seen);
    }

    [Fact]
    public async Task A_compensation_follows_an_action_that_sleeps_past_its_timeout()
    {
        var late = SagaDefinition.Named("late").WithStepTimeout(Day).WithMaxAttempts(1).Step("pay", PayAsync, (_, _) => SeeAsync("refund"));
        await StartAsync(node => node.AddSaga(late));
        await Cluster.Sagas.StartAsync("late");

        await AdvanceAsync(30 * Day);

        Assert.Equal(["pay 1", "refund 1"], _seen);

        async Task<string> PayAsync(SagaStepContext step, CancellationToken ignored)
        {
            await Task.Delay(Day + TimeSpan.FromSeconds(3), Time);
            return await SeeAsync("pay");
        }
    }

    [Fact]
    public async Task A_step_that_hangs_is_reported_and_reaches_its_timeout()
    {
        var hang = SagaDefinition.Named("hang").WithStepTimeout(Day).WithMaxAttempts(1).Step("call", HangAsync);
        await StartAsync(node => node.AddSaga(hang));
        await Cluster.Sagas.StartAsync("hang", id: "h");
        await Eventually.HoldsAsync("the step runs", () => !_seen.IsEmpty);
        _host.Clock.BlockedAfter = TimeSpan.FromMilliseconds(100);

        await _host.Clock.AdvanceAsync(2 * Day);

        Assert.Equal(SagaStatus.Compensated, (await Cluster.Sagas.WaitForEndAsync("h")).Status);
        await _log.WaitForAsync("no longer waits for saga h");

        async Task<string> HangAsync(SagaStepContext step, CancellationToken token) =>
            await SeeAsync("call") + await new TaskCompletionSource<string>().Task.WaitAsync(token);
    }

    [Fact]
    public async Task A_lease_runs_out_unless_it_is_kept_alive()
    {
        await StartAsync();
        await using var held = await Cluster.Locks.AcquireAsync("lock", TimeSpan.FromMinutes(1));
        var lease = await Cluster.Leases.GrantAsync(2 * Day, keepAlive: false);
        await lease.PutAsync("k", "1");

        await AdvanceAsync(Day);
        Assert.NotNull(await Cluster.Keys.GetAsync("k"));
        await AdvanceAsync(Day);
        Assert.Null(await Cluster.Keys.GetAsync("k"));
        Assert.True(lease.Lost.IsCancellationRequested);
        Assert.True(await held.PutIfHeldAsync("k", "2"));
    }

    [Fact]
    public async Task A_failing_event_is_redelivered_until_it_is_a_dead_letter()
    {
        var group = new GroupSettings { MaxAttempts = 3, BackoffMs = (long)Day.TotalMilliseconds };
        await StartAsync(services: services => ScriptedHandler.Add(
            services, async (_, _) => throw new IOException(await SeeAsync("try")), options => options.Group = group));
        await Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        _host.Clock.AllowsFailures = true;

        await AdvanceAsync(30 * Day);

        Assert.Equal(["try 0", "try 1", "try 2"], _seen);
        Assert.Equal(1, (await Cluster.Topics.ListGroupsAsync("t"))[0].DeadLetters);
        await _log.WaitForAsync("Warning: Consumer g of t failed at offset 1, delivery 3");
    }

    [Fact]
    public async Task A_sleeping_handler_keeps_its_event()
    {
        await StartAsync(services: services => ScriptedHandler.Add(services, async (received, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(100), Time, token);
            _seen.Enqueue($"delivery {received.Delivery}");
        }));
        await Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));

        await AdvanceAsync(Day);

        Assert.Equal(["delivery 1"], _seen);
    }

    [Fact]
    public async Task Retention_removes_events_and_sagas_after_projections_have_seen_them()
    {
        var once = SagaDefinition.Named("once").Step("do", (_, _) => SeeAsync("do"));
        await StartAsync(node => node.AddSaga(once).AddProjection<Numbers>().Hocon = "actorcluster.sagas.keep-ended = 7d");
        await Cluster.Topics.ConfigureAsync("t", new TopicSettings { MaxAgeMs = (long)(7 * Day).TotalMilliseconds });
        await Cluster.Topics.PublishAsync("t", NewEvent.Of("", "", 5));
        var id = await Cluster.Sagas.StartAsync("once");

        await AdvanceAsync(6 * Day);
        Assert.Equal(1, (await Cluster.Topics.ListAsync())[0].Events);
        Assert.NotNull(await Cluster.Sagas.GetAsync(id));
        await AdvanceAsync(Day);
        Assert.Equal(0, (await Cluster.Topics.ListAsync())[0].Events);
        Assert.Null(await Cluster.Sagas.GetAsync(id));
        Assert.Single((await Cluster.QueryAsync("SELECT n FROM numbers")).Rows);
    }

    [Fact]
    public async Task An_open_breaker_allows_a_call_after_its_pause()
    {
        await StartAsync(node => node.Hocon = "actorcluster.breakers.default { max-failures = 1, reset-after = 30m }");
        var breakers = _host.Services.GetRequiredService<ICircuitBreakers>();
        await Assert.ThrowsAsync<IOException>(() => breakers.CallAsync<int>("bank", _ => throw new IOException(), default));
        await Assert.ThrowsAsync<BreakerOpenException>(() => breakers.CallAsync("bank", _ => Task.FromResult(1), default));

        await AdvanceAsync(TimeSpan.FromMinutes(30));

        Assert.Equal(1, await breakers.CallAsync("bank", _ => Task.FromResult(1), default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_daily_job_of_the_application_runs_on_each_day(bool isPeriodic)
    {
        await StartAsync();
        using var stop = new CancellationTokenSource();
        var job = RunAsync();

        await AdvanceAsync(30 * Day);

        Assert.Equal(Enumerable.Range(1, 30).Select(day => $"job {day}"), _seen);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => job);

        async Task RunAsync()
        {
            using var timer = isPeriodic ? new PeriodicTimer(Day, Time) : null;
            while (true)
            {
                await (timer?.WaitForNextTickAsync(stop.Token).AsTask() ?? Task.Delay(Day, Time, stop.Token)).ConfigureAwait(false);
                await Cluster.Keys.PutAsync("job", "ran").ConfigureAwait(false);
                await SeeAsync("job");
            }
        }
    }

    private async Task StartAsync(Action<ActorClusterOptions>? node = null, Action<IServiceCollection>? services = null) =>
        _host = await ActorClusterTestHost.StartAsync(
            services + (all => all.AddActorCluster(node).AddSingleton<ILoggerProvider>(_log)), Start);

    /// <summary>Never gives up on work, so work that the clock wrongly takes for unfinished fails the test.</summary>
    private Task AdvanceAsync(TimeSpan time)
    {
        _host.Clock.BlockedAfter = TimeSpan.MaxValue;
        return _host.Clock.AdvanceAsync(time, new CancellationTokenSource(LocalCluster.Patience).Token);
    }

    private Task<string> SeeAsync(string what)
    {
        _seen.Enqueue($"{what} {(Time.GetUtcNow() - Start).Days}");
        return Task.FromResult("");
    }

    [Projection("numbers", topic: "t")]
    private sealed class Numbers : Projection<int>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE numbers (n INTEGER)");

        protected override void Apply(ProjectedEvent<int> next, ProjectionTables tables) =>
            tables.Execute("INSERT INTO numbers VALUES ($0)", next.Data);
    }
}
