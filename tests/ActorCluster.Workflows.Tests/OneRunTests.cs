using ActorCluster.Client;
using ActorCluster.Workflows;
using DurableTask.Core.Exceptions;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;
using TaskFailedException = Microsoft.DurableTask.TaskFailedException;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>An ID runs once for as long as its instance is kept.</summary>
public sealed class OneRunTests : Deployments
{
    private static readonly StartOrchestrationOptions Payment = new("a");

    [Theory]
    [InlineData(42, false)]
    [InlineData(42, true)]
    [InlineData(-1, false)]
    public async Task A_repeated_start_returns_the_ID_and_runs_nothing_before_or_after_the_end(int total, bool isFirstInCommit)
    {
        Task first = isFirstInCommit
            ? Cluster.CommitAsync(new AtomicCommit().Workflow<Pay>().Start(total, "a"))
            : Client.Workflow<Pay>().StartAsync(total, Payment);
        await first;
        Assert.Equal("a", await Client.Workflow<Pay>().StartAsync(total, Payment));
        await DeployPaymentsAsync();
        await EndAsync();

        Assert.Equal("a", await Client.Workflow<Pay>().StartAsync(total, Payment));

        await EndAsync();
        Assert.Equal($"charge {total}", Steps);
    }

    [Fact]
    public async Task Another_input_or_workflow_is_a_conflict_until_the_instance_is_purged()
    {
        await DeployPaymentsAsync();
        await EndAsync(await Client.Workflow<Pay>().StartAsync(42, Payment));

        Assert.Contains("has another input", await ConflictOfAsync(() => Client.Workflow<Pay>().StartAsync(43, Payment)));
        Assert.Contains("belongs to another workflow", await ConflictOfAsync(() => Client.Workflow<Rounds>().StartAsync(42, Payment)));

        await Client.PurgeInstanceAsync("a");
        await EndAsync(await Client.Workflow<Pay>().StartAsync(43, Payment));
        Assert.Equal("charge 42, charge 43", Steps);
    }

    [Fact]
    public async Task A_repeat_is_compared_with_the_first_input_after_a_continue_as_new()
    {
        await DeployPaymentsAsync();
        await EndAsync(await Client.Workflow<Rounds>().StartAsync(2, Payment));

        Assert.Equal("a", await Client.Workflow<Rounds>().StartAsync(2, Payment));
        Assert.Contains("has another input", await ConflictOfAsync(() => Client.Workflow<Rounds>().StartAsync(1, Payment)));
        Assert.Equal("round 2, round 1", Steps);
    }

    [Fact]
    public async Task A_reuse_policy_and_the_plain_SDK_start_an_ID_again()
    {
        await DeployPaymentsAsync();
        await EndAsync(await Client.Workflow<Pay>().StartAsync(1, Payment));

        await EndAsync(await Client.Workflow<Pay>().StartAsync(2, Payment.WithDedupeStatuses(OrchestrationRuntimeStatus.Running)));
        await EndAsync(await Client.ScheduleNewOrchestrationInstanceAsync(nameof(Pay), 3, Payment));

        Assert.Equal("charge 1, charge 2, charge 3", Steps);
    }

    [Fact]
    public async Task A_typed_child_runs_again_for_its_own_parent_but_not_for_another()
    {
        await DeployAsync(tasks => tasks.AddOrchestrator<Pay>().AddOrchestratorFunc("flow", async context =>
        {
            var options = new SubOrchestrationOptions(instanceId: "payment");
            await Assert.ThrowsAsync<TaskFailedException>(() => context.Workflow<Pay>().CallAsync(-1, options));
            return await context.Workflow<Pay>().CallAsync(42, options);
        }));

        Assert.Equal(OrchestrationRuntimeStatus.Completed, (await EndAsync(await StartAsync("a"))).RuntimeStatus);
        var other = await EndAsync(await StartAsync("b"));

        Assert.Equal("charge -1, charge 42", Steps);
        Assert.Contains("exists already, and is no child of 'b'", other.FailureDetails!.ErrorMessage);
    }

    [Fact]
    public async Task Each_round_of_a_continue_as_new_gets_another_GUID()
    {
        const int Count = 200;
        await DeployAsync(tasks => tasks.AddOrchestratorFunc<List<Guid>, int>("ids", (context, ids) =>
        {
            ids.Add(context.NewGuid());
            if (ids.Count < Count)
            {
                context.ContinueAsNew(ids);
            }

            return Task.FromResult(ids.Distinct().Count());
        }));

        await Client.ScheduleNewOrchestrationInstanceAsync("ids", new List<Guid>(), Payment);

        Assert.Equal(Count, (await EndAsync()).ReadOutputAs<int>());
    }

    private static async Task<string> ConflictOfAsync(Func<Task> start) =>
        (await Assert.ThrowsAsync<OrchestrationAlreadyExistsException>(start)).Message;

    private Task DeployPaymentsAsync() => DeployAsync(tasks => tasks.AddOrchestrator<Pay>().AddOrchestrator<Rounds>());

    private sealed class Pay : TaskOrchestrator<int, bool>
    {
        public override async Task<bool> RunAsync(TaskOrchestrationContext context, int total)
        {
            await context.CallActivityAsync("step", $"charge {total}");
            return total >= 0 ? true : throw new InvalidOperationException("the total is negative");
        }
    }

    private sealed class Rounds : TaskOrchestrator<int, bool>
    {
        public override async Task<bool> RunAsync(TaskOrchestrationContext context, int left)
        {
            await context.CallActivityAsync("step", $"round {left}");
            if (left > 1)
            {
                context.ContinueAsNew(left - 1);
            }

            return true;
        }
    }
}
