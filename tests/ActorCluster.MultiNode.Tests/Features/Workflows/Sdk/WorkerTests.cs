using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Protobuf;
using Microsoft.DurableTask.Worker;
using Xunit;
using static Microsoft.DurableTask.Worker.DurableTaskWorkerOptions;
using ActivityContext = System.Diagnostics.ActivityContext;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

/// <summary>Which worker gets an item, and what happens when it dies.</summary>
[Collection(nameof(SdkNode))]
public sealed class WorkerTests(SdkNode node)
{
    private DurableTaskClient Client => node.Client;

    [Fact]
    public async Task Filters_send_each_item_to_a_worker_that_has_its_code()
    {
        await using var orchestrator = await node.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("spread", async context =>
            await context.CallActivityAsync<string>("left") + await context.CallActivityAsync<string>("right")));
        await using var left = await node.StartWorkerAsync(tasks => tasks.AddActivityFunc("left", _ => "L"));
        await using var right = await node.StartWorkerAsync(tasks => tasks.AddActivityFunc("right", _ => "R"));

        var outputs = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => Client.RunAsync<string>("spread")));

        Assert.All(outputs, each => Assert.Equal("LR", each));
    }

    [Theory]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_instance_runs_on_a_worker_of_its_version_whether_the_others_filter_or_reject_it(bool filters)
    {
        var name = $"versioned-{filters}";
        await using var old = await StartAsync("1");
        await using var current = await StartAsync("2");

        foreach (var version in new[] { "1", "2", "2", "1" })
        {
            var id = await Client.ScheduleNewOrchestrationInstanceAsync(name, new StartOrchestrationOptions { Version = version });
            Assert.Equal($"{version} on {version}", await Client.OutputOfAsync<string>(id));
        }

        Task<SdkWorker> StartAsync(string version) => node.StartWorkerAsync(
            tasks => tasks.AddOrchestratorFunc(name, context => $"{context.Version} on {version}"),
            worker => worker
                .UseVersioning(new() { Version = version, MatchStrategy = VersionMatchStrategy.Strict })
                .UseWorkItemFilters(new() { Orchestrations = [new(name, filters ? [version] : [])] }));
    }

    [Fact]
    [Long]
    public async Task A_worker_holds_no_more_activities_than_its_limit()
    {
        var (counts, running) = (new ConcurrentBag<int>(), 0);
        var full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var worker = await node.StartWorkerAsync(
            tasks => tasks
                .AddOrchestratorFunc("crowd", context =>
                    Task.WhenAll(Enumerable.Range(0, 30).Select(_ => context.CallActivityAsync("slot"))))
                .AddActivityFunc("slot", async _ =>
                {
                    counts.Add(Interlocked.Increment(ref running));
                    await full.Task;
                    Interlocked.Decrement(ref running);
                }),
            builder => builder.Configure(options => options.Concurrency.MaximumConcurrentActivityWorkItems = 3));

        var id = await Client.ScheduleNewOrchestrationInstanceAsync("crowd");
        await Eventually.HoldsAsync("the worker is full", () => counts.Count >= 3);
        await Client.GetOrchestrationHistoryAsync(id);
        full.SetResult();

        await Client.OutputOfAsync<object>(id);
        Assert.Equal((30, 3), (counts.Count, counts.Max()));
    }

    [Fact]
    [Long]
    public async Task A_dead_workers_activity_goes_to_another_and_the_first_result_is_recorded()
    {
        var held = new TaskCompletionSource();
        var late = new TaskCompletionSource<string>();
        await using var orchestrator = await node.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("survivor", context =>
            context.CallActivityAsync<string>("contested")));
        await using var dying = await node.StartWorkerAsync(tasks => tasks.AddActivityFunc("contested", _ =>
        {
            held.TrySetResult();
            return late.Task;
        }));
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("survivor");
        await held.Task.WaitAsync(ServedNode.Patience);

        dying.Kill();
        await using var heir = await node.StartWorkerAsync(tasks => tasks.AddActivityFunc("contested", async _ =>
        {
            // The first worker comes back and reports before this one does.
            dying.Revive();
            late.SetResult("first");
            await Eventually.HoldsAsync("the first worker is back", () => dying.Completions > 0);
            return "second";
        }));

        Assert.Equal("first", await Client.OutputOfAsync<string>(id));
    }

    [Fact]
    [Long]
    public async Task An_item_that_keeps_killing_its_worker_is_parked_until_an_operator_retries_it()
    {
        var (service, crashes) = (node.Served.Node.Replica.WorkflowService, 0);
        SdkWorker? victim = null;
        await using var worker = victim = await node.StartWorkerAsync(tasks => tasks
            .AddOrchestratorFunc("poisoned", context => context.CallActivityAsync<string>("poison"))
            .AddActivityFunc("poison", _ =>
            {
                if (Interlocked.Increment(ref crashes) > SdkNode.MaxAttempts)
                {
                    return Task.FromResult("fixed");
                }

                victim!.Disconnect();
                return new TaskCompletionSource<string>().Task;
            }));
        var id = await Client.ScheduleNewOrchestrationInstanceAsync("poisoned");

        var parked = await Eventually.GetAsync("the item is parked", async () =>
            (await service.AskAsync<ParkedWork>(new ParkedWorkQuery(id, 1), Consistency.Local, default)).Items.SingleOrDefault());

        Assert.Equal(("poison", SdkNode.MaxAttempts), (parked.Name, crashes));
        await service.ExecuteAsync(new RetryParkedWork(id), default);
        Assert.Equal("fixed", await Client.OutputOfAsync<string>(id));
    }

    [Fact]
    [Long]
    public async Task An_idle_stream_gets_health_pings_and_an_unsupported_method_says_so()
    {
        using var channel = GrpcChannel.ForAddress(node.Address);
        var sidecar = new TaskHubSidecarService.TaskHubSidecarServiceClient(channel);
        var request = new GetWorkItemsRequest { WorkItemFilters = new() { Activities = { new ActivityFilter { Name = "never called" } } } };
        using var stream = sidecar.GetWorkItems(request, deadline: DateTime.UtcNow + ServedNode.Patience);

        Assert.All(await stream.ResponseStream.ReadAllAsync().Take(3).ToListAsync(), item => Assert.NotNull(item.HealthPing));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => sidecar.DeleteTaskHubAsync(new()).ResponseAsync);
        Assert.Equal(StatusCode.Unimplemented, refusal.StatusCode);
    }

    [Fact]
    [Long]
    public async Task An_activitys_span_descends_from_the_span_that_started_the_workflow()
    {
        var parents = new ConcurrentDictionary<ActivitySpanId, ActivitySpanId>();
        using var source = new ActivitySource("checkout");
        using var listener = new ActivityListener
        {
            ShouldListenTo = each => each == source || each.Name == "Microsoft.DurableTask",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span => parents[span.SpanId] = span.ParentSpanId,
        };
        ActivitySource.AddActivityListener(listener);
        await using var worker = await node.StartWorkerAsync(tasks => tasks
            .AddActivityFunc("traced-step", _ => Activity.Current?.Id)
            .AddOrchestratorFunc("traced-child", async context =>
            {
                await context.CallActivityAsync("traced-step");
                return await context.CallActivityAsync<string>("traced-step");
            })
            .AddOrchestratorFunc("traced", context => context.CallSubOrchestratorAsync<string>("traced-child")));
        using var starter = source.StartActivity("order")!;

        var step = ActivityContext.Parse((await Client.RunAsync<string>("traced"))!, null);

        Assert.Equal(starter.TraceId, step.TraceId);
        await Eventually.HoldsAsync("the exported spans lead to the starter", () => RootOf(step.SpanId) == starter.SpanId);

        ActivitySpanId RootOf(ActivitySpanId span) => parents.TryGetValue(span, out var parent) ? RootOf(parent) : span;
    }
}
