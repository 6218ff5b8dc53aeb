using ActorCluster.Core.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class EarlyTurnTests : Deployments
{
    /// <summary>A busy machine can make any one turn too late, so the test repeats the workflow.</summary>
    [Fact]
    public async Task A_workflow_of_three_activities_takes_five_entries()
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.CallActivityAsync("step", "a");
            await context.CallActivityAsync("step", "b");
            await context.CallActivityAsync("step", "c");
        }));

        await Eventually.HoldsAsync("a workflow takes five entries", async () =>
        {
            var before = await EntriesAsync();
            Done.Clear();
            await EndAsync(await StartAsync());
            Assert.Equal("a, b, c", Steps);
            return await EntriesAsync() - before == 5;
        });
    }

    [Fact]
    public async Task Replays_see_the_times_and_results_of_early_turns_on_two_workers_while_events_arrive()
    {
        await DeployAsync(Tasks);
        await DeployAsync(Tasks, worker => worker.Configure(options => options.Concurrency.MaximumConcurrentOrchestrationWorkItems = 1));

        var ends = await Task.WhenAll(Enumerable.Range(0, 4).Select(async number => await EndAsync(await StartAsync($"w{number}"))));

        Assert.All(ends, end => Assert.Equal("20", end.SerializedOutput));
        Assert.Equal(80, Done.Count);

        void Tasks(DurableTaskRegistry tasks) => tasks
            .AddActivityFunc<string, string>("echo", EchoAsync)
            .AddOrchestratorFunc<int>("flow", async context =>
            {
                var matches = 0;
                for (var step = 0; step < 20; step++)
                {
                    var seen = $"{context.CurrentUtcDateTime:O} {context.NewGuid()} {step}";
                    matches += await context.CallActivityAsync<string>("echo", seen) == seen ? 1 : 0;
                }

                return matches;
            });

        async Task<string> EchoAsync(TaskActivityContext context, string input)
        {
            Done.Enqueue(input);
            await (input.EndsWith('7') ? Client.RaiseEventAsync(context.InstanceId, "noise") : Task.CompletedTask);
            return input;
        }
    }

    [Fact]
    public async Task Events_keep_their_order_through_continue_as_new_suspensions_and_a_reuse_of_the_ID()
    {
        await DeployAsync(tasks => tasks
            .AddActivityFunc<int, string>("raise", RaiseAsync)
            .AddOrchestratorFunc<string?, string>("flow", async (context, earlier) =>
            {
                var seen = earlier ?? "";
                for (var step = 0; step < 4; step++)
                {
                    seen += await context.CallActivityAsync<string>("raise", seen.Length);
                    await context.CallActivityAsync("step", new string('x', 3000));
                }

                if (earlier is null)
                {
                    context.ContinueAsNew(seen, preserveUnprocessedEvents: true);
                    return "";
                }

                var raised = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => context.WaitForExternalEvent<int>("odd")));
                return $"{seen} {string.Concat(raised)}";
            }));

        Assert.Equal("01234567 1357", (await EndAsync(await StartAsync())).ReadOutputAs<string>());
        await Client.PurgeInstanceAsync("a");
        Assert.Equal("01234567 1357", (await EndAsync(await StartAsync())).ReadOutputAs<string>());
        Assert.Equal(16, Done.Count);

        async Task<string> RaiseAsync(TaskActivityContext context, int number)
        {
            var id = context.InstanceId;
            await (number % 2 == 1 ? Client.RaiseEventAsync(id, "odd", number) : Client.SuspendInstanceAsync(id));
            await Client.ResumeInstanceAsync(id);
            return $"{number}";
        }
    }

    [Fact]
    public async Task A_result_is_recorded_although_its_turn_hangs()
    {
        var released = new TaskCompletionSource();
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.CallActivityAsync("step", "a");
            released.Task.Wait();
            await context.CallActivityAsync("step", "b");
        }));
        await StartAsync();
        await Eventually.HoldsAsync("the activity has run", () => Task.FromResult(Steps == "a"));

        await AwaitItemAsync("an ordinary turn has the result", item => item.Kind == WorkKind.Turn);
        released.SetResult();
        await EndAsync();

        Assert.Equal("a, b", Steps);
    }
}
