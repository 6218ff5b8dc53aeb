using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class CodeCallsTests
{
    /// <summary>A time limit cancels on a thread of the pool, where an exception would end the process.</summary>
    [Fact]
    public async Task A_callback_of_a_step_that_throws_does_not_reach_whoever_cancels()
    {
        using var limit = new CancellationTokenSource();
        var registered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new CodeCalls(NoLogger.Instance).RunAsync(StepAsync, null!, limit.Token);
        await registered.Task;

        await limit.CancelAsync();

        Assert.Equal("canceled", await call);

        async Task<string> StepAsync(SagaStepContext step, CancellationToken token)
        {
            var ended = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            token.Register(() => ended.SetResult("canceled"));
            token.Register(() => throw new InvalidOperationException("the connection is closed"));
            registered.SetResult();
            return await ended.Task;
        }
    }
}
