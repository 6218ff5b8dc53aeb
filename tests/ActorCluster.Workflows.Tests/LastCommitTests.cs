using ActorCluster.Client;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class LastCommitTests : Deployments
{
    [Fact]
    public async Task A_last_commit_leaves_an_ordinary_history()
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.CommitLastAsync(new AtomicCommit().PutValue("paid", 5), "pay");
            context.SetCustomStatus("paid");
            return 7;
        }));

        var end = await EndAsync(await StartAsync());

        Assert.Equal((7, "paid"), (end.ReadOutputAs<int>(), end.ReadCustomStatusAs<string>()));
        Assert.NotNull(await Cluster.Keys.GetAsync("paid"));
        Assert.Equal(1, await WorkflowReplay.VerifyAsync(
            Cluster.ExportWorkflowHistoriesAsync("flow"),
            tasks => tasks.AddOrchestratorFunc("flow", context => context.CommitAsync("pay", new AtomicCommit().PutValue("paid", 5)))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_refused_commit_throws_and_the_code_after_it_has_no_effect(bool ships)
    {
        await Cluster.Keys.PutAsync("paid", "1");
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            try
            {
                await context.CommitLastAsync(new AtomicCommit().IfMissing("paid").PutValue("paid", 5));
                await (ships ? context.CallActivityAsync("step", "ship") : Task.CompletedTask);
                return "paid";
            }
            catch (ActorClusterException refusal)
            {
                return refusal.Code;
            }
        }));

        Assert.Equal((ErrorCodes.Conflict, ""), ((await EndAsync(await StartAsync())).ReadOutputAs<string>(), Steps));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 5000)]
    [InlineData(true, 1)]
    public async Task An_instance_that_fails_by_its_commit_does_not_show_the_status_after_it(bool ships, int outputLength)
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.CommitLastAsync(new AtomicCommit().IfExists("order").PutValue("paid", 5));
            context.SetCustomStatus("paid");
            await (ships ? context.CallActivityAsync("step", "ship") : Task.CompletedTask);
            return new string('x', outputLength);
        }));

        var end = await EndAsync(await StartAsync());

        Assert.Equal((OrchestrationRuntimeStatus.Failed, null), (end.RuntimeStatus, end.SerializedCustomStatus));
    }

    [Fact]
    public async Task Commits_that_are_not_last_and_their_parallel_steps_happen_once()
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            for (var round = 0; round < 3; round++)
            {
                var commit = new AtomicCommit().IfMissing($"{round}").PutValue($"{round}", true);
                await Task.WhenAll(context.CommitLastAsync(commit), context.CallActivityAsync("step", $"{round}"));
            }

            await context.CommitLastAsync(new AtomicCommit().IfMissing("end").PutValue("end", true));
            return new string('x', 5000);
        }));

        Assert.Equal((5000, "0, 1, 2"), ((await EndAsync(await StartAsync())).ReadOutputAs<string>()!.Length, Steps));
    }
}
