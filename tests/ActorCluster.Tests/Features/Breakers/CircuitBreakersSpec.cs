using ActorCluster.Breakers;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Breakers;

/// <summary>Breakers and their workers, with a clock that the spec moves.</summary>
public class CircuitBreakersSpec : PatientTestKit
{
    private static readonly BreakerRule Rule = new(2, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(5));

    private readonly CircuitBreakers breakers = new();
    private int calls;

    public CircuitBreakersSpec()
        : base(HandScheduler.Hocon)
    {
        var settings = new BreakerSettings(Rule, new Dictionary<string, BreakerRule>
        {
            ["fragile"] = Rule with { MaxFailures = 1 },
            ["narrow"] = Rule with { MaxConcurrent = 1 },
            ["quick"] = Rule with { SlowCall = TimeSpan.FromSeconds(1), MinCalls = 1 },
        });
        breakers.Start(Sys, settings, new(), new HeapBudget(1 << 30));
        Sys.EventStream.Subscribe(TestActor, typeof(BreakerStateChanged));
    }

    private HandScheduler Clock => (HandScheduler)Sys.Scheduler;

    [Fact]
    public async Task It_opens_after_too_many_failures_and_closes_after_a_probe()
    {
        Assert.Equal("ok", await SucceedAsync("pay"));
        await Assert.ThrowsAsync<IOException>(() => FailAsync("pay"));
        await Assert.ThrowsAsync<IOException>(() => FailAsync("pay"));
        var opened = ExpectChange("pay", BreakerState.Closed, BreakerState.Open);
        Assert.Equal(("down", 1, 2), (opened.Reason, opened.Succeeded, opened.Failed));
        Assert.Equal(Sys.Scheduler.Now + Rule.ResetAfter, opened.RetryAt);
        var open = await Assert.ThrowsAsync<BreakerOpenException>(() => SucceedAsync("pay"));
        Assert.Equal(Sys.Scheduler.Now + Rule.ResetAfter, open.RetryAt);
        Assert.Equal(3, calls);

        Clock.Advance(Rule.ResetAfter);
        Assert.Equal("ok", await SucceedAsync("pay"));
        ExpectChange("pay", BreakerState.Open, BreakerState.HalfOpen);
        ExpectChange("pay", BreakerState.HalfOpen, BreakerState.Closed);
        Assert.Equal(
            [new BreakerStatus("pay", BreakerState.Closed, Openings: 1, Succeeded: 2, Failed: 2, Refused: 1) { Reason = "down" }], breakers.Status());
    }

    [Fact]
    public async Task A_probe_that_fails_opens_it_again()
    {
        await Assert.ThrowsAsync<IOException>(() => FailAsync("fragile"));
        Clock.Advance(Rule.ResetAfter);
        await Assert.ThrowsAsync<IOException>(() => FailAsync("fragile"));
        await Assert.ThrowsAsync<BreakerOpenException>(() => SucceedAsync("fragile"));
        Assert.Equal(2, breakers.Status().Single().Openings);
    }

    [Fact]
    public async Task Calls_that_fail_together_are_all_counted_and_open_it_once()
    {
        var answer = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var all = Enumerable.Range(0, 50).Select(_ => breakers.CallAsync("pay", _ => answer.Task, default)).ToList();
        Assert.Equal(50, breakers.Status().Single().Active);
        answer.SetException(new IOException("down"));
        await Task.WhenAll(all.Select(call => Assert.ThrowsAsync<IOException>(() => call)));
        Assert.Equal(
            [new BreakerStatus("pay", BreakerState.Open, Openings: 1, 0, Failed: 50, 0) { Reason = "down", RetryAt = Sys.Scheduler.Now + Rule.ResetAfter }],
            breakers.Status());
    }

