using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class MiddlewareTests : ConsumerTestBase
{
    private delegate Task Script(TopicEvent<object> received, Func<Task> runNext);

    [Fact]
    public async Task Middleware_runs_in_its_order_and_in_the_handler_s_scope_before_the_handler_is_constructed()
    {
        await using var host = await HandleAsync(new Credited(5), async (received, runNext) =>
        {
            Handled.Enqueue($"before {received.Data} in {received.Group}");
            received.Commit.Put("seen", "");
            await runNext();
            Handled.Enqueue("after");
        });

        await Eventually.HoldsAsync("the middleware has ended", () => Handled.Contains("after"));
        Assert.Equal(["before Credited { Amount = 5 } in g", "inner", "constructed for ann", "after"], Handled);
        Assert.Equal((0, true, true), await OutcomeAsync(host));
    }

    [Theory]
    [InlineData("skips", 0, true)]
    [InlineData("refuses", 1, false)]
    [InlineData("catches", 1, false)]
    [InlineData("does not await", 1, false)]
    public async Task No_middleware_stores_a_part_of_a_handler_s_commit(string way, int deadLetters, bool isStored)
    {
        await using var host = await HandleAsync(new Credited(-1), async (received, runNext) =>
        {
            received.Commit.Put("seen", "");
            await (way switch
            {
                "skips" => Task.CompletedTask,
                "refuses" => throw new UnprocessableEventException("no"),
                "catches" => Record.ExceptionAsync(runNext),
                _ => Task.FromResult(runNext()),
            });
        });

        Assert.Equal((deadLetters, isStored, false), await OutcomeAsync(host));
    }

    [Theory]
    [InlineData("adds", "its commit is closed")]
    [InlineData("repeats", "has run it twice")]
    [InlineData("throws", "too late")]
    public async Task A_failure_after_the_commit_is_logged_and_repeats_nothing(string way, string message)
    {
        Exception? late = null;
        await using var host = await HandleAsync(new Credited(5), async (received, runNext) =>
        {
            await runNext();
            late = await Record.ExceptionAsync(() => way switch
            {
                "adds" => Task.FromResult(received.Commit.Put("seen", "")),
                "repeats" => runNext(),
                _ => throw new UnprocessableEventException("too late"),
            });
            throw late!;
        });

        await Log.WaitForAsync("has committed offset 1");
        Assert.Contains(message, late!.Message);
        Assert.Equal((0, false, true), await OutcomeAsync(host));
        Assert.Equal(["inner", "constructed for ann"], Handled);
    }

    [Fact]
    public async Task A_call_after_the_middleware_has_returned_is_refused_and_logged()
    {
        Func<Task>? kept = null;
        await using var host = await HandleAsync(new Credited(5), (_, runNext) => Task.FromResult(kept = runNext));

        await Assert.ThrowsAsync<InvalidOperationException>(kept!);
        Assert.Contains(Log.Lines, line => line.Contains("did not run its handler at offset 1"));
        Assert.Empty(Handled);
    }

    [Fact]
    public async Task A_consumer_takes_no_events_without_a_service_that_its_middleware_needs()
    {
        await using var host = await StartAsync(services => services.AddHandlerMiddleware<SetTenant>().AddConsumer<Both>("t", "g"));

        await Log.WaitForAsync("SetTenant needs what is not registered: add Tenant");
    }

    private static async Task<(long DeadLetters, bool HasMiddlewarePart, bool HasHandlerPart)> OutcomeAsync(ActorClusterTestHost host) => (
        (await host.Cluster.Topics.GetGroupAsync("t", "g"))!.DeadLetters,
        await host.Cluster.Keys.GetAsync("seen") is not null,
        await host.Cluster.Keys.GetAsync("handled") is not null);

    private async Task<ActorClusterTestHost> HandleAsync(Credited data, Script script)
    {
        var host = await StartAsync(services => services.AddSingleton(script).AddScoped<Tenant>()
            .AddHandlerMiddleware<Scripted>().AddHandlerMiddleware<SetTenant>()
            .AddConsumer<Handler>("t", "g", consumer => consumer.Group = new() { MaxAttempts = 1, BlockKey = false }));

        // The consumer has made one handler without an event, to find missing services.
        Assert.Equal(["constructed for "], Handled);
        Handled.Clear();
        await host.Cluster.Topics.PublishAsync("t", "ann", data);
        await Eventually.HoldsAsync("the event is settled", async () =>
            await host.Cluster.Topics.GetGroupAsync("t", "g") is { Lag: 0, Position: > 0 });
        return host;
    }

    private sealed class Tenant
    {
        public string? Name { get; set; }
    }

    private sealed class Scripted(Script script) : IHandlerMiddleware
    {
        public Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop) => script(received, runNext);
    }

    private sealed class SetTenant(Tenant tenant, ConcurrentQueue<object> handled) : IHandlerMiddleware
    {
        public Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop)
        {
            handled.Enqueue("inner");
            tenant.Name = received.Key;
            return runNext();
        }
    }

    private sealed class Handler : ITopicHandler<Credited>
    {
        public Handler(Tenant tenant, ConcurrentQueue<object> handled) => handled.Enqueue($"constructed for {tenant.Name}");

        public async Task HandleAsync(TopicEvent<Credited> received, CancellationToken stop)
        {
            received.Commit.Put("handled", "");
            await Task.Yield();
            ArgumentOutOfRangeException.ThrowIfNegative(received.Data.Amount);
        }
    }
}
