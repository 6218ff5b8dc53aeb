using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class DisposalTests
{
    [Theory]
    [InlineData("subscribe")]
    [InlineData("receive")]
    [InlineData("get")]
    public async Task Disposing_the_client_ends_a_call_that_waits(string call)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var node = await ScriptedNode.StartAsync(async context =>
        {
            await context.Response.Body.FlushAsync();
            asked.SetResult();
            await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
        });
        var client = new ActorClusterClient(node.Address);
        Task waiting = call switch
        {
            "subscribe" => client.Topics.SubscribeAsync("t").FirstAsync().AsTask(),
            "receive" => client.Topics.ReceiveAsync("t", "g").FirstAsync().AsTask(),
            _ => client.Keys.GetAsync("k"),
        };
        await asked.Task.WaitAsync(LocalCluster.Patience);
        client.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting.WaitAsync(LocalCluster.Patience));
    }
}
