using ActorCluster.Client;
using ActorCluster.Client.Consumers;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary>No handler outlives its attempt, whatever its middleware does.</summary>
public sealed class HandlerPipelineTests
{
    private int _commits;

    private delegate Task Script(Func<Task> runNext);

    [Fact]
    public async Task A_handler_that_ends_after_its_middleware_has_thrown_commits_nothing()
    {
        var handler = new TaskCompletionSource();
        var attempt = RunAsync(runNext => runNext().WaitAsync(TimeSpan.Zero), () => handler.Task);

        handler.SetResult();

        await Assert.ThrowsAsync<TimeoutException>(() => attempt);
        Assert.Equal(0, _commits);
    }

    [Fact]
    public async Task An_attempt_lasts_until_its_handler_ends_even_if_middleware_has_thrown()
    {
        var handler = new TaskCompletionSource();
        var attempt = RunAsync(runNext => runNext().WaitAsync(TimeSpan.Zero), () => handler.Task);

        Assert.False(attempt.IsCompleted);
        handler.SetException(new IOException());
        await Assert.ThrowsAsync<TimeoutException>(() => attempt);
    }

    [Fact]
    public async Task A_handler_that_blocks_another_thread_still_fails_its_attempt()
    {
        using var hasBegun = new ManualResetEventSlim();
        using var mayFail = new ManualResetEventSlim();
        var attempt = RunAsync(LeaveRunning, BlockAndFail);

        mayFail.Set();
        await Assert.ThrowsAsync<IOException>(() => attempt);

        Task LeaveRunning(Func<Task> runNext)
        {
            _ = Task.Run(runNext);
            hasBegun.Wait();
            return Task.CompletedTask;
        }

        Task BlockAndFail()
        {
            hasBegun.Set();
            mayFail.Wait();
            throw new IOException();
        }
    }

    private Task RunAsync(Script script, Func<Task> handle)
    {
        var host = new ServiceCollection().AddSingleton(script).AddHandlerMiddleware<Scripted>().AddConsumer<Handler>("t", "g")
            .BuildServiceProvider();
        var consumer = host.GetRequiredService<ConsumerDefinition>();
        return new HandlerPipeline(consumer, [.. host.GetServices<MiddlewareDefinition>()], new((_, _) => handle(), () => null!), default)
        {
            CommitAsync = () => Task.FromResult(++_commits),
            ReportLateCall = () => Assert.Fail("no call is late"),
            ReportLateFailure = failure => Assert.Fail(failure.Message),
        }.RunAsync(host);
    }

    private sealed class Scripted(Script script) : IHandlerMiddleware
    {
        public Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop) => script(runNext);
    }

    private sealed class Handler : ITopicHandler<ConsumerTestBase.Credited>
    {
        public Task HandleAsync(TopicEvent<ConsumerTestBase.Credited> received, CancellationToken stop) => Task.CompletedTask;
    }
}
