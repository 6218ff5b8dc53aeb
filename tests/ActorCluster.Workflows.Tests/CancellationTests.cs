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

    [Fact]
    public async Task With_the_earliest_defaults_every_kind_of_wait_runs_its_cleanup_and_no_further_step()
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
            ["any"] = context => Task.WhenAny(context.WaitForExternalEvent<bool>("never"), context.CreateTimer(day, default)).Unwrap(),
        };
        var attempts = 0;
        await DeployAsync(tasks => tasks
            .AddActivityFunc("broken", bool (_) => throw new IOException($"attempt {Interlocked.Increment(ref attempts)}"))
            .AddOrchestratorFunc("waiting", context => context.WaitForExternalEvent<bool>("never"))
            .AddOrchestratorFunc("failing", context => context.CallActivityAsync("broken"))
            .AddOrchestratorFunc("flow", FlowAsync),
            worker => worker.Services.AddService("shop", BeginsWith.Defaults0));
        await Client.Entities.SignalEntityAsync(locked, "unserved");
        string[] ids = [.. waits.Keys, .. waits.Keys.Select(kind => $"{kind}/scoped")];
        await Task.WhenAll(ids.Select(id => StartAsync(id)));
        await Clock.SettleAsync();

        await Task.WhenAll(ids.Select(CancelAsync));
        await Clock.AdvanceAsync(5 * day);

        Assert.All(await Task.WhenAll(ids.Select(EndAsync)), end => Assert.Equal(OrchestrationRuntimeStatus.Terminated, end.RuntimeStatus));
        Assert.Equal(ids.Select(id => $"{id}: report").Concat(waits.Keys.Select(id => $"{id}: release")).Order(), Done.Order());
        Assert.Contains("'step' was refused, and did not run", (await InfoAsync("timer/scoped")).AfterCancel!);
        Assert.Contains("activity 'broken' was interrupted", (await InfoAsync("activity's retry")).AfterCancel!);
        Assert.Contains("operation 'take' of entity '@stock@1' was interrupted", (await InfoAsync("entity")).AfterCancel!);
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
                catch (Exception tolerated) when (tolerated is TaskFailedException or OperationCanceledException)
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
    public async Task Code_that_awaits_the_cancellation_cleans_up_in_its_own_version()
    {
        string[] versions = ["2", "3", "1"];
        await DeployAsync(tasks => Array.ForEach(versions, version =>
            tasks.AddOrchestratorFunc<string?, string>("flow", new TaskVersion(version), async (context, _) =>
            {
                await Task.WhenAny(context.CreateTimer(TimeSpan.FromDays(1), default), context.WaitForCancelAsync());
                await context.CleanUpAsync(() => context.CallActivityAsync("step", $"{context.Name} {version}"));
                return "released";
            })));

        foreach (var version in versions)
        {
            await Client.WaitForInstanceStartAsync(await StartAsync(version, version));
            await CancelAsync(version);
            Assert.Equal(OrchestrationRuntimeStatus.Terminated, (await EndAsync(version)).RuntimeStatus);
        }

        Assert.Equal("flow 2, flow 3, flow 1", Steps);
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

    [Fact]
    public async Task With_the_earliest_defaults_the_wait_after_a_locked_operation_fails()
    {
        var account = new EntityInstanceId(nameof(Account), "1");
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await using var locked = await context.Entities.LockEntitiesAsync(account);
            await context.Entities.CallEntityAsync(account, nameof(Account.Add), -10);
            try
            {
                await context.CallActivityAsync("step", "pay out");
            }
            catch (WorkflowCanceledException)
            {
                await context.Entities.CallEntityAsync(account, nameof(Account.Add), 11);
                throw;
            }
        }),
        worker => worker.Services.AddService("shop", BeginsWith.Defaults0));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await Clock.SettleAsync();
        await DeployAsync(tasks => tasks.AddEntity<Account>(nameof(Account)));

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, ""), ((await EndAsync()).RuntimeStatus, Steps));
        Assert.Equal(1, (await Client.Entities.GetEntityAsync<int>(account))!.State);
    }

    [Fact]
    public async Task A_running_debit_gets_its_token_and_ends_before_its_refund()
    {
        var began = new TaskCompletionSource();
        await DeployAsync(tasks => tasks
            .AddActivityFunc("debit", async context =>
            {
                began.SetResult();
                await Task.WhenAny(new TaskCompletionSource().Task.WaitAsync(context.GetCancellationToken()));
                Done.Enqueue("debit");
            })
            .AddOrchestratorFunc("flow", async context =>
            {
                await Task.WhenAny(context.CallActivityAsync("debit"));
                await context.CleanUpAsync(() => context.CallActivityAsync("step", "refund"));
            }));
        await StartAsync();
        await began.Task;

        await CancelAsync();
        await EndAsync();

        Assert.Equal("debit, refund", Steps);
        Assert.Equal(["activity 'debit' was interrupted, but completed", "activity 'step' completed"], (await InfoAsync()).AfterCancel);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cleanup_gets_an_event_of_the_name_that_it_was_waiting_for(bool isEarly)
    {
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await Task.WhenAny(context.WaitForExternalEvent<string>("parcel"));
            await context.CleanUpAsync(async () =>
            {
                await context.CreateTimer(TimeSpan.FromHours(1), default);
                await context.CallActivityAsync("step", await context.WaitForExternalEvent<string>("parcel"));
            });
        }));
        await Client.WaitForInstanceStartAsync(await StartAsync());
        await CancelAsync();

        await Clock.AdvanceAsync(TimeSpan.FromMinutes(isEarly ? 1 : 120));
        await Client.RaiseEventAsync("a", "parcel", "returned");
        await Clock.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "returned"), ((await EndAsync()).RuntimeStatus, Steps));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("order 7")]
    public async Task A_child_that_compensates_is_not_canceled(string? input)
    {
        var account = new EntityInstanceId(nameof(Account), "1");
        await DeployAsync(tasks => tasks
            .AddEntity<Account>(nameof(Account))
            .AddOrchestratorFunc<string?>("refund", async (context, order) =>
            {
                await context.CallActivityAsync("step", $"refund {order}");
                await context.CreateTimer(TimeSpan.FromHours(1), default);
            })
            .AddOrchestratorFunc("flow", context => context.WithCompensationAsync(undo =>
            {
                undo.Add("count", () => context.Entities.CallEntityAsync(account, nameof(Account.Add)));
                undo.Add("refund", () => context.CallSubOrchestratorAsync("refund", input));
                return Task.FromException(new IOException("sold out"));
            })));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await Clock.AdvanceAsync(TimeSpan.FromHours(3));

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, $"refund {input}"), ((await EndAsync()).RuntimeStatus, Steps));
        Assert.Equal(1, (await Client.Entities.GetEntityAsync<int>(account))!.State);
    }

    [Fact]
    public async Task Cleanup_calls_an_entity_after_an_interrupted_wait_for_a_lock()
    {
        var account = new EntityInstanceId(nameof(Account), "1");
        await DeployAsync(tasks => tasks.AddEntity<Account>(nameof(Account)).AddOrchestratorFunc("flow", async context =>
        {
            try
            {
                await using var locked = await context.Entities.LockEntitiesAsync(account);
                await context.CreateTimer(TimeSpan.FromHours(1), default);
            }
            catch (WorkflowCanceledException)
            {
                await context.CleanUpAsync(() => context.Entities.CallEntityAsync(account, nameof(Account.Add), 5));
            }
        }));
        await Client.WaitForInstanceStartAsync(await StartAsync("holder"));
        await Client.WaitForInstanceStartAsync(await StartAsync());

        await CancelAsync();
        await Clock.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal(OrchestrationRuntimeStatus.Terminated, (await EndAsync()).RuntimeStatus);
        Assert.Equal(5, (await Client.Entities.GetEntityAsync<int>(account))!.State);
    }

    private sealed class Account : TaskEntity<int>
    {
        public void Add(int amount = 1) => State += amount;
    }
}
