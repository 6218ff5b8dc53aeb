using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class RetryInputTests : Deployments
{
    private static readonly TaskOptions Policy = TaskOptions.FromRetryPolicy(new(3, TimeSpan.FromSeconds(1)));
    private static readonly TaskOptions Handler = TaskOptions.FromRetryHandler(retry => retry.LastAttemptNumber < 3);

    [Theory]
    [InlineData("activity", true)]
    [InlineData("activity", false)]
    [InlineData("child", true)]
    [InlineData("child", false)]
    [InlineData("fallback", true)]
    public async Task Each_attempt_gets_the_input_that_its_call_had(string kind, bool hasPolicy)
    {
        var options = hasPolicy ? Policy : Handler;
        await DeployAsync(tasks => tasks
            .AddActivity(new Send(page =>
            {
                Done.Enqueue(string.Join(' ', page));
                return Done.Count > 1;
            }))
            .AddOrchestrator<Forward>()
            .AddOrchestratorFunc("flow", context =>
            {
                List<int> page = [1, 2];
                var call = kind switch
                {
                    "activity" => context.Activity<Send>().CallAsync(page, options),
                    "child" => context.Workflow<Forward>().CallAsync(page, options),
                    _ => context.Activity<Send>().CallOrFallBackAsync(page, () => Task.FromResult(false), options),
                };
                page.Clear();
                page.Add(3);
                return call;
            }));

        await StartAsync();
        await Clock.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.True((await EndAsync()).ReadOutputAs<bool>());
        Assert.Equal("1 2, 1 2", Steps);
    }

    private sealed class Send(Predicate<List<int>> succeeds) : TaskActivity<List<int>, bool>
    {
        public override Task<bool> RunAsync(TaskActivityContext context, List<int> page) =>
            succeeds(page) ? Task.FromResult(true) : throw new IOException("the mail server is busy");
    }

    private sealed class Forward : TaskOrchestrator<List<int>, bool>
    {
        public override Task<bool> RunAsync(TaskOrchestrationContext context, List<int> page) => context.Activity<Send>().CallAsync(page);
    }
}
