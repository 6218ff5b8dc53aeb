using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>A scope moves no step and no decision to another space. Code that expects that must not change its own space instead.</summary>
public sealed class ForeignScopeTests : Deployments
{
    [Theory]
    [InlineData("decision", "default")]
    [InlineData("decision", "orders")]
    [InlineData("commit", "orders")]
    [InlineData("child", "orders")]
    [InlineData("activity", "orders")]
    [InlineData("entity", "orders")]
    [InlineData("inside a decision", "default")]
    [InlineData("inside a decision", "orders")]
    public async Task A_workflow_cannot_take_a_step_in_the_scope_of_another_space(string step, string own)
    {
        await RunAsync(step, own, entered: "stock", BeginsWith.Defaults10);

        using var scope = SpaceScope.Enter(own);
        Assert.Contains("in the scope of 'stock'", (await EndAsync()).FailureDetails?.ErrorMessage);
        Assert.Null(await ShelfInAsync(own));
        Assert.Null(await ShelfInAsync("stock"));
        Assert.Empty(Done);
    }

    [Theory]
    [InlineData("default", "default", BeginsWith.Defaults10)]
    [InlineData("orders", "orders", BeginsWith.Defaults10)]
    [InlineData("orders", "stock", BeginsWith.Defaults0)]
    public async Task A_workflow_may_enter_its_own_space_and_with_earlier_defaults_any(string own, string entered, BeginsWith defaults)
    {
        await RunAsync("decision", own, entered, defaults);

        using var scope = SpaceScope.Enter(own);
        Assert.Null((await EndAsync()).FailureDetails);
        Assert.Equal(new(1), await ShelfInAsync(own));
    }

    [Theory]
    [InlineData("update")]
    [InlineData("load")]
    [InlineData("put")]
    public async Task The_function_of_a_commit_cannot_go_on_in_the_scope_of_another_space(string call)
    {
        await Cluster.Spaces.CreateAsync("stock");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]);
            using var scope = SpaceScope.Enter("stock");
            await (call switch
            {
                "update" => commit.UpdateAsync<Shelf>("cups", _ => [new Filled(1)]),
                "load" => commit.LoadAsync<Shelf>("cups"),
                _ => (Task)Task.FromResult(commit.Put("cups", "1")),
            });
        }));

        Assert.Contains("in the scope of 'stock'", refusal.Message);
        Assert.Null(await ShelfInAsync("default"));
    }

    [Fact]
    public async Task A_commit_that_names_its_space_works_in_any_scope()
    {
        await Cluster.Spaces.CreateAsync("stock");
        using var scope = SpaceScope.Enter("default");

        await Cluster.InSpace("stock").CommitAsync(commit => commit.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]));

        Assert.Equal(new(1), await ShelfInAsync("stock"));
    }

    private static async Task TakeAsync(TaskOrchestrationContext context, string step, string entered)
    {
        if (step == "inside a decision")
        {
            await context.CommitAsync("fill", async commit =>
            {
                using var inner = SpaceScope.Enter(entered);
                await commit.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]);
            });
            return;
        }

        using var scope = SpaceScope.Enter(entered);
        await (step switch
        {
            "decision" => context.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]),
            "commit" => context.CommitAsync(new AtomicCommit().Put("tea", "1")),
            "child" => context.CallSubOrchestratorAsync("child"),
            "entity" => context.Entities.SignalEntityAsync(new EntityInstanceId("shelf", "tea"), "fill"),
            _ => context.CallActivityAsync("step", "fill"),
        });
    }

    private Task<Shelf?> ShelfInAsync(string space) => Cluster.InSpace(space).CommitAsync(commit => commit.LoadAsync<Shelf>("tea"));

    private async Task RunAsync(string step, string own, string entered, BeginsWith defaults)
    {
        await Cluster.Spaces.CreateAsync("stock");
        await Cluster.Spaces.CreateAsync("orders");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => Node.CreateClient());
        var worker = builder.Services.AddService("shelves", defaults).CopyMessages().AddWorkflows(tasks => tasks
            .AddOrchestratorFunc("flow", context => TakeAsync(context, step, entered))
            .AddOrchestratorFunc("child", context => context.CallActivityAsync("step", "child"))
            .AddActivityFunc<string>("step", (_, name) => Done.Enqueue(name)));
        if (own != "default")
        {
            worker.InSpaces(own);
        }

        using var host = builder.Build();
        await Task.Run(() => host.StartAsync());
        using (SpaceScope.Enter(own))
        {
            await StartAsync();
            await EndAsync();
        }

        await host.StopAsync();
    }
}
