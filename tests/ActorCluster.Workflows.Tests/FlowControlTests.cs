using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Hosting;
using Xunit;
using Flow = ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class FlowControlTests : Deployments
{
    private readonly TaskCompletionSource _bank = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_declared_rate_is_paused_overridden_and_reset_and_urgent_work_goes_first()
    {
        await Client.PauseAsync(LimitTarget.Activity, "step");
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => Task.WhenAll(
                context.CallActivityAsync("step", "ann", new TaskOptions().WithKey("ann")),
                context.CallActivityAsync("step", "ann", new TaskOptions().WithKey("ann")),
                context.CallActivityAsync("step", "bob"),
                context.CallActivityAsync("step", "urgent", new TaskOptions().WithPriority(1)))),
            worker => worker.LimitActivity("step", new() { PerSecond = 1.0 / 3600 }));
        await Client.ScheduleNewOrchestrationInstanceAsync("flow", new StartOrchestrationOptions().WithKey("bob").WithPriority(-1));
        await Clock.SettleAsync();
        Assert.Empty(Done);

        await Client.ResumeAsync(LimitTarget.Activity, "step");
        await Clock.AdvanceAsync(TimeSpan.FromMinutes(90));
        Assert.Equal("urgent, bob", Steps);

        await Client.SetLimitAsync(LimitTarget.Activity, "step", new() { PerSecond = 1.0 / 86_400 });
        await Clock.AdvanceAsync(TimeSpan.FromHours(5));
        Assert.Equal("urgent, bob", Steps);
        await Client.ResetLimitAsync(LimitTarget.Activity, "step");
        await Clock.SettleAsync();
        Assert.Equal("urgent, bob, ann", Steps);
    }

    [Fact]
    public async Task Commits_start_one_import_at_a_time_for_each_customer()
    {
        foreach (var id in new[] { "ann 1", "ann 2", "bob 1" })
        {
            await Cluster.CommitAsync(new AtomicCommit().StartWorkflow("flow", new { Customer = id[..3] }, id));
        }

        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => context.WaitForExternalEvent<bool>("done")),
            worker => worker.LimitWorkflow("flow", new() { MaxConcurrentPerKey = 1, KeyFrom = "customer" }));
        await Clock.SettleAsync();
        var pending = await Client.ListInstancesAsync(new() { Status = OrchestrationRuntimeStatus.Pending }).SingleAsync();
        Assert.Equal("ann 2", pending.InstanceId);

        await Client.RaiseEventAsync("ann 1", "done", true);
        Assert.Equal(OrchestrationRuntimeStatus.Running, (await Client.WaitForInstanceStartAsync("ann 2")).RuntimeStatus);
        var misspelled = await Assert.ThrowsAsync<InvalidOperationException>(
            () => DeployAsync(_ => { }, worker => worker.LimitActivity("setp", new() { MaxConcurrent = 1 })));
        Assert.Contains("setp", misspelled.Message);
    }

    [Fact]
    public async Task The_strictest_limit_of_the_connected_workers_applies_during_and_after_a_trial_deployment()
    {
        var first = await DeployWithLimitAsync(1);
        var trial = await DeployWithLimitAsync(30);
        await trial.StopAsync();
        await StartAsync();
        await Eventually.HoldsAsync("the bank is called", () => !Done.IsEmpty);
        Assert.True(await LimitAsync() is { Running: 1, Waiting: 9 });

        await DeployWithLimitAsync(3);
        Assert.True(await LimitAsync() is { Running: 1, Waiting: 9 });
        _bank.SetResult();
        await EndAsync();
        await first.StopAsync();
        await Eventually.HoldsAsync("the limit is raised", async () => (await LimitAsync()).Limit.Effective.MaxConcurrent == 3);
    }

    [Fact]
    public async Task An_attempt_that_ignores_its_timeout_keeps_its_slot_until_it_returns()
    {
        await DeployWithLimitAsync(1, firstCall: new TaskOptions().WithTimeout(TimeSpan.FromSeconds(1)));
        await StartAsync();
        await Eventually.HoldsAsync(
            "the worker confirms the attempt",
            async () => (await AskAsync<WorkflowDuties>(new WorkflowDutiesQuery(0))).Overruns is [{ Renewals: > 0 }]);

        await Clock.AdvanceAsync(TimeSpan.FromHours(2));
        await AwaitWarningAsync("activity 'bank' was given up, but still runs");
        Assert.Single(Done);
        _bank.SetResult();
        await EndAsync();
        Assert.Equal(10, Done.Count);
    }

    [Fact]
    public async Task An_attempt_that_ends_before_it_is_sent_frees_its_slot()
    {
        await Client.PauseAsync(LimitTarget.Activity, "bank");
        await DeployWithLimitAsync(1);
        await StartAsync();
        await Clock.SettleAsync();

        var resume = new Flow.ChangeLimit(WorkKind.Activity, "bank", Flow.LimitChange.Resume, Flow.LimitSettings.None);
        Assert.Null((await Node.Replica.WorkflowService.SubmitAsync([resume, new TerminateWorkflow("a", null)])).Failure);
        await StartAsync("b");
        await AwaitItemAsync("the next instance has had its turn", item => item.Kind == WorkKind.Activity, "b");
        Assert.True(await LimitAsync() is { Running: 1, Waiting: 9 });
    }

    [Fact]
    [Long]
    public async Task The_limit_and_the_slot_of_a_worker_that_has_died_expire()
    {
        var dying = await DeployWithLimitAsync(1);
        await StartAsync();
        await Eventually.HoldsAsync("the bank is called", () => !Done.IsEmpty);
        await Client.TerminateInstanceAsync("a");
        dying.Dispose();

        await DeployWithLimitAsync(3);
        await Eventually.HoldsAsync("both have expired", async () => await LimitAsync() is { Running: 0, Limit.Declared.MaxConcurrent: 3 });
    }

    [Fact]
    [Long]
    public async Task The_node_confirms_the_attempt_of_a_worker_that_sends_no_reports()
    {
        await Client.SetLimitAsync(LimitTarget.Activity, "bank", new() { MaxConcurrent = 1 });
        await DeployAsync(tasks => tasks.AddOrchestratorFunc("flow", context => context.CallActivityAsync("bank")));
        var service = Node.Replica.WorkflowService;
        var plain = new Core.Workflows.Worker(0, service.Node) { MaxActivities = 1, Limits = service.Settings.Limits };
        using var stop = new CancellationTokenSource();
        var stream = new WorkerSession(service, plain, limits: [], streamsHistory: false).RunAsync(ReceiveAsync, () => default, stop.Token);
        await StartAsync();
        await Eventually.HoldsAsync("the bank is called", () => !Done.IsEmpty);

        await Client.TerminateInstanceAsync("a");
        await Eventually.HoldsAsync(
            "the attempt is confirmed",
            async () => (await AskAsync<WorkflowDuties>(new WorkflowDutiesQuery(0))).Overruns is [{ Renewals: > 0 }]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stream);

        ValueTask ReceiveAsync(IReadOnlyList<LeasedItem> items, CancellationToken cancellation)
        {
            items.ToList().ForEach(item => Done.Enqueue(item.Id));
            return ValueTask.CompletedTask;
        }
    }

    [Fact]
    public async Task A_parent_that_holds_its_childs_slot_is_a_warning()
    {
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => context.CallSubOrchestratorAsync("flow")),
            worker => worker.LimitWorkflow("flow", new() { MaxConcurrent = 1 }));
        await StartAsync();

        await AwaitWarningAsync("holds the slots that children wait for: see 'actorcluster workflow list --problem deadlock'");
    }

    private Task<IHost> DeployWithLimitAsync(int most, TaskOptions? firstCall = null) => DeployAsync(
        tasks => tasks
            .AddOrchestratorFunc("flow", context =>
                Task.WhenAll(Enumerable.Range(0, 10).Select(call => context.CallActivityAsync("bank", null, call == 0 ? firstCall : null))))
            .AddActivityFunc("bank", async _ =>
            {
                Done.Enqueue("bank");
                await _bank.Task;
            }),
        worker => worker.LimitActivity("bank", new() { MaxConcurrent = most }));

    private Task AwaitWarningAsync(string text) => Eventually.HoldsAsync(
        text, () => Node.Replica.WorkflowHealth.Warnings().Any(warning => warning.Text.Contains(text, StringComparison.Ordinal)));

    private async Task<Flow.LimitInfo> LimitAsync() => Assert.Single((await AskAsync<Flow.LimitList>(new Flow.LimitsQuery())).Limits);

    private Task<T> AskAsync<T>(Query query)
        where T : QueryResult => Node.Replica.WorkflowService.AskAsync<T>(query, Consistency.Linearizable, default);
}
