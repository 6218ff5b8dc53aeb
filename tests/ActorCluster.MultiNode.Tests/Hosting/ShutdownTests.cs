using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Server.Nodes;
using Akka.Actor;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

public sealed class ShutdownTests
{
    [Fact]
    public async Task No_phase_waits_longer_for_the_gossip_than_the_first_one()
    {
        await using var node = await ServedNode.AloneAsync();
        var shutdown = CoordinatedShutdown.Get(node.Node.System);
        string[] phases =
        [
            CoordinatedShutdown.PhaseClusterExiting, CoordinatedShutdown.PhaseClusterExitingDone, CoordinatedShutdown.PhaseClusterShutdown,
        ];
        Assert.All(phases, phase => Assert.Equal(shutdown.Timeout(CoordinatedShutdown.PhaseClusterLeave), shutdown.Timeout(phase)));
    }

    [Fact]
    public async Task Streams_and_waiting_members_are_told_that_their_node_stops()
    {
        var guarded = new GuardedNode();
        await guarded.InitializeAsync();
        try
        {
            var (topic, root) = ($"{guarded.Mapped}/v1/topics/t", ("token", guarded.Node.TokenOf("root")));
            using var stream = await guarded.SendAsync("GET", $"{topic}/events", "", root);
            var waiting = guarded.SendAsync("POST", $"{topic}/groups/g/receive", """{"member": "m", "waitMs": 60000}""", root);
            await Eventually.HoldsAsync("it waits", async () => await guarded.Node.Topics.ListGroupsAsync("t") is [{ Members.Count: 1 }]);

            guarded.BeginToStop();

            using var answer = await waiting.WaitAsync(ServedNode.Patience);
            Assert.Contains("this node stops", await answer.Content.ReadAsStringAsync());
            Assert.Equal(": this node stops\n\n", await stream.Content.ReadAsStringAsync().WaitAsync(ServedNode.Patience));
        }
        finally
        {
            await guarded.DisposeAsync();
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --group g --shared")]
    [InlineData(" --group g --exclusive")]
    public async Task A_subscriber_outlives_a_restart_of_its_only_node(string options)
    {
        await using var node = await ServedNode.AloneAsync();
        await node.PostAsync("/v1/topics/t/events", "\"before\"");
        var start = OwnProcess.Command($"subscribe t --timeout 2m -e {node.Client}{options}".Split(' '));
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var subscriber = Process.Start(start)!;
        try
        {
            Assert.True(await subscriber.PrintsAsync("before"));
            await node.StopListeningAsync();
            await node.StopAsync();
            await node.StartAsync();
            await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
            await node.PostAsync("/v1/topics/t/events", "\"after\"");
            Assert.True(await subscriber.PrintsAsync("after"));
        }
        finally
        {
            subscriber.Kill();
        }
    }
}
