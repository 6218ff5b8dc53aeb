using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Client.Streams.Decisions;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary><c>runNext</c> tells middleware what has become of the commit.</summary>
public sealed class MiddlewareCommitTests : ProductHost
{
    private readonly ConcurrentQueue<string> _seen = [];
    private Func<Func<Task>, Task> _inner = runNext => runNext();

    [Fact]
    public async Task A_run_that_loses_to_another_writer_throws_and_the_next_one_returns_after_its_commit()
    {
        var runs = 0;
        Script = async wish =>
        {
            await wish.Commit.UpdateAsync("cup", Product.Add(100));
            await (++runs == 1 ? AddElsewhereAsync(("cup", 1)) : Task.CompletedTask);
        };

        await RequireAsync(deadLetters: 0, "conflict", "stored 101");
    }

    [Fact]
    public async Task Middleware_cannot_turn_a_lost_race_into_a_dead_letter()
    {
        var runs = 0;
        Script = async wish =>
        {
            await wish.Commit.UpdateAsync("cup", Product.Add(100));
            await (++runs == 1 ? AddElsewhereAsync(("cup", 1)) : Task.CompletedTask);
        };
        _inner = async runNext => _ = await Record.ExceptionAsync(runNext) is null ? 0 : throw new UnprocessableEventException("no");

        await RequireAsync(deadLetters: 0, nameof(UnprocessableEventException), "stored 101");
    }

    [Fact]
    public async Task A_commit_that_the_cluster_refuses_throws()
    {
        Script = wish => Task.FromResult(wish.Commit.RaiseEvent("nobody", "go"));

        await RequireAsync(deadLetters: 1, "not_found");
    }

    [Fact]
    public async Task A_commit_whose_event_the_group_has_taken_back_throws()
    {
        var runs = 0;
        Script = async wish =>
        {
            await wish.Commit.UpdateAsync("cup", Product.Add(1));
            await (++runs == 1 ? Cluster.Topics.SeekAsync("wishes", "wishes", TopicStart.First) : Task.CompletedTask);
        };

        await RequireAsync(deadLetters: 0, "conflict", "stored 1");
    }

    [Fact]
    public async Task An_inner_failure_after_the_commit_does_not_reach_the_outer_middleware()
    {
        Script = wish => wish.Commit.UpdateAsync("cup", Product.Add(1));
        _inner = async runNext =>
        {
            await runNext();
            throw new IOException();
        };

        await RequireAsync(deadLetters: 0, "stored 1");
    }

    [Fact]
    public async Task Middleware_may_update_a_stream_after_the_commit()
    {
        _inner = async runNext =>
        {
            await runNext();
            await Products.UpdateAsync("cup", Product.Add(2));
        };

        await RequireAsync(deadLetters: 0, "stored 2");
    }

    protected override void Configure(IServiceCollection services) =>
        services.AddSingleton(this).AddHandlerMiddleware<Observer>().AddHandlerMiddleware<Inner>();

    private async Task RequireAsync(int deadLetters, params string[] seen)
    {
        Assert.Equal(deadLetters, await WishAsync());
        await Eventually.HoldsAsync("the middleware has ended", () => _seen.Count >= seen.Length);
        Assert.Equal(seen, _seen);
    }

    private sealed class Observer(MiddlewareCommitTests test) : IHandlerMiddleware
    {
        public async Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop)
        {
            var failure = await Record.ExceptionAsync(runNext);
            var name = (failure as ActorClusterException)?.Code ?? failure?.GetType().Name;
            test._seen.Enqueue(name ?? $"stored {await test.LeftAsync("cup")}");
        }
    }

    private sealed class Inner(MiddlewareCommitTests test) : IHandlerMiddleware
    {
        public Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop) => test._inner(runNext);
    }
}
