using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>A mistake fails the start of a service, or its test.</summary>
public sealed class EarlyMistakeTests
{
    [Fact]
    public async Task An_activity_s_missing_service_fails_the_start()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(tasks => tasks.AddActivity<Restock>()));

        Assert.StartsWith("activity 'Restock' cannot run", error.Message);
        Assert.Contains("AddAggregate<T>()", error.Message);
    }

    [Fact]
    public async Task A_constructor_s_own_exception_does_not_fail_the_start()
    {
        await using var host = await StartAsync(tasks => tasks.AddActivity("Bill", _ => throw new InvalidOperationException("no tenant")));

        Assert.False(host.Clock.AllowsStuckWorkflows);
    }

    [Theory]
    [InlineData("foreign await", "waits for nothing durable")]
    [InlineData("misspelled activity", "activity 'Chrage', which no connected worker offers")]
    [InlineData("unreadable signal", "the signal 'answer' is no Boolean")]
    public async Task The_test_clock_fails_with_the_cause_when_a_workflow_is_stuck(string mistake, string cause)
    {
        await using var host = await StartAsync(tasks => tasks.AddOrchestratorFunc("flow", context => mistake switch
        {
            "foreign await" => new TaskCompletionSource().Task,
            "misspelled activity" => context.CallActivityAsync("Chrage"),
            _ => context.WaitForExternalEvent<bool>("answer"),
        }));
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        await client.ScheduleNewOrchestrationInstanceAsync("flow", new StartOrchestrationOptions("a"));
        await client.RaiseEventAsync("a", "answer", "yes");

        var stuck = await Assert.ThrowsAsync<WorkflowStuckException>(() => host.Clock.AdvanceAsync(TimeSpan.FromSeconds(2)));

        Assert.StartsWith("workflow instance 'a' of 'flow' is stuck", stuck.Message);
        Assert.Contains(cause, stuck.Message);
        host.Clock.AllowsStuckWorkflows = true;
        await host.Clock.SettleAsync();
    }

    private static Task<ActorClusterTestHost> StartAsync(
        Action<DurableTaskRegistry> tasks, BeginsWith defaults = BeginsWith.Today) =>
        ActorClusterTestHost.StartAsync(services => services.AddService("shop", defaults).AddWorkflows(tasks));

    private sealed class Restock(IAggregateStore<Shelf> shelves) : TaskActivity<string, long>
    {
        public override async Task<long> RunAsync(TaskActivityContext context, string key) => (await shelves.LoadAsync(key)).Version;
    }
}
