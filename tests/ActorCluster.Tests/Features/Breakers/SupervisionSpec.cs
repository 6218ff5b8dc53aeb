using ActorCluster.Breakers;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Breakers;

/// <summary>The states of a circuit are the life of its dependency's actor.</summary>
public sealed class SupervisionSpec : PatientTestKit
{
    private static readonly BreakerRule Rule = new(2, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(5));

    private readonly CircuitBreakers _breakers = new();

    public SupervisionSpec()
        : base(HandScheduler.Hocon) => _breakers.Start(Sys, new(Rule, new Dictionary<string, BreakerRule>()), new(), new(1 << 30));

    private BreakerState State => _breakers.Status().Single().State;

    [Fact]
    public async Task The_supervisor_resumes_the_actor_then_stops_it_and_starts_it_again_for_one_probe()
    {
        await FailAsync();
        var first = await FollowAsync("bank-1");
        Assert.Equal(1, await CallAsync(Task.FromResult(1)));
        Assert.Equal(BreakerState.Closed, State);

        await FailAsync();
        await ExpectTerminatedAsync(first);
        Assert.Equal(BreakerState.Open, State);
        await Assert.ThrowsAsync<BreakerOpenException>(() => CallAsync(Task.FromResult(1)));

        // The back-off alone starts the next actor. Its probe fails, so it is stopped too.
        ((HandScheduler)Sys.Scheduler).Advance(Rule.ResetAfter);
        var second = await FollowAsync("bank-2");
        await FailAsync();
        await ExpectTerminatedAsync(second);

        ((HandScheduler)Sys.Scheduler).Advance(Rule.ResetAfter);
        var third = await FollowAsync("bank-3");
        var response = new TaskCompletionSource<int>();
        var probe = CallAsync(response.Task);
        Assert.Equal(BreakerState.HalfOpen, State);
        await Assert.ThrowsAsync<BreakerOpenException>(() => CallAsync(Task.FromResult(1)));
        response.SetResult(1);
        await probe;
        await FailAsync();
        Assert.Equal((BreakerState.Closed, third), (State, await FindAsync("bank-3")));
    }

    [Fact]
    public async Task Failures_behind_the_one_that_stops_the_actor_reach_their_callers()
    {
        var response = new TaskCompletionSource<int>();
        var calls = Enumerable.Range(0, 200).Select(_ => CallAsync(response.Task)).ToList();
        response.SetException(new IOException("down"));
        foreach (var call in calls)
        {
            await Assert.ThrowsAsync<IOException>(() => call);
        }

        var status = _breakers.Status().Single();
        Assert.Equal((BreakerState.Open, 1, 200), (status.State, status.Openings, status.Failed));
    }

    [Fact]
    public async Task The_circuit_is_open_whatever_has_stopped_its_actor()
    {
        await CallAsync(Task.FromResult(1));
        Sys.Stop(await FollowAsync("bank-1"));
        await Eventually.HoldsAsync("it is open", () => State == BreakerState.Open);
    }

    [Fact]
    public async Task A_reset_an_isolation_and_forgetting_leave_no_actor_behind()
    {
        await CallAsync(Task.FromResult(1));
        var first = await FollowAsync("bank-1");
        _breakers.Isolate("bank");
        await ExpectTerminatedAsync(first);

        _breakers.Reset("bank");
        var second = await FollowAsync("bank-2");
        ((ICallGuard)_breakers).Forget("bank");
        await ExpectTerminatedAsync(second);
        Assert.Empty(_breakers.Status());
    }

    [Fact]
    public async Task Without_a_login_the_last_error_is_only_a_type()
    {
        await FailAsync();
        Assert.Empty(_breakers.LastErrors(withCauses: true));
        await FailAsync();
        Assert.Equal([("bank", "down")], _breakers.LastErrors(withCauses: true));
        Assert.Equal([("bank", "IOException")], _breakers.LastErrors(withCauses: false));
    }

    private Task<int> CallAsync(Task<int> response) => _breakers.CallAsync("bank", _ => response, default);

    private Task FailAsync() => Assert.ThrowsAsync<IOException>(() => CallAsync(Task.FromException<int>(new IOException("down"))));

    private async Task<IActorRef> FollowAsync(string name) => Watch(await Eventually.GetAsync($"{name} lives", () => FindAsync(name)));

    private async Task<IActorRef?> FindAsync(string name)
    {
        var asker = CreateTestProbe();
        Sys.ActorSelection($"/user/breakers/{name}").Tell(new Identify(name), asker);
        return (await asker.ExpectMsgAsync<ActorIdentity>()).Subject;
    }
}
