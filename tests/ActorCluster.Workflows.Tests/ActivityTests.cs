using ActorCluster.Client;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class ActivityTests : Deployments
{
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData("timeout")]
    [InlineData("heartbeat")]
    public async Task A_timeout_fails_the_activity_and_cancels_its_token(string kind)
    {
        var options = kind == "timeout" ? new TaskOptions().WithTimeout(Brief) : new TaskOptions().WithHeartbeatTimeout(Brief);
        await DeployAsync(tasks => tasks.AddActivityFunc("work", RunUntilCanceledAsync).AddOrchestratorFunc("flow", async context =>
        {
            var failure = await Assert.ThrowsAsync<TaskFailedException>(() => context.CallActivityAsync("work", options));
            await context.WaitForExternalEvent<bool>("end");
            return failure.FailureDetails.IsCausedBy<TimeoutException>();
        }));
        await StartAsync();

        await Eventually.HoldsAsync("the token is canceled", () => Steps == "canceled");
        await Client.RaiseEventAsync("a", "end", true);
        Assert.True((await EndAsync()).ReadOutputAs<bool>());
    }

    [Fact]
    public async Task A_heartbeat_reaches_the_cluster_and_a_termination_cancels_the_activity()
    {
        await DeployAsync(tasks => tasks
            .AddOrchestratorFunc("flow", context => context.CallActivityAsync("work"))
            .AddActivityFunc("work", context =>
            {
                context.Heartbeat();
                return RunUntilCanceledAsync(context);
            }));
        await StartAsync();

        await AwaitItemAsync("the heartbeat is stored", item => item.HeartbeatUnixMs > 0);
        await Client.TerminateInstanceAsync("a");
        await Eventually.HoldsAsync("the token is canceled", () => Steps == "canceled");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_oversized_result_or_exception_runs_the_compensations(bool throws)
    {
        var huge = new string('x', 2 << 20);
        await DeployAsync(tasks => tasks
            .AddActivityFunc("work", _ => throws ? throw new IOException(huge) : huge)
            .AddOrchestratorFunc("flow", context => context.WithCompensationAsync(undo =>
            {
                undo.Add("refund", () => context.CallActivityAsync("step", "refund"));
                return context.CallActivityAsync<string>("work");
            })));
        await StartAsync();

        Assert.Contains("max-payload-bytes", (await EndAsync()).FailureDetails?.ErrorMessage);
        Assert.Equal("refund", Steps);
    }

    [Theory]
    [InlineData("activity", 1100 << 10)]
    [InlineData("activity", 5 << 20)]
    [InlineData("child", 1100 << 10)]
    [InlineData("commit", 900 << 10)]
    public async Task An_oversized_input_runs_the_compensations(string call, int bytes)
    {
        var huge = new string('x', bytes);
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", context => context.WithCompensationAsync(undo =>
        {
            undo.Add("refund", () => context.CallActivityAsync("step", "refund"));
            return call switch
            {
                "activity" => context.CallActivityAsync("step", huge),
                "child" => context.CallSubOrchestratorAsync("child", huge),
                _ => context.CommitAsync(new AtomicCommit().Put("k", huge)),
            };
        })));
        await StartAsync();

        Assert.Contains("bytes in the input of action 0", (await EndAsync()).FailureDetails?.ErrorMessage);
        Assert.Equal("refund", Steps);
    }

    [Fact]
    public async Task An_entity_that_outgrows_its_limit_fails_the_call_also_behind_a_signal()
    {
        var id = new EntityInstanceId(nameof(Notes), "1");
        await DeployAsync(tasks => tasks.AddEntity<Notes>(nameof(Notes)).AddOrchestratorFunc("flow", async context =>
        {
            await context.Entities.SignalEntityAsync(id, nameof(Notes.Add), 2 << 20);
            var failure = await Record.ExceptionAsync(() => context.Entities.CallEntityAsync(id, nameof(Notes.Add), 2 << 20));
            var length = await context.Entities.CallEntityAsync<int>(id, nameof(Notes.Add), 3);
            return $"{(failure as EntityOperationFailedException)?.FailureDetails.ErrorType} {length}";
        }));

        Assert.Equal("LimitExceeded 3", (await EndAsync(await StartAsync())).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_compensation_waits_for_a_step_that_a_timer_has_overtaken()
    {
        var finish = await DeployChargeAsync(async context =>
        {
            await Task.WhenAny(context.CallActivityAsync("charge"), context.CreateTimer(Brief, CancellationToken.None));
            throw new TimeoutException();
        });

        await AwaitItemAsync("the refund is held", item => item.Cause == WorkCause.AwaitsStep);
        finish.SetResult();
        Assert.Equal((OrchestrationRuntimeStatus.Failed, "charge, refund"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    [Fact]
    public async Task A_compensation_runs_again_after_a_step_that_has_outlived_its_timeout()
    {
        var finish = await DeployChargeAsync(context => context.CallActivityAsync("charge", new TaskOptions().WithTimeout(Brief)));
        await AwaitItemAsync("the refund is held", item => item.Cause == WorkCause.AwaitsStep);
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((OrchestrationRuntimeStatus.Failed, "refund"), ((await EndAsync()).RuntimeStatus, Steps));

        finish.SetResult();
        await Eventually.HoldsAsync("the refund has run again", () => Steps == "refund, charge, refund");
    }

    [Theory]
    [InlineData("timer")]
    [InlineData("event")]
    [InlineData("activity")]
    [InlineData("polling")]
    public async Task A_cancellation_runs_the_compensations_from_the_inside_out_whatever_the_steps_await(string awaited)
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", context => context.WithCompensationAsync(async outer =>
        {
            outer.Add("release", () => context.CallActivityAsync("step", "release"));
            await context.WithCompensationAsync(async inner =>
            {
                inner.Add("refund", async () => await context.CallActivityAsync("step", await context.WaitForExternalEvent<string>("ok")));
                await context.CallActivityAsync("step", "charge");
                await (awaited switch
                {
                    "timer" => context.CreateTimer(TimeSpan.FromDays(1), CancellationToken.None),
                    "event" => context.WaitForExternalEvent<bool>("never"),
                    "activity" => context.CallActivityAsync("misspelled"),
                    _ => PollAsync(context),
                });
                await context.CallActivityAsync("step", "ship");
            });
        })));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await Clock.AdvanceAsync(TimeSpan.FromDays(2));
        await Client.RaiseEventAsync("a", "ok", "refund");

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "charge, refund, release"), ((await EndAsync()).RuntimeStatus, Steps));

        static async Task PollAsync(TaskOrchestrationContext context)
        {
            while (await Record.ExceptionAsync(() => context.CallActivityAsync("misspelled")) is not null)
            {
                await context.CreateTimer(TimeSpan.FromHours(10), CancellationToken.None);
            }
        }
    }

    [Fact]
    public async Task A_rewind_repeats_the_failed_branches_of_a_fan_out_with_retry_policies()
    {
        var isBroken = true;
        var retry = TaskOptions.FromRetryPolicy(new RetryPolicy(2, TimeSpan.FromSeconds(1)));
        await DeployAsync(tasks => tasks
            .AddActivityFunc<int, int>("work", (_, branch) => isBroken && branch < 2 ? throw new IOException($"{branch} is down") : branch)
            .AddOrchestratorFunc("flow", context => Task.WhenAll(Enumerable.Range(0, 3).Select(async branch =>
            {
                await context.CreateTimer(TimeSpan.FromMinutes(1 + branch), CancellationToken.None);
                var result = await context.CallActivityAsync<int>("work", branch, retry);
                await context.CallActivityAsync("step", $"{branch}");
                return result;
            }))));
        await StartAsync();
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.Equal((OrchestrationRuntimeStatus.Failed, "2"), ((await EndAsync()).RuntimeStatus, Steps));

        isBroken = false;
        await Client.RewindInstanceAsync("a", "fixed");

        Assert.Equal("[0,1,2]", (await EndAsync()).SerializedOutput);
        Assert.Equal(["0", "1", "2"], Done.Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Continue_as_new_keeps_the_order_of_events(bool leavesTaskOpen)
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc<bool?, string>("flow", async (context, isSecond) =>
        {
            if (isSecond is true)
            {
                return $"{await NextAsync()} {await NextAsync()} {await NextAsync()}";
            }

            await context.WaitForExternalEvent<bool>("go");
            _ = leavesTaskOpen ? context.CallActivityAsync("step", "open") : null;
            context.ContinueAsNew(true);
            return "";

            Task<int> NextAsync() => context.WaitForExternalEvent<int>("item");
        }));
        await Client.WaitForInstanceStartAsync(await StartAsync());
        await Client.SuspendInstanceAsync("a");
        foreach (var (name, data) in new (string, object)[] { ("item", 1), ("item", 2), ("go", true), ("item", 3) })
        {
            await Client.RaiseEventAsync("a", name, data);
        }

        await Client.ResumeInstanceAsync("a");
        Assert.Equal("1 2 3", (await EndAsync()).ReadOutputAs<string>());
    }

    private async Task RunUntilCanceledAsync(TaskActivityContext context)
    {
        await Task.Delay(Timeout.Infinite, context.GetCancellationToken()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Done.Enqueue("canceled");
    }

    /// <summary>Starts an instance whose activity "charge" runs until the result is completed.</summary>
    private async Task<TaskCompletionSource> DeployChargeAsync(Func<TaskOrchestrationContext, Task> step)
    {
        var finish = new TaskCompletionSource();
        await DeployAsync(tasks => tasks
            .AddActivityFunc("charge", async _ =>
            {
                await finish.Task;
                Done.Enqueue("charge");
            })
            .AddOrchestratorFunc("flow", context => context.WithCompensationAsync(undo =>
            {
                undo.Add("refund", () => context.CallActivityAsync("step", "refund"));
                return step(context);
            })));
        await StartAsync();
        return finish;
    }

    private sealed class Notes : TaskEntity<string>
    {
        public int Add(int length) => (State += new string('x', length)).Length;

        protected override string InitializeState(TaskEntityOperation entityOperation) => "";
    }
}
