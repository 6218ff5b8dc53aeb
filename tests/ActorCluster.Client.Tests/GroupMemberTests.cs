using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client;

public sealed class GroupMemberTests
{
    [Theory]
    [InlineData("true", 2)]
    [InlineData("false", 1)]
    public async Task A_canceled_consumer_releases_its_events_only_if_that_does_not_recreate_its_group(string exists, int fetches)
    {
        using var stop = new CancellationTokenSource();
        await using var node = await ScriptedNode.StartAsync(
            async context =>
            {
                await stop.CancelAsync();
                await new TaskCompletionSource().Task.WaitAsync(context.RequestAborted);
            },
            ScriptedNode.Json(200, $$"""{"exists":{{exists}}}"""));
        using var client = new ActorClusterClient(node.Address);
        var consuming = client.Topics.ConsumeAsync("t", "g", stop.Token).FirstAsync().AsTask();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => consuming);
        Assert.Equal(fetches, node.Calls.Count(call => call.Contains("/fetch", StringComparison.Ordinal)));
    }
}
