using ActorCluster.Client;
using ActorCluster.Tests.Harness;
using ActorCluster.TestSupport;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The first turn after a commit's start. Only later instances run it early, and a busy machine skips some.</summary>
public sealed class FirstTurnTests : ServiceDeployments
{
    private int _number;
    private int _runs;

    [Fact]
    public async Task A_commit_and_an_activity_take_two_entries_and_a_replay_sees_what_the_early_run_has_seen()
    {
        await DeployServiceAsync(Tasks);

        await Eventually.HoldsAsync("a workflow takes two entries", async () =>
        {
            var before = await EntriesAsync();
            var id = $"{++_number}";
            await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", "tea", id));
            Assert.Equal("true", (await EndAsync(id)).SerializedOutput);
            return await EntriesAsync() - before == 2;
        });

        Assert.Equal(_number, await WorkflowReplay.VerifyAsync(Cluster.ExportWorkflowHistoriesAsync("flow"), Tasks));

        static void Tasks(DurableTaskRegistry tasks) => tasks.AddActivityFunc<string, string>("echo", (_, text) => text)
            .AddOrchestratorFunc<string, bool>("flow", async (context, input) =>
            {
                var seen = $"{context.InstanceId} {context.Version} {context.CurrentUtcDateTime:O} {context.NewGuid()} {input}";
                return await context.CallActivityAsync<string>("echo", seen) == seen;
            });
    }

    [Fact]
    public async Task A_commit_that_fails_or_is_a_repeat_takes_no_step()
    {
        await DeployStepAsync();
        await Cluster.CommitAsync("once", new AtomicCommit().StartWorkflow("flow", "first", "a"));
        await EndAsync();

        await Assert.ThrowsAsync<ActorClusterException>(() => Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", "taken", "a")));
        await Client.PurgeInstanceAsync("a");
        Assert.True((await Cluster.CommitAsync("once", new AtomicCommit().StartWorkflow("flow", "repeat", "a"))).IsRepeat);

        await Clock.SettleAsync();
        Assert.Equal("first", Steps);
        Assert.Null(await Client.GetInstanceAsync("a"));
    }

    [Fact]
    public async Task A_commit_returns_its_offsets_and_its_workflow_sees_the_id_that_it_has_got()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context => Task.FromResult(context.InstanceId)));
        for (var offset = 1; offset <= 6; offset++)
        {
            var commit = new AtomicCommit().StartWorkflow("flow").Publish("notes", NewEvent.Of("note", "k", offset));
            var result = await (offset % 2 == 0 ? Cluster.CommitAsync($"request-{offset}", commit) : Cluster.CommitAsync(commit));

            Assert.Equal(offset, Assert.Single(result.Batches).LastOffset);
            Assert.Equal(result.WorkflowIds[0], (await EndAsync(result.WorkflowIds[0])).ReadOutputAs<string>());
        }
    }

    [Fact]
    public async Task A_timer_counts_from_the_clock_of_a_test()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context => Task.FromResult(context.CurrentUtcDateTime)));
        foreach (var id in new[] { "a", "b", "c" })
        {
            var before = Clock.Now.UtcDateTime;
            await Clock.AdvanceAsync(TimeSpan.FromMilliseconds(800));
            await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", id: id));

            Assert.InRange((await EndAsync(id)).ReadOutputAs<DateTime>(), before.AddMilliseconds(400), DateTime.MaxValue);
        }
    }

    [Fact]
    public async Task A_workflow_that_begins_with_a_decision_runs_early_only_once()
    {
        await DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", context =>
        {
            Interlocked.Add(ref _runs, context.IsReplaying ? 0 : 1);
            return context.UpdateAsync<Shelf>("cups", _ => [new Filled(1)]);
        }));
        foreach (var id in new[] { "a", "b", "c", "d", "e" })
        {
            await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", id: id));
            await EndAsync(id);
        }

        Assert.InRange(_runs, 5, 7);
        Assert.Equal(5, (await Cluster.CommitAsync(commit => commit.LoadAsync<Shelf>("cups")))!.Left);
    }

    private Task DeployStepAsync() => DeployServiceAsync(
        tasks => tasks.AddOrchestratorFunc<string>("flow", (context, step) => context.CallActivityAsync("step", step)));
}
