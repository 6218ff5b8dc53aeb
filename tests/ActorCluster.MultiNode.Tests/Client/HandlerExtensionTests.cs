using ActorCluster.Client;
using ActorCluster.Client.Topics;
using ActorCluster.Tests.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

public sealed class HandlerExtensionTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 2)]
    public async Task A_hanging_handler_is_canceled_when_its_event_cannot_be_extended_any_more(int minutes, int extensions)
    {
        // The first extension does not reach the cluster, and the second finds the event lost.
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(503, """{"code": "unavailable", "error": "no leader"}"""),
            ScriptedNode.Json(409, """{"code": "conflict", "error": "fenced"}"""));
        using var client = new ActorClusterClient(node.Address, retryFor: TimeSpan.Zero);
        var receiver = new GroupReceiver(new GroupCalls(client.Calls, "t", "g", "m"), TimeProvider.System, () => 1);
        var overdue = new GroupReceiver.Batch(receiver, new() { Events = { new ActorCluster.Client.Wire.Topics.Event { Offset = 1 } } })
            .Events().Single();
        var loop = new HandlerLoop(token => new TaskCompletionSource().Task.WaitAsync(token), failed: null)
        {
            ExtendFor = TimeSpan.FromMinutes(minutes),
        };

        await Record.ExceptionAsync(() => loop.RunAsync(overdue, default));

        Assert.Equal(extensions, node.Calls.Count(call => call.Contains("/extend")));
        Assert.Contains("/refuse", node.Calls.Last());
    }
}
