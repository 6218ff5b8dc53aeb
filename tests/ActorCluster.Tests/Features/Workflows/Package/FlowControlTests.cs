using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class FlowControlTests : Deployments
{
    [Fact]
    public async Task A_declared_rate_is_paused_overridden_and_reset_and_urgent_work_goes_first()
    {
        await Client.PauseAsync(LimitTarget.Activity, "step");
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => Task.WhenAll(
                context.CallActivityAsync("step", "ann", new TaskOptions().WithKey("ann")),
                context.CallActivityAsync("step", "ann", new TaskOptions().WithKey("ann")),
                context.CallActivityAsync("step", "bob"),
                context.CallActivityAsync("step", "urgent", new TaskOptions().WithPriority(1)))),
            worker => worker.LimitActivity("step", new() { PerSecond = 1.0 / 3600 }));
        await Client.ScheduleNewOrchestrationInstanceAsync("flow", new StartOrchestrationOptions().WithKey("bob").WithPriority(-1));
        await Clock.SettleAsync();
        Assert.Empty(Done);

        await Client.ResumeAsync(LimitTarget.Activity, "step");
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(90));
        Assert.Equal("urgent, bob", Steps);

        await Client.SetLimitAsync(LimitTarget.Activity, "step", new() { PerSecond = 1.0 / 86_400 });
        await Clock.AdvanceAsync(TimeSpan.FromHours(5));
        Assert.Equal("urgent, bob", Steps);
        await Client.ResetLimitAsync(LimitTarget.Activity, "step");
        await Clock.SettleAsync();
        Assert.Equal("urgent, bob, ann", Steps);
    }

    [Fact]
    public async Task Commits_start_one_import_at_a_time_for_each_customer()
    {
        foreach (var id in new[] { "ann 1", "ann 2", "bob 1" })
        {
            await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", new { Customer = id[..3] }, id));
        }

        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => context.WaitForExternalEvent<bool>("done")),
            worker => worker.LimitWorkflow("flow", new() { MaxConcurrentPerKey = 1, KeyFrom = "customer" }));
        await Clock.SettleAsync();
        var pending = await Client.ListInstancesAsync(new() { Status = OrchestrationRuntimeStatus.Pending }).SingleAsync();
        Assert.Equal("ann 2", pending.InstanceId);

        await Client.RaiseEventAsync("ann 1", "done", true);
        Assert.Equal(OrchestrationRuntimeStatus.Running, (await Client.WaitForInstanceStartAsync("ann 2")).RuntimeStatus);
        var misspelled = await Assert.ThrowsAsync<InvalidOperationException>(
            () => DeployAsync(_ => { }, worker => worker.LimitActivity("setp", new() { MaxConcurrent = 1 })));
        Assert.Contains("setp", misspelled.Message);
    }
}