    [Fact]
    public async Task A_call_without_an_answer_in_time_is_cancelled_and_counts_as_a_failure()
    {
        var begun = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        var call = breakers.CallAsync("fragile", async token =>
        {
            token.Register(cancelled.SetResult);
            begun.SetResult();
            await Task.Delay(Timeout.Infinite, token);
            return "never";
        }, default);
        await begun.Task.WaitAsync(LocalCluster.Patience);
        AwaitCondition(() =>
        {
            Clock.Advance(Rule.CallTimeout);
            return call.IsCompleted;
        });
        await Assert.ThrowsAsync<TimeoutException>(() => call);
        await cancelled.Task.WaitAsync(LocalCluster.Patience);

        // The clock may be past the breaker's rest by now: what counts is that it opened.
        ExpectChange("fragile", BreakerState.Closed, BreakerState.Open);
    }

    [Fact]
    public async Task The_time_limit_also_covers_a_call_that_blocks()
    {
        var isCancelled = false;
        var call = breakers.CallAsync("fragile", token =>
        {
            Clock.Advance(Rule.CallTimeout);
            isCancelled = token.WaitHandle.WaitOne(RemainingOrDefault);
            return Task.FromResult("late");
        }, default);
        await Assert.ThrowsAsync<TimeoutException>(() => call);
        Assert.True(isCancelled);
        ExpectChange("fragile", BreakerState.Closed, BreakerState.Open);
    }

    [Fact]
    public async Task A_caller_that_gives_up_counts_neither_way()
    {
        using var caller = new CancellationTokenSource();
        var begun = new TaskCompletionSource();
        var call = breakers.CallAsync("fragile", async token =>
        {
            begun.SetResult();
            await Task.Delay(Timeout.Infinite, token);
            return "never";
        }, caller.Token);
        await begun.Task.WaitAsync(LocalCluster.Patience);
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal("ok", await SucceedAsync("fragile"));

        // The call that was given up counts as active until it has ended, for which its caller does not wait.
        AwaitCondition(() => breakers.Status().Single().Active == 0);
        Assert.Equal([new BreakerStatus("fragile", BreakerState.Closed, 0, Succeeded: 1, Failed: 0, 0)], breakers.Status());
    }

    [Fact]
    public async Task An_implementation_of_the_interface_gets_the_fallback_without_a_method_for_it()
    {
        ICircuitBreakers own = new Forwarding(breakers);
        await Assert.ThrowsAsync<IOException>(() => own.CallAsync<string>("fragile", _ => throw new IOException(), _ => "no", default));
        Assert.Equal("fragile", await own.CallAsync("fragile", _ => Task.FromResult("real"), open => open.Dependency, default));
    }

    [Fact]
    public async Task A_fallback_stands_in_while_it_is_open_and_every_dependency_has_its_own_breaker()
    {
        await Assert.ThrowsAsync<IOException>(() => FailAsync("fragile"));
        var instead = await breakers.CallAsync("fragile", _ => Task.FromResult("real"), open => $"instead of {open.Dependency}", default);
        Assert.Equal("instead of fragile", instead);
        Assert.Equal("ok", await SucceedAsync("pay"));
    }

    [Fact]
    public async Task A_fallback_does_not_stand_in_for_a_call_in_which_another_breaker_refuses()
    {
        await Assert.ThrowsAsync<IOException>(() => FailAsync("fragile"));
        var refusal = await Assert.ThrowsAsync<BreakerOpenException>(
            () => breakers.CallAsync("pay", _ => SucceedAsync("fragile"), _ => "instead", default));
        Assert.Equal("fragile", refusal.Dependency);
    }

    [Fact]
    public async Task A_slow_call_keeps_its_result_and_counts_against_the_dependency()
    {
        var result = await breakers.CallAsync("quick", _ =>
        {
            Clock.Advance(TimeSpan.FromSeconds(1.5));
            return Task.FromResult("late");
        }, default);
        Assert.Equal("late", result);
        var opened = ExpectChange("quick", BreakerState.Closed, BreakerState.Open);
        Assert.Equal(("'quick' took 1.5 s", 1, 0, 1), (opened.Reason, opened.Succeeded, opened.Failed, opened.Slow));
        await Assert.ThrowsAsync<BreakerOpenException>(() => SucceedAsync("quick"));
    }

