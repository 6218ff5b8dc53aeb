using ActorCluster.Breakers;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[Collection(nameof(WorkflowHost))]
public sealed class BreakerTests(WorkflowHost host)
{
    private static readonly TaskOptions ThreeAttempts = TaskOptions.FromRetryPolicy(new RetryPolicy(3, TimeSpan.FromSeconds(1)));

    [Fact]
    public async Task Failures_open_the_breaker_and_the_next_attempt_waits_until_it_may_probe()
    {
        host.Broken["pay"] = true;
        var id = await host.StartAsync(context => context.CallActivityAsync<object>("step", "pay", ThreeAttempts.WithBreaker("shaky")));

        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(("pay, pay", BreakerState.Open), (host.StepsOf(id), StatusOf("shaky").State));
        Assert.Equal("pay is broken", StatusOf("shaky").Reason);

        host.Broken["pay"] = false;
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(7));
        Assert.Equal(("pay, pay, pay", BreakerState.Closed), (host.StepsOf(id), StatusOf("shaky").State));
        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await host.GetAsync(id)).RuntimeStatus);
    }

    [Fact]
    public async Task An_isolated_breaker_holds_only_its_own_activities_and_never_parks_them()
    {
        host.Node.Breakers.Isolate("mail");
        var options = new TaskOptions().WithBreaker("mail");
        var held = await host.StartAsync(context => context.CallActivityAsync<object>("step", "send", options));
        var free = await host.StartAsync(context => context.CallActivityAsync<object>("step", "print"));

        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(30));
        Assert.Equal(("", "print"), (host.StepsOf(held), host.StepsOf(free)));

        host.Node.Breakers.Reset("mail");
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal("send", host.StepsOf(held));
    }

    [Fact]
    public async Task A_terminated_activity_gives_its_place_in_the_breaker_back()
    {
        var options = new TaskOptions().WithBreaker("slow");
        var id = await host.StartAsync(context => context.CallActivityAsync<object>("hang", options), settles: false);
        await Eventually.HoldsAsync("it runs", () => host.Node.Breakers.Status().Any(each => each is { Dependency: "slow", Active: 1 }));

        await host.Client.TerminateInstanceAsync(id);
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

        await Eventually.HoldsAsync("the call has ended", () => StatusOf("slow").Active == 0);
    }

    private BreakerStatus StatusOf(string name) => host.Node.Breakers.Status().Single(each => each.Dependency == name);
}
