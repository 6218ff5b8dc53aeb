using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class ScopedWorkerTests
{
    [Fact]
    public async Task A_worker_that_starts_in_a_scope_responds_in_the_space_that_its_work_comes_from()
    {
        await using var node = await ActorClusterTestHost.StartAsync(_ => { });
        await node.Cluster.Spaces.CreateAsync("acme");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services.AddSingleton(node.Cluster).CopyMessages().AddWorkflows(tasks => tasks
            .AddActivityFunc<string, string?>("space", (_, _) => SpaceScope.Current)
            .AddOrchestratorFunc<string>("flow", context => context.CallActivityAsync<string>("space", "")));
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<DurableTaskClient>();

        using var scope = SpaceScope.Enter("acme");
        await Task.Run(() => host.StartAsync());
        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow");

        await Eventually.HoldsAsync("the workflow has its result", async () =>
            (await client.GetInstanceAsync(id, getInputsAndOutputs: true))!.SerializedOutput == "\"acme\"");
    }
}
