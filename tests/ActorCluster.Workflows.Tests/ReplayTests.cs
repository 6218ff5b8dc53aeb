using ActorCluster.Client;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[Collection(nameof(WorkflowHost))]
public sealed class ReplayTests(WorkflowHost host)
{
    [Fact]
    public async Task Unchanged_code_matches_waiting_completed_failed_and_terminated_instances_without_an_effect()
    {
        string[] ids = [await StartAsync(), await StartAsync(), await StartAsync(), await StartAsync()];
        await host.Client.RaiseEventAsync(ids[1], "shipped", true);
        await host.Client.RaiseEventAsync(ids[2], "shipped", false);
        await host.Client.TerminateInstanceAsync(ids[3]);
        await host.Clock.SettleAsync();
        var file = Path.GetTempFileName();
        var histories = host.Cluster.ExportWorkflowHistoriesAsync("test").Where(each => ids.Contains(each.InstanceId));
        await File.WriteAllLinesAsync(file, await histories.Select(each => each.ToJson()).ToListAsync());
        var activities = 0;

        var count = await WorkflowReplay.VerifyAsync(
            file, tasks => tasks.AddOrchestratorFunc("test", OrderAsync).AddActivityFunc("step", _ => activities++));

        File.Delete(file);
        Assert.Equal((4, 0), (count, activities));
        Assert.Equal(OrchestrationRuntimeStatus.Failed, (await host.GetAsync(ids[2])).RuntimeStatus);
        Assert.Equal(1, (await host.Cluster.Keys.GetAsync($"replay/{ids[1]}"))!.Version);
    }

    [Theory]
    [InlineData("renamed", "'step'")]
    [InlineData("added", "takes a step that the history does not have: activity 'more'")]
    [InlineData("returns", "returns where the instance still waits")]
    [InlineData("throws", "throws System.IO.IOException: no way")]
    [InlineData("missing", "No orchestrator task named 'test'")]
    public async Task A_change_is_reported_with_its_instance(string change, string reason)
    {
        var history = await host.Cluster.ExportWorkflowHistoryAsync(await StartAsync());

        var failure = await Assert.ThrowsAsync<WorkflowReplayException>(() => WorkflowReplay.VerifyAsync(
            history, tasks => tasks.AddOrchestratorFunc(change == "missing" ? "other" : "test", ChangedAsync)));

        Assert.Equal(history.InstanceId, Assert.Single(failure.Mismatches).InstanceId);
        Assert.Contains(reason, failure.Message);

        async Task ChangedAsync(TaskOrchestrationContext context)
        {
            await BeginAsync(context, change == "renamed" ? "renamed" : "step");
            await (change switch
            {
                "added" => context.CallActivityAsync("more"),
                "throws" => throw new IOException("no way"),
                _ => Task.CompletedTask,
            });
        }
    }

    [Fact]
    public async Task A_replay_of_nothing_or_of_another_file_fails()
    {
        var none = AsyncEnumerable.Empty<ExportedHistory>();
        var empty = await Assert.ThrowsAsync<WorkflowReplayException>(() => WorkflowReplay.VerifyAsync(none, _ => { }));
        Assert.Contains("no history", empty.Message);
        Assert.Throws<FormatException>(() => ExportedHistory.Parse("""{"events": []}"""));
        var missing = await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.ExportWorkflowHistoryAsync("missing"));
        Assert.Equal(ErrorCodes.NotFound, missing.Code);
    }

    private static async Task BeginAsync(TaskOrchestrationContext context, string activity)
    {
        await context.CallActivityAsync(activity, "charge");
        await context.CommitAsync(new AtomicCommit().PutValue($"replay/{context.InstanceId}", 1));
        await using (await context.Entities.LockEntitiesAsync(new EntityInstanceId("stock", context.InstanceId)))
        {
            await context.CallActivityAsync(activity, "reserve");
        }
    }

    private static Task<int> OrderAsync(TaskOrchestrationContext context) => context.WithCompensationAsync(async undo =>
    {
        undo.Add("refund", () => context.CallActivityAsync("step", "refund"));
        await BeginAsync(context, "step");
        return await context.WaitForExternalEvent<bool>("shipped") ? 1 : throw new IOException("it is lost");
    });

    private Task<string> StartAsync() => host.StartAsync(OrderAsync);
}
