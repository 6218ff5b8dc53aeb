using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[Collection(nameof(WorkflowHost))]
public sealed class CompensationTests(WorkflowHost host)
{
    [Fact]
    public async Task Steps_that_succeed_are_not_undone()
    {
        var id = await host.StartAsync(context => StepsAsync(context, "a1", "a2"));

        Assert.Equal(("a1, a2", 2), (host.StepsOf(id), (await host.GetAsync(id)).ReadOutputAs<int>()));
    }

    [Fact]
    public async Task A_failure_undoes_the_steps_so_far_in_reverse_and_then_fails_the_workflow()
    {
        host.Broken["b3"] = true;

        var id = await host.StartAsync(context => StepsAsync(context, "b1", "b2", "b3", "b4"));

        Assert.Equal("b1, b2, b3, undo b3, undo b2, undo b1", host.StepsOf(id));
        Assert.Contains("b3 is broken", (await host.GetAsync(id)).FailureDetails?.ErrorMessage);
    }

    [Theory]
    [InlineData("c", false, "undo c2, undo c1")]
    [InlineData("d", true, "undo d1")]
    public async Task A_compensation_that_keeps_failing_is_stuck_until_an_operator_retries_or_skips_it(string step, bool skips, string rest)
    {
        host.Broken[$"{step}2"] = host.Broken[$"undo {step}2"] = true;
        var id = await host.StartAsync(context => StepsAsync(context, $"{step}1", $"{step}2"));
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(1));
        var before = $"{step}1, {step}2, undo {step}2, undo {step}2, undo {step}2";
        Assert.Equal(before, host.StepsOf(id));
        Assert.Matches($"'revert {step}2' failed 3 times: .*undo {step}2 is broken", Assert.Single(await host.ParkedAsync(id)).Reason);

        host.Broken[$"undo {step}2"] = skips;
        await host.Node.Replica.WorkflowService.ExecuteAsync(new RetryParkedWork(id) { Skips = skips }, default);
        await host.Clock.SettleAsync();

        Assert.Equal($"{before}, {rest}", host.StepsOf(id));
        Assert.Equal(OrchestrationRuntimeStatus.Failed, (await host.GetAsync(id)).RuntimeStatus);
        Assert.Empty(await host.ParkedAsync(id));
    }

    [Fact]
    public async Task A_compensation_that_comes_after_its_scope_is_refused()
    {
        var id = await host.StartAsync(async context =>
        {
            (await context.WithCompensationAsync(scope => Task.FromResult(scope))).Add("late", () => Task.CompletedTask);
            return 0;
        });

        Assert.Contains("'late' was added after its scope had ended", (await host.GetAsync(id)).FailureDetails?.ErrorMessage);
    }

    private static Task<int> StepsAsync(TaskOrchestrationContext context, params string[] steps) => context.WithCompensationAsync(
        async undo =>
        {
            foreach (var step in steps)
            {
                undo.Add($"revert {step}", () => context.CallActivityAsync("step", $"undo {step}"));
                await context.CallActivityAsync("step", step);
            }

            return steps.Length;
        },
        maxAttempts: 3);
}
