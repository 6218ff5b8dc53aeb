using ActorCluster.Client;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class CancellationTests : Deployments
{
    [Fact]
    public async Task An_approval_after_the_cancellation_charges_nothing()
    {
        var worker = await DeployAsync(Order);
        await Client.WaitForInstanceStartAsync(await StartAsync());
        await worker.StopAsync();

        await CancelAsync();
        await Client.RaiseEventAsync("a", "approved", true);
        await DeployAsync(Order);

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, ""), ((await EndAsync()).RuntimeStatus, Steps));

        static void Order(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await context.WaitForExternalEvent<bool>("approved");
            await context.WithCompensationAsync(_ => context.CallActivityAsync("step", "charge"));
        });
    }

    [Fact]
    public async Task A_batch_that_tolerates_failed_children_starts_no_further_one()
    {
        await DeployAsync(tasks => tasks
            .AddOrchestratorFunc<int>("item", async (context, item) =>
            {
                await context.CallActivityAsync("step", $"item {item}");
                await (item == 0 ? context.WaitForExternalEvent<bool>("never") : Task.CompletedTask);
            })
            .AddOrchestratorFunc("flow", context => context.WithCompensationAsync(async undo =>
            {
                undo.Add("close", () => context.CallActivityAsync("step", "close"));
                for (var item = 0; item < 3; item++)
                {
                    await Record.ExceptionAsync(() => context.CallSubOrchestratorAsync("item", item));
                }
            })));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "item 0, close"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_kind_of_wait_runs_its_cleanup_and_no_further_step(bool swallows)
    {
        var day = TimeSpan.FromDays(1);
        var retry = TaskOptions.FromRetryPolicy(new RetryPolicy(5, TimeSpan.FromHours(1)));
        var locked = new EntityInstanceId("stock", "1");
        Dictionary<string, Func<TaskOrchestrationContext, Task>> waits = new()
        {
            ["activity"] = context => context.CallActivityAsync("unserved"),
            ["activity's retry"] = context => context.CallActivityAsync("broken", retry),
            ["retry handler"] = context => context.CallActivityAsync("broken", TaskOptions.FromRetryHandler(PauseAsync)),
            ["child"] = context => context.CallSubOrchestratorAsync("waiting"),
            ["child's retry"] = context => context.CallSubOrchestratorAsync("failing", retry),
            ["timer"] = context => context.CreateTimer(day, default),
            ["long timer"] = context => context.CreateTimer(100 * day, default),
            ["event"] = context => context.WaitForExternalEvent<bool>("never"),
            ["event's timeout"] = context => context.WaitForExternalEvent<bool>("never", day),
            ["entity"] = context => context.Entities.CallEntityAsync(locked, "take"),
            ["lock"] = context => context.Entities.LockEntitiesAsync(locked),
            ["all"] = context => Task.WhenAll(context.CallActivityAsync("unserved"), context.CreateTimer(day, default)),
            ["any"] = context => Task.WhenAny(context.WaitForExternalEvent<bool>("never"), context.CreateTimer(day, default)),
            ["swallowing helper"] = context => Record.ExceptionAsync(() => context.CallActivityAsync("unserved")),
        };
        var attempts = 0;
        await DeployAsync(tasks => tasks
            .AddActivityFunc("broken", bool (_) => throw new IOException($"attempt {Interlocked.Increment(ref attempts)}"))
            .AddOrchestratorFunc("waiting", context => context.WaitForExternalEvent<bool>("never"))
            .AddOrchestratorFunc("failing", context => context.CallActivityAsync("broken"))
            .AddOrchestratorFunc("flow", FlowAsync));
        await Client.Entities.SignalEntityAsync(locked, "unserved");
        string[] ids = [.. waits.Keys, .. waits.Keys.Select(kind => $"{kind}/scoped")];
        await Task.WhenAll(ids.Select(id => StartAsync(id)));
        await Clock.SettleAsync();

        await Task.WhenAll(ids.Select(CancelAsync));
        await Clock.AdvanceAsync(5 * day);

        Assert.All(await Task.WhenAll(ids.Select(EndAsync)), end => Assert.Equal(OrchestrationRuntimeStatus.Terminated, end.RuntimeStatus));
        Assert.Equal(ids.SelectMany(id => new[] { $"{id}: release", $"{id}: report" }).Order(), Done.Order());
        Assert.Equal(6, attempts);
        var histories = Cluster.ExportWorkflowHistoriesAsync("flow");
        Assert.Equal(ids.Length, await WorkflowReplay.VerifyAsync(histories, tasks => tasks.AddOrchestratorFunc("flow", FlowAsync)));

        async Task FlowAsync(TaskOrchestrationContext context)
        {
            try
            {
                await (context.InstanceId.Contains('/') ? context.WithCompensationAsync(_ => OrderAsync(context)) : OrderAsync(context));
            }
            catch (WorkflowCanceledException)
            {
                // The retries' pauses and the first part of the long timer end meanwhile.
                await context.CreateTimer(4 * day, default);
                await context.CallActivityAsync("step", $"{context.InstanceId}: report");
                throw;
            }
        }

        async Task OrderAsync(TaskOrchestrationContext context)
        {
            try
            {
                try
                {
                    await waits[context.InstanceId.Split('/')[0]](context);
                }
                catch (Exception tolerated) when (tolerated is TaskFailedException or OperationCanceledException || swallows)
                {
                    context.SetCustomStatus("the optional step has failed");
                }

                await context.CallActivityAsync("step", $"{context.InstanceId}: charge");
            }
            finally
            {
                await context.CallActivityAsync("step", $"{context.InstanceId}: release");
            }
        }

        static async Task<bool> PauseAsync(RetryContext failed)
        {
            await failed.OrchestrationContext.CreateTimer(TimeSpan.FromHours(1), default);
            return true;
        }
    }

    [Fact]
    public async Task An_operation_of_a_locked_entity_ends_before_the_cleanup_calls_that_entity()
    {
        var account = new EntityInstanceId(nameof(Account), "1");
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await using var locked = await context.Entities.LockEntitiesAsync(account);
            await context.WithCompensationAsync(async undo =>
            {
                await context.Entities.CallEntityAsync(account, nameof(Account.Add), -10);
                undo.Add("refund", () => context.Entities.CallEntityAsync(account, nameof(Account.Add), 11));
                await context.CallActivityAsync("step", "pay out");
            });
        }));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await Clock.SettleAsync();
        await DeployAsync(tasks => tasks.AddEntity<Account>(nameof(Account)));

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, ""), ((await EndAsync()).RuntimeStatus, Steps));
        Assert.Equal(1, (await Client.Entities.GetEntityAsync<int>(account))!.State);
    }

    [Fact]
    public async Task Code_that_awaits_the_cancellation_cleans_up_in_its_own_version_and_returns_its_result()
    {
        string[] versions = ["2", "3", "1"];
        await DeployAsync(tasks => Array.ForEach(versions, version =>
            tasks.AddOrchestratorFunc<string?, string>("flow", new TaskVersion(version), async (context, _) =>
            {
                await Task.WhenAny(context.CreateTimer(TimeSpan.FromDays(1), default), context.WaitForCancelAsync());
                await context.CallActivityAsync("step", "release");
                return $"{context.Name} {version}";
            })));

        foreach (var version in versions)
        {
            await Client.WaitForInstanceStartAsync(await StartAsync(version, version));
            await CancelAsync(version);
            Assert.Equal($"flow {version}", (await EndAsync(version)).ReadOutputAs<string>());
        }
    }

    [Fact]
    public async Task Steps_that_ignore_every_refusal_are_compensated_in_a_long_history()
    {
        await DeployAsync(tasks => tasks
            .AddActivityFunc("load", _ => new string('x', 600 << 10))
            .AddOrchestratorFunc("flow", context => context.WithCompensationAsync(async undo =>
            {
                undo.Add("close", () => context.CallActivityAsync("step", "close"));
                await context.CallActivityAsync<string>("load");
                while (true)
                {
                    await Task.WhenAny(context.WaitForExternalEvent<bool>("never"));
                }
            })));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "close"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    [Theory]
    [InlineData(1, "release, refund, report")]
    [InlineData(3, "release, refund, report")]
    [InlineData(50, "refund, report")]
    public async Task Steps_of_a_scope_that_swallow_the_cancellation_charge_nothing(int mails, string expected)
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            try
            {
                await context.WithCompensationAsync(undo => OrderAsync(context, undo));
            }
            finally
            {
                await context.CallActivityAsync("step", "report");
            }
        }));
        await Client.WaitForInstanceStartAsync(await StartAsync());

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, expected), ((await EndAsync()).RuntimeStatus, Steps));

        async Task OrderAsync(TaskOrchestrationContext context, CompensationScope undo)
        {
            undo.Add("refund", () => context.CallActivityAsync("step", "refund"));
            try
            {
                for (var mail = 0; mail < mails; mail++)
                {
                    try
                    {
                        await context.CallActivityAsync(mail == 0 ? "unserved" : "step", "mail");
                    }
                    catch (Exception tolerated) when (tolerated is not OutOfMemoryException)
                    {
                        context.SetCustomStatus("a mail was not sent");
                    }
                }

                await context.CallActivityAsync("step", "charge");
            }
            finally
            {
                await context.CommitAsync(new AtomicCommit().PutValue("released", true));
                await context.CallActivityAsync("step", "release");
            }
        }
    }

    [Fact]
    public async Task A_monitor_that_tolerates_every_failure_ends()
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            while (true)
            {
                try
                {
                    await context.CallActivityAsync("step", "poll");
                    await context.CreateTimer(TimeSpan.FromHours(1), default);
                }
                catch (Exception tolerated) when (tolerated is not OutOfMemoryException)
                {
                    context.SetCustomStatus("the last poll has failed");
                }
            }
        }));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "poll"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    [Theory]
    [InlineData("rethrows", "refund 7, release")]
    [InlineData("wraps", "refund 7, release")]
    [InlineData("declares", "refund 7, release")]
    [InlineData("swallows", "release")]
    public async Task A_catch_cleans_up_or_the_failure_names_its_refused_step(string manner, string expected)
    {
        await DeployAsync(tasks => tasks.AddActivityFunc("lookup", _ => new Payment(7)).AddOrchestratorFunc("flow", async context =>
        {
            try
            {
                await context.CallActivityAsync("unserved");
            }
            catch (WorkflowCanceledException canceled)
            {
                await (manner == "declares" ? context.WaitForCancelAsync() : Task.CompletedTask);
                var payment = await context.CallActivityAsync<Payment>("lookup");
                await context.CallActivityAsync("step", $"refund {payment.Id}");
                switch (manner)
                {
                    case "rethrows":
                        throw;
                    case "wraps":
                        throw new InvalidOperationException("the order has failed", canceled);
                }
            }
            finally
            {
                await context.CallActivityAsync("step", "release");
            }
        }));
        await Client.WaitForInstanceStartAsync(await StartAsync());

        await CancelAsync();

        var details = (await EndAsync()).FailureDetails?.StackTrace ?? "";
        Assert.Equal(expected, Steps);
        Assert.Equal(manner == "swallows", details.Contains("did not run after the cancel: lookup", StringComparison.Ordinal));
    }

    [Fact]
    [Long]
    public async Task Code_whose_dry_run_does_not_end_takes_no_further_step()
    {
        var released = new TaskCompletionSource();
        await DeployAsync(tasks => tasks.AddActivityFunc("lookup", _ => new Payment(7)).AddOrchestratorFunc("flow", async context =>
        {
            try
            {
                await context.CallActivityAsync("unserved");
            }
            catch (WorkflowCanceledException)
            {
                context.SetCustomStatus("a mail was not sent");
            }

            if (await context.CallActivityAsync<Payment>("lookup") is { Id: 0 })
            {
                ((IAsyncResult)released.Task).AsyncWaitHandle.WaitOne();
            }

            await context.CallActivityAsync("step", "charge");
        }));
        await Client.WaitForInstanceStartAsync(await StartAsync());

        await CancelAsync();
        var end = await EndAsync();
        released.SetResult();

        Assert.Equal("", Steps);
        Assert.Contains("lookup. The replay that looks for a rethrow has failed", end.FailureDetails?.StackTrace, StringComparison.Ordinal);
    }

    private sealed record Payment(int Id);

    private sealed class Account : TaskEntity<int>
    {
        public void Add(int amount) => State += amount;
    }
}
