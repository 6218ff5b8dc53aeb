using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Google.Protobuf.WellKnownTypes;
using Xunit;
using static ActorCluster.MultiNode.Tests.Workflows.Protocol.RawWorker;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.MultiNode.Tests.Workflows.Protocol;

[Long]
public sealed class FailoverTests : IAsyncLifetime
{
    private ServedNode[] _nodes = [];

    public async Task InitializeAsync()
    {
        string[] names = ["n1", "n2", "n3"];
        var settings = string.Concat(names.Select(ServedNode.Member)) + "actorcluster.workflows.worker-timeout = 4s";
        _nodes = [.. names.Select(name => new ServedNode(name, settings))];
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(_nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        _nodes = [.. _nodes.OrderBy(node => node.Node.Replica.View.Member.Leader != node.Node.Name)];
    }

    public async Task DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_stream_its_lease_and_a_timer_survive_the_leader()
    {
        using var worker = new RawWorker(_nodes[1], "flow");
        using var other = new RawWorker(_nodes[2], "flow");
        await worker.ConnectAsync();
        await other.StartAsync();
        var timer = new P.OrchestratorAction { Id = 1, CreateTimer = new() { FireAt = DateTime.UtcNow.AddSeconds(7).ToTimestamp() } };
        await worker.TurnAsync(Activity(0, "flow"), timer);
        var activity = await worker.NextAsync();

        await _nodes[0].Node.System.Terminate();
        Assert.NotNull((await worker.TurnAsync()).NewEvents[^1].TimerFired);
        await other.CompleteAsync(activity, "1");
        await worker.TurnAsync(End());
        Assert.Equal(P.OrchestrationStatus.Completed, (await other.EndAsync()).OrchestrationStatus);
    }

    [Fact]
    public async Task The_items_at_a_silent_node_go_to_a_worker_at_another()
    {
        using var lost = new RawWorker(_nodes[1], "flow");
        using var other = new RawWorker(_nodes[2], "flow");
        await lost.ConnectAsync();
        await other.StartAsync();
        await lost.NextAsync();
        await other.ConnectAsync();

        await _nodes[1].Node.System.Terminate();
        await other.TurnAsync(End());
        var workers =
            await _nodes[2].Node.Replica.WorkflowService.AskAsync<WorkerList>(new WorkersQuery(), Consistency.Linearizable, default);
        Assert.Equal(_nodes[2].Node.Name.Name, Assert.Single(workers.Workers).Worker.Node);
    }

    [Fact]
    public async Task A_stream_whose_worker_was_expired_goes_on()
    {
        using var worker = new RawWorker(_nodes[0], "flow");
        await worker.ConnectAsync();
        await worker.StartAsync();
        var token = WorkToken.Parse((await worker.NextAsync()).CompletionToken)!.Value;

        await _nodes[1].Node.Replica.WorkflowService.ExecuteAsync(new ExpireWorker(token.Worker, Renewals: 0), default);
        await worker.TurnAsync(End());
        Assert.Equal(P.OrchestrationStatus.Completed, (await worker.EndAsync()).OrchestrationStatus);
    }
}
