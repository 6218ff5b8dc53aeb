using ActorCluster.Spaces.Replicas;
using Xunit;

namespace ActorCluster.Tests.Spaces;

public sealed class PauseWatchTests
{
    [Fact]
    public async Task All_requests_after_a_pause_wait_for_the_plan_even_if_it_cannot_be_read()
    {
        var nowMs = 50_000L;
        var plan = new TaskCompletionSource();
        var watch = new PauseWatch(() => nowMs, () => plan.Task);
        for (; nowMs < 60_000; nowMs += 1000)
        {
            Assert.True(watch.CheckAsync().IsCompleted);
        }

        nowMs += 5000;
        Task[] requests = [watch.CheckAsync(), watch.CheckAsync()];

        Assert.DoesNotContain(requests, request => request.IsCompleted);
        plan.SetException(new ReadUnavailableException("no leader"));
        await Task.WhenAll(requests);
    }
}