    [Fact]
    public async Task A_call_keeps_its_place_until_it_has_ended_though_its_caller_has_gone()
    {
        using var caller = new CancellationTokenSource();
        var answer = new TaskCompletionSource<string>();
        var first = breakers.CallAsync("narrow", _ => answer.Task, caller.Token);
        var refused = await Assert.ThrowsAsync<BreakerOpenException>(() => SucceedAsync("narrow"));
        Assert.Equal((BreakerState.Closed, Sys.Scheduler.Now), (refused.State, refused.RetryAt));
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await Assert.ThrowsAsync<BreakerOpenException>(() => SucceedAsync("narrow"));
        Assert.Equal(1, breakers.Status().Single().Active);

        answer.SetResult("at last");
        AwaitCondition(() => breakers.Status().Single().Active == 0);
        Assert.Equal("ok", await SucceedAsync("narrow"));
    }

    [Fact]
    public async Task Isolated_by_hand_it_makes_no_call_until_it_is_reset()
    {
        Assert.Null(breakers.Reset("pay"));
        Assert.Equal(BreakerState.Isolated, breakers.Isolate("pay").State);
        ExpectChange("pay", BreakerState.Closed, BreakerState.Isolated);
        Clock.Advance(TimeSpan.FromDays(1));
        var refused = await Assert.ThrowsAsync<BreakerOpenException>(() => SucceedAsync("pay"));
        Assert.Equal((BreakerState.Isolated, Sys.Scheduler.Now + Rule.ResetAfter), (refused.State, refused.RetryAt));
        Assert.Equal(["the breaker of pay is isolated"], breakers.Warnings());
        Assert.Equal(new BreakerStatus("pay", BreakerState.Closed, 0, 0, 0, Refused: 1), breakers.Reset("pay"));
        ExpectChange("pay", BreakerState.Isolated, BreakerState.Closed);
        Assert.Equal("ok", await SucceedAsync("pay"));
    }

    [Fact]
    public async Task The_reason_is_one_short_line()
    {
        await Assert.ThrowsAsync<IOException>(() => breakers.CallAsync<int>("fragile", _ => throw new IOException("no\nroute" + new string('.', 1000)), default));
        var reason = breakers.Status().Single().Reason!;
        Assert.StartsWith(@"no\nroute...", reason);
        Assert.InRange(reason.Length, 100, 201);
    }

    [Fact]
    public async Task Calls_end_when_the_node_stops()
    {
        var call = breakers.CallAsync("pay", _ => new TaskCompletionSource<string>().Task, default);
        await Sys.Terminate();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(TimeSpan.FromSeconds(10)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => SucceedAsync("pay"));
    }

    private BreakerStatus ExpectChange(string dependency, BreakerState from, BreakerState to)
    {
        var change = ExpectMsg<BreakerStateChanged>();
        Assert.Equal(new BreakerStateChanged(dependency, from, to), change with { Status = null });
        Assert.Equal((dependency, to), (change.Status!.Dependency, change.Status.State));
        return change.Status;
    }

    private Task<string> SucceedAsync(string dependency) => breakers.CallAsync(dependency, _ =>
    {
        Interlocked.Increment(ref calls);
        return Task.FromResult("ok");
    }, default);

    private Task<string> FailAsync(string dependency) => breakers.CallAsync<string>(dependency, _ =>
    {
        Interlocked.Increment(ref calls);
        throw new IOException("down");
    }, default);

    private sealed class Forwarding(ICircuitBreakers inner) : ICircuitBreakers
    {
        public Task<T> CallAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
            inner.CallAsync(dependency, call, cancellationToken);

        public IReadOnlyList<BreakerStatus> Status() => inner.Status();
    }
}
