using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>
/// A member whose only peer has stopped stands for the cut-off node, and a cluster of one for the majority. That is a restored copy,
/// because a client refuses an unrelated cluster.
/// </summary>
[Long]
public sealed class CutOffNodeTests
{
    [Fact]
    public async Task An_idle_worker_leaves_a_node_without_a_leader_for_one_that_has_a_leader()
    {
        // With these settings the node itself keeps the stream open for longer than the test may last.
        var settings = ServedNode.Member("n1") + ServedNode.Member("n2") + "actorcluster.workflows.worker-timeout = 1h";
        await using var cutOff = new ServedNode("n1", settings);
        await using var peer = new ServedNode("n2", settings);
        await using var majority = new ServedNode("n1", ServedNode.Member("n1"));
        await Task.WhenAll(cutOff.StartAsync(), peer.StartAsync());
        await cutOff.Node.WhenServing.WaitAsync(ServedNode.Patience);
        var backup = Path.Combine(cutOff.Folder, "copy.backup");
        await MemberCommands.ToolAsync(0, "snapshot", "save", backup, "--endpoints", cutOff.Client);
        await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", backup, "--data", majority.Folder);
        await majority.StartAsync();
        await majority.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await using var workflows = await StuckWorkflows.StartAsync($"{cutOff.Client},{majority.Client}");
        await Eventually.HoldsAsync("the worker is at its first node", () => HasWorkerAsync(cutOff));

        await peer.StopAsync();

        await Eventually.HoldsAsync("the worker has moved", () => HasWorkerAsync(majority));
        await workflows.StartJobAsync("a", "hung");
        await Eventually.HoldsAsync("its activity runs", () => workflows.Calls.Contains("a Hangs"));
    }

    private static async Task<bool> HasWorkerAsync(ServedNode node) =>
        (await node.Node.Replica.WorkflowService.AskAsync<WorkerList>(new WorkersQuery(), Consistency.Local, default)).Workers.Count > 0;
}
