using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

/// <summary>What orchestrator code can do.</summary>
[Collection(nameof(SdkNode))]
public sealed class OrchestrationTests(SdkNode node)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private DurableTaskClient Client => node.Client;

    [Fact]
    public async Task Activities_run_in_a_loop_and_in_parallel()
    {
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc<int, int>("double", (_, number) => 2 * number)
            .AddOrchestratorFunc<int, int[]>("doubling", async (context, number) =>
            {
                for (var round = 0; round < 3; round++)
                {
                    number = await context.CallActivityAsync<int>("double", number);
                }

                return await Task.WhenAll(Enumerable.Range(number, 3).Select(each => context.CallActivityAsync<int>("double", each)));
            }));

        Assert.Equal(new[] { 16, 18, 20 }, await Client.RunAsync<int[]>("doubling", 1));
    }

    [Fact]
    public async Task A_retry_policy_repeats_an_activity_and_the_last_failure_can_be_caught()
    {
        var calls = 0;
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc("decline", int (_) =>
                throw new FormatException($"call {Interlocked.Increment(ref calls)}", new IOException("inner")))
            .AddOrchestratorFunc("retrying", async context =>
            {
                try
                {
                    await context.CallActivityAsync("decline", TaskOptions.FromRetryPolicy(new RetryPolicy(3, Moment)));
                    return "no failure";
                }
                catch (TaskFailedException failure) when (failure.FailureDetails.IsCausedBy<FormatException>())
                {
                    return $"{failure.FailureDetails.ErrorMessage}, {failure.FailureDetails.InnerFailure?.ErrorMessage}";
                }
            }));

        Assert.Equal("call 3, inner", await Client.RunAsync<string>("retrying"));
    }

    [Fact]
    public async Task An_uncaught_exception_fails_the_instance_with_its_details()
    {
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddOrchestratorFunc("throwing", int (_) => throw new InvalidDataException("no such customer")));

        var ended = await Client.RunToEndAsync("throwing");

        Assert.Equal(OrchestrationRuntimeStatus.Failed, ended.RuntimeStatus);
        Assert.Equal(typeof(InvalidDataException).FullName, ended.FailureDetails?.ErrorType);
        Assert.Equal("no such customer", ended.FailureDetails?.ErrorMessage);
        Assert.Contains(nameof(OrchestrationTests), ended.FailureDetails?.StackTrace);
    }

    [Fact]
    public async Task A_timer_fires_no_earlier_than_it_is_due_and_a_canceled_one_holds_nothing_up()
    {
        await using var worker = await node.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("sleeping", async context =>
        {
            using var cancellation = new CancellationTokenSource();
            var began = context.CurrentUtcDateTime;
            await Task.WhenAny(context.CreateTimer(TimeSpan.FromDays(1), cancellation.Token), context.CreateTimer(4 * Moment, default));
            cancellation.Cancel();
            return context.CurrentUtcDateTime - began;
        }));

        Assert.InRange(await Client.RunAsync<TimeSpan>("sleeping"), 4 * Moment, ServedNode.Patience);
    }

    [Fact]
    public async Task Events_arrive_in_order_whether_they_come_before_or_after_the_wait()
    {
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("voting");
        await Client.RaiseEventAsync(id, "vote", "a");
        await Client.RaiseEventAsync(id, "vote", "b");
        await using var worker = await node.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("voting", async context =>
        {
            await context.WaitForExternalEvent<string>("open");
            var votes = "";
            while (votes.Length < 3)
            {
                votes += await context.WaitForExternalEvent<string>("vote");
                context.SetCustomStatus(votes);
            }

            return votes;
        }));

        await Client.RaiseEventAsync(id, "open");
        await Eventually.HoldsAsync(
            "the status shows two votes", async () => (await Client.GetInstanceAsync(id, true))?.ReadCustomStatusAs<string>() == "ab");
        await Client.RaiseEventAsync(id, "vote", "c");

        Assert.Equal("abc", await Client.OutputOfAsync<string>(id));
    }

    [Fact]
    public async Task A_child_returns_its_result_or_its_failure_and_can_signal_its_parent()
    {
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddOrchestratorFunc<int, int>("child", (context, divisor) =>
            {
                context.SendEvent(context.Parent!.InstanceId, "hello", $"{context.InstanceId} of {context.Parent.Name}");
                return 12 / divisor;
            })
            .AddOrchestratorFunc("parent", async context =>
            {
                var result = await context.CallSubOrchestratorAsync<int>("child", 4, new SubOrchestrationOptions(instanceId: "eldest"));
                var hello = await context.WaitForExternalEvent<string>("hello");
                try
                {
                    return $"{await context.CallSubOrchestratorAsync<int>("child", 0)}";
                }
                catch (TaskFailedException failure)
                {
                    return $"{result}, {hello}, {failure.FailureDetails.ErrorType}";
                }
            }));

        Assert.Equal("3, eldest of parent, System.DivideByZeroException", await Client.RunAsync<string>("parent"));
    }

    [Fact]
    public async Task Continuing_as_new_empties_the_history_and_keeps_unprocessed_events()
    {
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("summing", 0);
        foreach (var number in new[] { 1, 2, 3, 4, 0 })
        {
            await Client.RaiseEventAsync(id, "add", number);
        }

        await using var worker = await node.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc<int, int>("summing", async (context, sum) =>
        {
            if (await context.WaitForExternalEvent<int>("add") is not 0 and var number)
            {
                context.ContinueAsNew((10 * sum) + number);
            }

            return sum;
        }));

        Assert.Equal(1234, await Client.OutputOfAsync<int>(id));
        var history = await Client.GetOrchestrationHistoryAsync(id);
        Assert.Equal("0", Assert.Single(history.OfType<global::DurableTask.Core.History.EventRaisedEvent>()).Input);
    }

    [Fact]
    [Long]
    public async Task A_wait_for_an_event_ends_at_its_timeout()
    {
        await using var worker = await node.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("impatient", async context =>
        {
            try
            {
                return await context.WaitForExternalEvent<string>("never", Moment);
            }
            catch (OperationCanceledException)
            {
                return "timed out";
            }
        }));

        Assert.Equal("timed out", await Client.RunAsync<string>("impatient"));
    }

    [Fact]
    [Long]
    public async Task A_retry_policy_repeats_a_child_under_the_same_ID()
    {
        var calls = 0;
        var options = new SubOrchestrationOptions(TaskRetryOptions.FromRetryPolicy(new RetryPolicy(3, Moment)), "repeated-child");
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc("third-time", _ => Interlocked.Increment(ref calls) < 3 ? throw new IOException() : calls)
            .AddOrchestratorFunc("flaky-child", context => context.CallActivityAsync<int>("third-time"))
            .AddOrchestratorFunc("patient-parent", context => context.CallSubOrchestratorAsync<int>("flaky-child", options)));

        Assert.Equal(3, await Client.RunAsync<int>("patient-parent"));
    }
}
