using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class TypedCallTests : Deployments
{
    private static readonly WorkflowSignal<int> Tip = new("tip");

    [Fact]
    public async Task Each_start_call_and_signal_reaches_its_class()
    {
        await DeployAsync(tasks => tasks.AddOrchestrator<Meal>().AddOrchestrator<Course>().AddActivity<Price>());

        await Client.Workflow<Meal>().StartAsync("tea", new("client"));
        await Client.RaiseEventAsync("client", Tip, 10);
        await Cluster.CommitAsync(new AtomicCommit().Workflow<Meal>().Start("soup", id: "commit"));
        await Cluster.CommitAsync(new AtomicCommit().RaiseEvent("commit", Tip, 20));
        Assert.True(await Client.Workflow<Meal>().StartOrSignalAsync("bread", "both", Tip, 30));

        var ends = await Task.WhenAll(EndAsync("client"), EndAsync("commit"), EndAsync("both"));
        Assert.Equal([13, 24, 35], ends.Select(end => end.ReadOutputAs<int>()));
    }

    [Fact]
    public async Task A_class_is_called_by_the_name_and_in_the_version_that_it_declares()
    {
        await DeployAsync(tasks => tasks.AddActivity<NewTax>().AddActivity<OldTax>().AddOrchestratorFunc("flow", async context =>
            $"{await context.Activity<OldTax>().CallAsync(100)} {await context.Activity<NewTax>().CallAsync(100)}"));

        await StartAsync();

        Assert.Equal("16 19", (await EndAsync()).ReadOutputAs<string>());
    }

    private sealed class Meal : TaskOrchestrator<string, int>
    {
        public override async Task<int> RunAsync(TaskOrchestrationContext context, string dish) =>
            await context.Workflow<Course>().CallAsync(dish) + await context.WaitForExternalEvent(Tip, TimeSpan.FromDays(1));
    }

    private sealed class Course : TaskOrchestrator<string, int>
    {
        public override Task<int> RunAsync(TaskOrchestrationContext context, string dish) => context.Activity<Price>().CallAsync(dish);
    }

    private sealed class Price : TaskActivity<string, int>
    {
        public override Task<int> RunAsync(TaskActivityContext context, string dish) => Task.FromResult(dish.Length);
    }

    [DurableTask("Tax", Version = "1")]
    private sealed class OldTax : TaskActivity<int, int>
    {
        public override Task<int> RunAsync(TaskActivityContext context, int net) => Task.FromResult(net * 16 / 100);
    }

    [DurableTask("Tax", Version = "2")]
    private sealed class NewTax : TaskActivity<int, int>
    {
        public override Task<int> RunAsync(TaskActivityContext context, int net) => Task.FromResult(net * 19 / 100);
    }
}
