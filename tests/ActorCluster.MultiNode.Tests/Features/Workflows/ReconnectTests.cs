using ActorCluster.Client;
using ActorCluster.Core.Workflows;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Workflows.Protocol;
using ActorCluster.MultiNode.Tests.Workflows.Sdk;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>Activities that run while their worker's stream ends. With one attempt, a counted loss would park them.</summary>
[Long]
public sealed class ReconnectTests : IAsyncLifetime
{
    private const string Settings = "actorcluster.workflows { max-attempts = 1, worker-grace = 200ms, worker-timeout = 4s }";

    private ServedNode[] _nodes = [];

    public async Task InitializeAsync()
    {
        string[] names = ["n1", "n2", "n3"];
        var settings = string.Concat(names.Select(ServedNode.Member)) + Settings;
        _nodes = [.. names.Select(name => new ServedNode(name, settings))];
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(_nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
    }

    public async Task DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task The_stop_of_a_node_leaves_an_activity_with_its_worker()
    {
        using var first = new RawWorker(_nodes[0], "flow");
        using var second = new RawWorker(_nodes[1], "flow");
        await first.ConnectAsync();
        await first.StartAsync();
        await first.TurnAsync(RawWorker.Activity(0, "flow"));
        var activity = await first.NextAsync();

        await _nodes[0].StopListeningAsync();
        await second.ConnectAsync();
        await OutlastAsync(TimeSpan.FromSeconds(1));

        Assert.True(await CountsAsync() is { Leased: 1, Parked: 0 });
        await second.CompleteAsync(activity, "1");
        Assert.Equal("1", (await second.TurnAsync(RawWorker.End())).NewEvents[^1].TaskCompleted.Result);
    }

    [Fact]
    public async Task The_stop_of_a_plain_worker_uses_no_attempt()
    {
        var running = new TaskCompletionSource();
        var address = $"http://{_nodes[0].Client}";
        await using var client = SdkNode.ClientOf(address);
        await using var orchestrator = await SdkWorker.StartAsync(
            address, tasks => tasks.AddOrchestratorFunc("flow", context => context.CallActivityAsync<string>("work")));
        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow");
        await using (var worker = await SdkWorker.StartAsync(address, tasks => tasks.AddActivityFunc("work", _ =>
        {
            running.SetResult();
            return new TaskCompletionSource<string>().Task;
        })))
        {
            await running.Task.WaitAsync(ServedNode.Patience);
            await worker.StopAsync();

            // A connection that closes before the cancel is sent looks like a crash.
            await Eventually.HoldsAsync("the node sees the cancel", () => _nodes[0].Node.Replica.WorkflowService.Sessions.Count == 1);
        }

        await using var heir = await SdkWorker.StartAsync(address, tasks => tasks.AddActivityFunc("work", _ => "done"));
        Assert.Equal("done", await client.OutputOfAsync<string>(id));
    }

    [Fact]
    public async Task An_activity_of_AddWorkflows_runs_once_although_its_node_dies()
    {
        var runs = 0;
        var finish = new TaskCompletionSource();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        var endpoints = string.Join(',', _nodes.Select(node => node.Client));
        builder.Services.AddActorClusterClient(new ActorClusterClientOptions { Endpoints = endpoints, RetryFor = ServedNode.Patience })
            .AddWorkflows(tasks => tasks
                .AddOrchestratorFunc("flow", context => context.CallActivityAsync<int>("work"))
                .AddActivityFunc("work", async _ =>
                {
                    var run = Interlocked.Increment(ref runs);
                    await finish.Task;
                    return run;
                }));
        using var host = builder.Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        var id = await client.ScheduleNewOrchestrationInstanceAsync("flow");
        await Eventually.HoldsAsync("it runs", () => runs == 1);

        _nodes = [.. _nodes.OrderBy(node => node.Node.Replica.WorkflowService.Sessions.IsEmpty)];
        await _nodes[0].Node.System.Terminate();
        await _nodes[0].StopAsync();
        await OutlastAsync(TimeSpan.FromSeconds(8));

        Assert.True(await CountsAsync() is { Leased: 1, Parked: 0 });
        finish.SetResult();
        Assert.Equal((1, 1), (await client.OutputOfAsync<int>(id), runs));
        await host.StopAsync();
    }

    /// <summary>A busy machine can change the leader or delay a probe, so the test may start several workers.</summary>
    [Fact]
    public Task A_worker_connects_to_the_leader_although_that_is_its_last_endpoint() => Eventually.HoldsAsync("it is there", async () =>
    {
        var nodes = _nodes.OrderBy(node => node.Node.Replica.View.Member.Leader == node.Node.Replica.View.Name).ToList();
        await Eventually.HoldsAsync("no worker is left", () => !nodes.Exists(HasWorker));
        await using var workflows = await StuckWorkflows.StartAsync(string.Join(',', nodes.Select(node => node.Client)));
        await Eventually.HoldsAsync("it has connected", () => nodes.Exists(HasWorker));
        return HasWorker(nodes[^1]);
    });

    private static bool HasWorker(ServedNode node) => !node.Node.Replica.WorkflowService.Sessions.IsEmpty;

    private Task<WorkflowCounts> CountsAsync() =>
        _nodes[1].Node.Replica.WorkflowService.AskAsync<WorkflowCounts>(new WorkflowCountsQuery(), Consistency.Linearizable, default);

    /// <summary>Waits until the cluster has fired a timer, and so has handled all that was due before it.</summary>
    private async Task OutlastAsync(TimeSpan time)
    {
        using var clock = new RawWorker(_nodes[1], "clock");
        await Eventually.HoldsAsync("a majority answers", async () => await Record.ExceptionAsync(CountsAsync) is null);
        await clock.ConnectAsync();
        await clock.StartAsync();
        var fireAt = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTime(DateTime.UtcNow + time);
        await clock.TurnAsync(new Microsoft.DurableTask.Protobuf.OrchestratorAction { CreateTimer = new() { FireAt = fireAt } });
        await clock.TurnAsync(RawWorker.End());
    }
}
