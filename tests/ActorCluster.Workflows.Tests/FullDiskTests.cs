using ActorCluster.Client;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class FullDiskTests : Deployments
{
    [Fact]
    public async Task A_small_result_is_recorded_although_its_early_turn_has_no_room()
    {
        await DeployAsync(tasks => tasks
            .AddActivityFunc<int>("fill", (_, freeMiB) =>
            {
                ShowDisk(freeMiB);
                Done.Enqueue("fill");
            })
            .AddOrchestratorFunc<int, string>("flow", async (context, freeMiB) =>
            {
                await context.CallActivityAsync("fill", freeMiB);
                return new string('x', 10_000);
            }));

        // The first run compiles the code, so that the second one's turn is quick enough to be early.
        await EndAsync(await Client.ScheduleNewOrchestrationInstanceAsync("flow", 4000));
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("flow", 10);
        await Eventually.HoldsAsync("the disk is full", () => Task.FromResult(Done.Count == 2));

        await AwaitItemAsync("an ordinary turn has the result", item => item.Kind == WorkKind.Turn, id);
        ShowDisk(freeMiB: 4000);

        Assert.Equal(10_000, (await EndAsync(id)).ReadOutputAs<string>()!.Length);
        Assert.Equal(2, Done.Count);
    }

    [Fact]
    public async Task A_last_commit_is_made_once_when_the_disk_has_room_again()
    {
        await StartPaymentOnFullDiskAsync();
        await Clock.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Contains("no_space", Assert.Single((await InfoAsync()).Waits).Text);

        ShowDisk(freeMiB: 4000);
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal(1, (await Cluster.Keys.GetAsync("paid"))?.Version);
    }

    [Fact]
    public async Task A_commit_s_next_attempt_lacks_what_the_code_has_added_since_the_call()
    {
        await DeployAsync(tasks => tasks
            .AddActivityFunc("charge", _ => ShowDisk(freeMiB: 10))
            .AddOrchestratorFunc("flow", async context =>
            {
                await context.CallActivityAsync("charge");
                var commit = new AtomicCommit().PutValue("paid", 5);
                var committing = context.CommitAsync(commit);
                commit.PutValue("later", 6);
                await committing;
            }));
        await StartAsync();
        await AwaitItemAsync("the commit waits for its next attempt", item => item.Kind == WorkKind.Timer);

        ShowDisk(freeMiB: 4000);
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.NotNull(await Cluster.Keys.GetAsync("paid"));
        Assert.Null(await Cluster.Keys.GetAsync("later"));
    }

    [Theory]
    [Long]
    [InlineData(false, OrchestrationRuntimeStatus.Completed)]
    [InlineData(true, OrchestrationRuntimeStatus.Failed)]
    public async Task A_last_commit_that_never_has_room_is_left_to_an_operator(bool skips, OrchestrationRuntimeStatus end)
    {
        await StartPaymentOnFullDiskAsync();
        await Clock.AdvanceAsync(TimeSpan.FromHours(9));
        Assert.Contains("refused 100 times", Assert.Single((await InfoAsync()).Waits).Text);

        ShowDisk(freeMiB: 4000);
        await Node.Replica.WorkflowService.ExecuteAsync(new RetryParkedWork("a") { Skips = skips }, default);

        Assert.Equal(end, (await EndAsync()).RuntimeStatus);
        Assert.Equal(skips, await Cluster.Keys.GetAsync("paid") is null);
    }

    private async Task StartPaymentOnFullDiskAsync()
    {
        await DeployAsync(tasks => tasks
            .AddActivityFunc("charge", _ => ShowDisk(freeMiB: 10))
            .AddOrchestratorFunc("flow", async context =>
            {
                await context.CallActivityAsync("charge");
                await context.CommitAsync(new AtomicCommit().PutValue("paid", 5));
            }));
        await StartAsync();
        await AwaitItemAsync("the commit waits for its next attempt", item => item.Kind == WorkKind.Timer);
    }

    private void ShowDisk(long freeMiB) => FillableDisk.Show(Node.Replica, freeMiB);
}
