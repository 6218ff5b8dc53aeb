using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class CancellationTests : Deployments
{
    [Fact]
    public async Task An_approval_after_the_cancellation_charges_nothing()
    {
        var worker = await DeployAsync(Order);
        await Client.WaitForInstanceStartAsync(await StartAsync());
        await worker.StopAsync();

        await CancelAsync();
        await Client.RaiseEventAsync("a", "approved", true);
        await DeployAsync(Order);

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, ""), ((await EndAsync()).RuntimeStatus, Steps));

        static void Order(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.WaitForExternalEvent<bool>("approved");
            await context.WithCompensationAsync(_ => context.CallActivityAsync("step", "charge"));
        });
    }

    [Fact]
    public async Task A_batch_that_tolerates_failed_children_starts_no_further_one()
    {
        await DeployAsync(tasks => tasks
            .AddOrchestratorFunc<int>("item", async (context, item) =>
            {
                await context.CallActivityAsync("step", $"item {item}");
                await (item == 0 ? context.WaitForExternalEvent<bool>("never") : Task.CompletedTask);
            })
            .AddOrchestratorFunc("flow", context => context.WithCompensationAsync(async undo =>
            {
                undo.Add("close", () => context.CallActivityAsync("step", "close"));
                for (var item = 0; item < 3; item++)
                {
                    await Record.ExceptionAsync(() => context.CallSubOrchestratorAsync("item", item));
                }
            })));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "item 0, close"), ((await EndAsync()).RuntimeStatus, Steps));
    }
}
