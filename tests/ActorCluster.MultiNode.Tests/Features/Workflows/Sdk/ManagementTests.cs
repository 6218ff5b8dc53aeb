using DurableTask.Core.Exceptions;
using DurableTask.Core.History;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

/// <summary>What a client can do with instances.</summary>
[Collection(nameof(SdkNode))]
public sealed class ManagementTests(SdkNode node) : IAsyncLifetime
{
    private static readonly TaskOptions Twice = TaskOptions.FromRetryPolicy(new RetryPolicy(2, TimeSpan.FromMilliseconds(10)));

    private SdkWorker _worker = null!;
    private volatile bool _isBroken = true;
    private int _firstSteps;

    private DurableTaskClient Client => node.Client;

    public async Task InitializeAsync() => _worker = await node.StartWorkerAsync(tasks => tasks
        .AddActivityFunc("first-step", _ => Interlocked.Increment(ref _firstSteps))
        .AddActivityFunc("second-step", _ => _isBroken ? throw new IOException("broken") : "fixed")
        .AddOrchestratorFunc<string, string>("echo", (_, text) => text)
        .AddOrchestratorFunc("waiter", context => context.WaitForExternalEvent<string>("go"))
        .AddOrchestratorFunc("two-steps", async context =>
            $"{await context.CallActivityAsync<int>("first-step")} {await context.CallActivityAsync<string>("second-step")}")
        .AddOrchestratorFunc("two-steps-with-retries", async context =>
            $"{await context.CallActivityAsync<int>("first-step")} {await context.CallActivityAsync<string>("second-step", Twice)}")
        .AddOrchestratorFunc<string, string>("wrapper", (context, child) =>
            context.CallSubOrchestratorAsync<string>(child, new SubOrchestrationOptions(instanceId: $"{context.InstanceId}-child"))));

    public async Task DisposeAsync() => await _worker.DisposeAsync();

    [Fact]
    public async Task An_ID_is_refused_while_it_runs_and_reused_after_its_end_unless_the_start_forbids_that()
    {
        StartOrchestrationOptions options = new("reused");
        await Client.ScheduleNewOrchestrationInstanceAsync("waiter", options);
        await Assert.ThrowsAsync<OrchestrationAlreadyExistsException>(
            () => Client.ScheduleNewOrchestrationInstanceAsync("echo", "a", options));

        await Client.RaiseEventAsync("reused", "go", "first");
        Assert.Equal("first", await Client.OutputOfAsync<string>("reused"));
        await Assert.ThrowsAsync<OrchestrationAlreadyExistsException>(
            () => Client.ScheduleNewOrchestrationInstanceAsync("echo", "b", options.WithDedupeStatuses(Completed)));

        await Client.ScheduleNewOrchestrationInstanceAsync("echo", "second", options);
        Assert.Equal("second", await Client.OutputOfAsync<string>("reused"));
    }

    [Fact]
    public async Task A_suspended_instance_keeps_its_events_until_it_is_resumed()
    {
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("waiter");
        Assert.Equal(Running, (await Client.WaitForInstanceStartAsync(id)).RuntimeStatus);
        await Client.SuspendInstanceAsync(id, "maintenance");
        await Client.RaiseEventAsync(id, "go", "kept");

        // The same worker finishes a later instance, so it would have had time for this one.
        await Client.RunAsync<string>("echo", "later");
        Assert.Equal(Suspended, (await Client.GetInstanceAsync(id))?.RuntimeStatus);

        await Client.ResumeInstanceAsync(id);
        Assert.Equal("kept", await Client.OutputOfAsync<string>(id));
    }

    [Theory]
    [InlineData(true, Terminated)]
    [InlineData(false, Running)]
    public async Task Termination_reaches_children_only_if_it_is_recursive(bool isRecursive, OrchestrationRuntimeStatus ofChild)
    {
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("wrapper", "waiter");
        await Client.ReachesAsync($"{id}-child", Running);

        await Client.TerminateInstanceAsync(id, new TerminateInstanceOptions("canceled", isRecursive));

        var ended = await Client.EndOfAsync(id);
        Assert.Equal((Terminated, "canceled"), (ended.RuntimeStatus, ended.ReadOutputAs<string>()));
        await Client.ReachesAsync($"{id}-child", ofChild);
    }

