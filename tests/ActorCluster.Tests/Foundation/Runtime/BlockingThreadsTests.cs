using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class BlockingThreadsTests
{
    [Fact]
    public async Task The_first_work_that_is_started_last_follows_on_the_same_thread()
    {
        TaskCompletionSource<int> first = new(), second = new();
        var own = await BlockingThreads.RunAsync(() =>
        {
            BlockingThreads.RunLast(0, _ =>
            {
                BlockingThreads.Start(() => first.SetResult(Environment.CurrentManagedThreadId));
                BlockingThreads.Start(() => second.SetResult(Environment.CurrentManagedThreadId));
            });
            second.Task.Wait();
            Assert.False(first.Task.IsCompleted);
            return Environment.CurrentManagedThreadId;
        });

        Assert.Equal(own, await first.Task);
        Assert.NotEqual(own, await second.Task);
    }

    [Fact]
    public Task Work_that_is_passed_on_does_not_wait_for_the_thread() => BlockingThreads.RunAsync(() =>
    {
        using var hasRun = new ManualResetEventSlim();
        BlockingThreads.RunLast(hasRun, signal => BlockingThreads.Start(signal.Set));

        BlockingThreads.PassOn();

        Assert.True(hasRun.Wait(TimeSpan.FromMinutes(1)));
    });
}
