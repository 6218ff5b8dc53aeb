using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class AddConsumerTests
{
    private readonly RecordedLog _log = new();
    private readonly ConcurrentQueue<string> _seen = new();

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 3)]
    public async Task Each_event_reaches_its_method_in_its_own_scope_or_becomes_a_dead_letter(bool skipsOthers, int deadLetters)
    {
        await using var host = await StartAsync(services => services.AddScoped<UnitOfWork>().AddConsumer<Orders>("t", "g", options =>
        {
            options.SkipOtherTypes = skipsOthers;
            options.Group = new() { BlockKey = false };
        }));
        NewEvent[] events =
        [
            NewEvent.Of("placed", "k", new Placed(5)), new("placed", "k", """{"total":"many"}"""), new("placed", "k", "null"),
            new("other", "k", "1"), NewEvent.Of("placed", "k", new Placed(-1)), new("paid", "k", "7"),
        ];
        await host.Cluster.Topics.PublishAsync("t", events);
        await host.Clock.SettleAsync();

        Assert.Equal(["disposed", "placed 5", "disposed", "disposed", "paid 7 at t/6", "disposed"], _seen);
        var group = (await host.Cluster.Topics.ListGroupsAsync("t"))[0];
        Assert.Equal((0, deadLetters), (group.Lag, group.DeadLetters));
        Assert.Equal(deadLetters, _log.Lines.Count(line => line.StartsWith("Error") && line.Contains("dead letter")));
    }

    [Fact]
    public async Task Handlers_run_up_to_the_limit_and_each_key_keeps_its_order_through_failures()
    {
        var (gate, started, done) = (new TaskCompletionSource(), 0, new ConcurrentQueue<int>());
        await using var host = await StartAsync(services => ScriptedHandler.Add(
            services,
            async (received, _) =>
            {
                Interlocked.Increment(ref started);
                await gate.Task;
                done.Enqueue(received.Data % 7 == 0 && received.Delivery == 1 ? throw new IOException() : received.Data);
            },
            options => options.Concurrency = 4));
        await host.Cluster.Topics.PublishAsync("t", [.. Enumerable.Range(0, 60).Select(i => NewEvent.Of("", $"k{i / 10}", i))]);
        await Eventually.HoldsAsync("four handlers run", () => started == 4);
        Assert.Equal(4, (await host.Cluster.Topics.ListGroupsAsync("t"))[0].Members.Single().Held);

        gate.SetResult();
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(Enumerable.Range(0, 60), done.OrderBy(i => i / 10));
    }

    [Fact]
    public async Task A_running_handler_can_use_the_embedded_node_while_the_host_stops()
    {
        var gate = new TaskCompletionSource();
        IActorCluster cluster = null!;
        await using var host = await StartAsync(services => ScriptedHandler.Add(services, async (_, token) =>
        {
            _seen.Enqueue("began");
            await gate.Task;
            await cluster.Keys.PutAsync("k", "1", token);
            _seen.Enqueue("ended");
        }));
        cluster = host.Cluster;
        await cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await Eventually.HoldsAsync("the handler runs", () => !_seen.IsEmpty);

        var stopping = host.Services.GetRequiredService<IHost>().StopAsync();
        gate.SetResult();
        await stopping;

        Assert.Equal(["began", "ended"], _seen);
        Assert.DoesNotContain(_log.Lines, line => line.Contains("Consumer"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stop_acknowledges_finished_work_and_returns_the_rest_without_a_failed_attempt(bool finishes)
    {
        await using var node = await StartAsync(_ => { });
        var gate = new TaskCompletionSource();
        using var worker = await StartWorkerAsync(services => ScriptedHandler.Add(
            services.AddSingleton(node.Cluster),
            async (received, token) =>
            {
                await SeeAsync(received, token);
                await gate.Task.WaitAsync(token);
            },
            options => (options.Concurrency, options.StopTimeout) = (2, finishes ? TimeSpan.FromMinutes(1) : TimeSpan.Zero)));
        await node.Cluster.Topics.PublishAsync("t", [NewEvent.Of("", "k", 1), NewEvent.Of("", "k", 2)]);
        await Eventually.HoldsAsync("the handler runs", () => !_seen.IsEmpty);

        var stopping = worker.StopAsync();
        if (finishes)
        {
            gate.SetResult();
        }

        await stopping;
        var group = (await node.Cluster.Topics.ListGroupsAsync("t"))[0];
        Assert.Equal(["1"], _seen);
        Assert.Equal((finishes ? 1 : 0, null), (group.Position, group.Failing));
        Assert.DoesNotContain(_log.Lines, line => line.StartsWith("Warning: Consumer"));
    }

    [Fact]
    public async Task A_remote_consumer_outlasts_an_outage_and_reports_it()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        var node = cluster.Nodes[0];
        var listener = await ClientListener.StartAsync(node);
        using var client = new ActorClusterClient($"{node.Settings.Self.Client}", TimeSpan.FromMilliseconds(100));
        using var worker = await StartWorkerAsync(services => ScriptedHandler.Add(services.AddSingleton<IActorCluster>(client), SeeAsync));
        await client.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await Eventually.HoldsAsync("the event is done", async () => await client.Topics.ListGroupsAsync("t") is [{ Position: 1 }]);

        await listener.StopAsync();
        await listener.DisposeAsync();
        await WaitForHealthAsync(worker.Services, HealthStatus.Degraded);
        await _log.WaitForAsync("Error: Consumer g of t receives no events");
        await using var again = await ClientListener.StartAsync(node);
        await WaitForHealthAsync(worker.Services, HealthStatus.Healthy);

        await client.Topics.PublishAsync("t", NewEvent.Of("", "k", 2));
        await Eventually.HoldsAsync("the next event arrives", () => _seen.Contains("2"));
    }

    [Fact]
    public async Task A_deleted_group_is_not_created_again_at_the_first_event()
    {
        await using var host = await StartAsync(services => ScriptedHandler.Add(services, SeeAsync, each => each.From = TopicStart.Now));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await host.Clock.SettleAsync();
        await host.Cluster.Topics.DeleteGroupAsync("t", "g");
        await WaitForHealthAsync(host.Services, HealthStatus.Degraded);

        await host.Cluster.Topics.ConfigureGroupAsync("t", "g", new(), TopicStart.Now);
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 2));

        await Eventually.HoldsAsync("the next event arrives", () => _seen.Contains("2"));
        Assert.Equal(["1", "2"], _seen);
    }

    [Fact]
    public async Task A_consumer_that_cannot_work_takes_no_event_and_leaves_the_others_running()
    {
        await using var host = await StartAsync(services =>
            ScriptedHandler.Add(services, SeeAsync).AddConsumer<Orders>("t", "lacking").AddConsumer<ScriptedHandler>("a b", "g"));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("paid", "k", 1));
        await host.Clock.SettleAsync();

        Assert.Equal(["1"], _seen);
        Assert.Equal("g", Assert.Single(await host.Cluster.Topics.ListGroupsAsync("t")).Group);
        await _log.WaitForAsync("add UnitOfWork");
        await _log.WaitForAsync("Consumer g of a b receives no events");
    }

    [Fact]
    public async Task A_handler_that_ignores_its_timeout_is_reported_and_not_overtaken()
    {
        await using var host = await StartAsync(services => services
            .AddConsumer<ScriptedHandler>("t", "g", options => (options.Concurrency, options.HandlerTimeout) = (2, TimeSpan.FromSeconds(1)))
            .AddSingleton<Func<TopicEvent<int>, CancellationToken, Task>>(provider => async (received, _) =>
            {
                await Task.Delay(TimeSpan.FromSeconds(received.Delivery == 1 ? 55 : 0), provider.GetRequiredService<TimeProvider>());
                _seen.Enqueue($"delivery {received.Delivery}");
            }));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 1));
        await host.Clock.SettleAsync();
        host.Clock.BlockedAfter = TimeSpan.FromMilliseconds(200);

        await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(32));
        await WaitForHealthAsync(host.Services, HealthStatus.Degraded);
        await host.Clock.AdvanceAsync(TimeSpan.FromSeconds(23));
        await WaitForHealthAsync(host.Services, HealthStatus.Healthy);

        await Eventually.HoldsAsync("both deliveries have ended", () => _seen.Count == 2);
        Assert.Equal("delivery 1", _seen.First());
        await _log.WaitForAsync("waits for its canceled handler at offset 1");
    }

    [Fact]
    public async Task A_consumer_works_through_a_decorator_of_the_cluster()
    {
        await using var node = await StartAsync(_ => { });
        await node.Cluster.Topics.PublishAsync("t", [NewEvent.Of("", "k", 1), NewEvent.Of("", "k", 2)]);
        using var worker =
            await StartWorkerAsync(all => ScriptedHandler.Add(all.AddSingleton(Decorator.Around(node.Cluster, [])), SeeAsync));

        await Eventually.HoldsAsync("both are done", async () => await node.Cluster.Topics.ListGroupsAsync("t") is [{ Position: 2 }]);
        Assert.Equal(["1", "2"], _seen);
    }

    [Fact]
    public void A_wrong_registration_fails_at_once()
    {
        var services = new ServiceCollection().AddConsumer<Orders>("t", "g");
        Assert.Throws<InvalidOperationException>(() => services.AddConsumer<ScriptedHandler>("t", "g"));
        Assert.Throws<ArgumentException>(() => services.AddConsumer<UnitOfWork>("t", "h"));
        Assert.Throws<ArgumentException>(() => services.AddConsumer<Ambiguous>("t", "h"));
        Assert.Throws<ArgumentOutOfRangeException>(() => services.AddConsumer<Orders>("t", "h", options => options.Concurrency = 0));
    }

    private static Task WaitForHealthAsync(IServiceProvider services, HealthStatus status) => Eventually.HoldsAsync(
        $"the host is {status}", async () => (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status == status);

    private Task SeeAsync(TopicEvent<int> received, CancellationToken cancellation)
    {
        _seen.Enqueue($"{received.Data}");
        return Task.CompletedTask;
    }

    private Task<ActorClusterTestHost> StartAsync(Action<IServiceCollection> configure) =>
        ActorClusterTestHost.StartAsync(services => configure(services.AddSingleton(_seen).AddSingleton<ILoggerProvider>(_log)));

    private Task<IHost> StartWorkerAsync(Action<IServiceCollection> configure) =>
        new HostBuilder()
            .ConfigureServices(services => configure(services.AddSingleton<ILoggerProvider>(_log).AddActorClusterService("shop")))
            .StartAsync();

    private sealed record Placed(int Total);

    private sealed class UnitOfWork(ConcurrentQueue<string> seen) : IDisposable
    {
        public Task SaveAsync(string text)
        {
            seen.Enqueue(text);
            return Task.CompletedTask;
        }

        public void Dispose() => seen.Enqueue("disposed");
    }

    private sealed class Orders(UnitOfWork work) : ITopicHandler<Placed>, ITopicHandler<int>
    {
        [HandlesEventType("placed")]
        public Task HandleAsync(TopicEvent<Placed> received, CancellationToken cancellationToken) =>
            received.Data.Total < 0 ? throw new UnprocessableEventException("negative") : work.SaveAsync($"placed {received.Data.Total}");

        [HandlesEventType("paid")]
        Task ITopicHandler<int>.HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken) =>
            work.SaveAsync($"paid {received.Data} at {received.Topic}/{received.Offset}");
    }

    private sealed class Ambiguous : ITopicHandler<string>, ITopicHandler<int>
    {
        public Task HandleAsync(TopicEvent<string> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