    [Theory]
    [InlineData("two-steps")]
    [InlineData("two-steps-with-retries")]
    [InlineData("wrapper")]
    public async Task A_rewind_repeats_only_the_failed_activity_even_in_a_child(string name)
    {
        var failed = await Client.RunToEndAsync(name, name == "wrapper" ? "two-steps" : null);
        Assert.Equal(Failed, failed.RuntimeStatus);

        _isBroken = false;
        await Client.RewindInstanceAsync(failed.InstanceId, "the service is back");

        Assert.Equal("1 fixed", await Client.OutputOfAsync<string>(failed.InstanceId));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Client.RewindInstanceAsync(failed.InstanceId, "it has not failed"));
    }

    [Fact]
    public async Task A_query_pages_through_the_instances_that_match_and_a_purge_removes_them()
    {
        string[] ids = [.. Enumerable.Range(0, 5).Select(number => $"listed-{number}")];
        await Task.WhenAll(ids.Select(id => Client.ScheduleNewOrchestrationInstanceAsync("echo", id, new StartOrchestrationOptions(id))));
        await Client.ScheduleNewOrchestrationInstanceAsync("waiter", new StartOrchestrationOptions("listed-running"));
        await Task.WhenAll(ids.Select(Client.EndOfAsync));
        var query = new OrchestrationQuery(Statuses: [Completed], InstanceIdPrefix: "listed-", PageSize: 2, FetchInputsAndOutputs: true);

        var pages = await Client.GetAllInstancesAsync(query).AsPages().ToListAsync();
        Assert.All(pages, page => Assert.InRange(page.Values.Count, 0, 2));
        Assert.Equal(ids, pages.SelectMany(page => page.Values).Select(each => each.ReadOutputAs<string>()).Order());

        Assert.Equal(1, (await Client.PurgeInstanceAsync(ids[0])).PurgedInstanceCount);
        Assert.Null(await Client.GetInstanceAsync(ids[0]));
        Assert.Equal(4, await Client.GetAllInstancesAsync(query).CountAsync());
    }

    [Fact]
    public async Task The_history_shows_what_happened_in_order()
    {
        var failed = await Client.RunToEndAsync("two-steps");

        var history = await Client.GetOrchestrationHistoryAsync(failed.InstanceId);

        Assert.Equal(
            ["ExecutionStarted", "TaskScheduled", "TaskCompleted", "TaskScheduled", "TaskFailed", "ExecutionCompleted"],
            history.Select(each => $"{each.EventType}").Where(type => !type.StartsWith("Orchestrator", StringComparison.Ordinal)));
        Assert.Equal(["first-step", "second-step"], history.OfType<TaskScheduledEvent>().Select(each => each.Name));
    }

    [Fact]
    [Long]
    public async Task A_purge_by_filter_spares_running_instances_and_a_recursive_purge_removes_children()
    {
        _isBroken = false;
        var parent = await Client.RunToEndAsync("wrapper", "two-steps");
        var purge = await Client.PurgeInstanceAsync(parent.InstanceId, new PurgeInstanceOptions(Recursive: true));
        Assert.Equal(2, purge.PurgedInstanceCount);

        var running = await Client.ScheduleNewOrchestrationInstanceAsync("waiter");
        var since = (await Client.GetInstanceAsync(running))!.CreatedAt;
        var ended = await Client.RunToEndAsync("echo", "done");
        Assert.Equal(1, (await Client.PurgeAllInstancesAsync(new PurgeInstancesFilter(CreatedFrom: since))).PurgedInstanceCount);
        Assert.Null(await Client.GetInstanceAsync(ended.InstanceId));
        Assert.NotNull(await Client.GetInstanceAsync(running));
    }

    [Fact]
    [Long]
    public async Task A_start_keeps_its_tags_and_waits_for_its_time()
    {
        var startAt = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.AddSeconds(1).ToUnixTimeMilliseconds());
        var options = new StartOrchestrationOptions(StartAt: startAt) { Tags = new Dictionary<string, string> { ["team"] = "billing" } };

        var ended = await Client.EndOfAsync(await Client.ScheduleNewOrchestrationInstanceAsync("echo", "later", options));

        Assert.InRange(ended.LastUpdatedAt, startAt, DateTimeOffset.MaxValue);
        Assert.Equal("billing", ended.Tags["team"]);
    }

    [Fact]
    [Long]
    public async Task A_restart_runs_the_same_input_again_and_the_list_of_IDs_has_both()
    {
        var first = await Client.RunToEndAsync("echo", "again");

        var second = await Client.RestartAsync(first.InstanceId, restartWithNewInstanceId: true);

        Assert.NotEqual(first.InstanceId, second);
        Assert.Equal("again", await Client.OutputOfAsync<string>(second));
        var listed = await Client.ListInstanceIdsAsync([Completed], completedTimeFrom: first.CreatedAt);
        Assert.Superset(new HashSet<string> { first.InstanceId, second }, listed.Values.ToHashSet());
    }

    [Fact]
    [Long]
    public async Task Calls_for_a_missing_instance_say_so()
    {
        Assert.Null(await Client.GetInstanceAsync("missing"));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => Client.RaiseEventAsync("missing", "go"));
        Assert.Equal(StatusCode.NotFound, refusal.StatusCode);
        await Assert.ThrowsAsync<ArgumentException>(() => Client.RewindInstanceAsync("missing", "why not"));
        await Assert.ThrowsAsync<ArgumentException>(() => Client.GetOrchestrationHistoryAsync("missing"));
    }
}
