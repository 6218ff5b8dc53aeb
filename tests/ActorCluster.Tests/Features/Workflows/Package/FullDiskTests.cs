using ActorCluster.Core.Workflows;
using Microsoft.DurableTask;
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

    private void ShowDisk(long freeMiB) => FillableDisk.Show(Node.Replica, freeMiB);
}
