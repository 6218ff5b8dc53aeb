using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using ReceiveResponse = ActorCluster.Client.Wire.Topics.ReceiveResponse;
using WireEvent = ActorCluster.Client.Wire.Topics.Event;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class HandlerCommitTests : ConsumerTestBase
{
    [Fact]
    public async Task All_effects_of_the_attempt_that_returns_are_applied_once()
    {
        await using var host = await StartAsync(services => ScriptedHandler.Add(services, (received, _) =>
        {
            received.Commit.AppendUnchecked("accounts", "ann", null, new Credited(received.Data))
                .Put("last", $"{received.Delivery}")
                .Publish("notices", "ann", new Credited(1))
                .PublishLater("notices", "ann", new Debited(1), TimeSpan.FromHours(1))
                .StartWorkflow("review", id: "review-1");
            return received.Delivery == 1 ? throw new IOException() : Task.CompletedTask;
        }));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 5));
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Single(await host.Cluster.Topics.ReadAsync("notices").ToListAsync());
        await host.Clock.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(5, (await host.Cluster.Streams.Of<Balance>("accounts").LoadAsync("ann")).State!.Total);
        Assert.Equal("2", $"{(await host.Cluster.Keys.GetAsync("last"))?.Value}");
        Assert.Equal(["Credited", "Debited"], await host.Cluster.Topics.ReadAsync("notices").Select(each => each.Type).ToListAsync());
        var taken = await Assert.ThrowsAsync<ActorClusterException>(
            () => host.Cluster.CommitAsync(new AtomicCommit().StartWorkflow("review", id: "review-1")));
        Assert.Equal(ErrorCodes.Conflict, taken.Code);
        Assert.Equal(0, (await host.Cluster.Topics.GetGroupAsync("t", "g"))!.Lag);
    }

    [Fact]
    public async Task Handlers_that_race_for_a_stream_run_again_without_using_attempts()
    {
        await using var local = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(local.Nodes[0]);
        using var remote = new ActorClusterClient($"{local.Nodes[0].Settings.Self.Client}");
        using var worker = await JoinAsync<Pooling>(remote, options =>
        {
            options.Concurrency = 6;
            options.Group = new() { MaxAttempts = 1 };
        });

        await remote.Topics.PublishAsync("t", [.. Enumerable.Range(1, 12).Select(i => NewEvent.For($"k{i}", new Debited(i)))]);
        await DrainedAsync(remote);

        var pool = await remote.Streams.Of<Balance>("accounts").LoadAsync("pool");
        Assert.Equal((12, 78), (pool.Version, pool.State!.Total));
        await worker.StopAsync();
    }

    [Fact]
    public async Task A_condition_that_stays_false_is_a_failed_attempt()
    {
        await using var host = await StartAsync(services => ScriptedHandler.Add(
            services,
            (received, _) =>
            {
                Handled.Enqueue(received.Delivery);
                received.Commit.IfExists("missing").Put("k", "v");
                return Task.CompletedTask;
            },
            options => options.Group = new() { MaxAttempts = 1 }));
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 5));
        await host.Clock.SettleAsync();

        Assert.Equal([1, 1], Handled);
        var dead = await host.Cluster.Topics.ReadAsync("t.g.dead").SingleAsync();
        Assert.Contains("key 'missing' does not exist", dead.Headers["dead-letter-reason"]);
    }

    [Fact]
    public async Task A_member_that_has_lost_its_event_commits_nothing()
    {
        await using var host = await StartAsync();
        await host.Cluster.Topics.PublishAsync("t", "k", new Debited(5));
        await using var slow = host.Cluster.Topics.ReceiveAsync("t", "g", "slow").GetAsyncEnumerator();
        await slow.MoveNextAsync();
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        await using var quick = host.Cluster.Topics.ReceiveAsync("t", "g", "quick").GetAsyncEnumerator();
        await quick.MoveNextAsync();

        var late = await Assert.ThrowsAsync<ActorClusterException>(() => slow.Current.CommitAsync(Credit()));
        await quick.Current.CommitAsync(Credit());
        var repeated = await Assert.ThrowsAsync<ActorClusterException>(() => quick.Current.CommitAsync(Credit()));

        Assert.Equal((ErrorCodes.Conflict, ErrorCodes.Conflict), (late.Code, repeated.Code));
        Assert.Equal(1, (await host.Cluster.Streams.Of<Balance>("accounts").LoadAsync("ann")).Version);

        static AtomicCommit Credit() => new AtomicCommit().AppendUnchecked("accounts", "ann", null, new Credited(5));
    }

    [Fact]
    public async Task A_handler_can_neither_send_its_commit_itself_nor_add_to_it_after_returning()
    {
        IActorCluster cluster = null!;
        AtomicCommit kept = null!;
        await using var host = await StartAsync(services => ScriptedHandler.Add(services, async (received, token) =>
        {
            kept = received.Commit.Put("k", "v");
            Handled.Enqueue(await Record.ExceptionAsync(() => cluster.CommitAsync(kept, token)));
        }));
        cluster = host.Cluster;
        await cluster.Topics.PublishAsync("t", NewEvent.Of("", "k", 5));
        await host.Clock.SettleAsync();

        Assert.IsType<InvalidOperationException>(Assert.Single(Handled));
        Assert.Throws<InvalidOperationException>(() => kept.Delete("k"));
        Assert.Equal(1, (await cluster.Keys.GetAsync("k"))?.Version);
    }

    [Fact]
    public async Task A_commit_that_the_cluster_cannot_take_uses_no_attempt()
    {
        var node = new RefusingNode();
        using var calls = new ClusterCalls(node, TimeSpan.Zero);
        var answer = new ReceiveResponse { Generation = 1, RedeliverAfterMs = 30_000 };
        answer.Events.Add(new WireEvent { Offset = 1, Delivery = 1 });
        var receiver = new GroupReceiver(new GroupCalls(calls, "t", "g", "m"), TimeProvider.System, () => 1);
        var received = new GroupReceiver.Batch(receiver, answer).Events().Single();
        WorkProblem? obstacle = null;
        using var runner = new HandlerRunner(received, HandleAsync, next: null, new(Log, "t", "g"), TimeProvider.System, default)
        {
            Report = reported => obstacle = reported,
        };

        await runner.RunAsync();

        Assert.Equal(["Commit", "release"], node.Calls);
        Assert.Contains("write on k", obstacle?.Text);

        static Task HandleAsync(AtomicCommit commit, Func<Task> send)
        {
            commit.Put("k", "v");
            return send();
        }
    }

    /// <summary>A node that denies commits, and accepts settlements.</summary>
    private sealed class RefusingNode : HttpMessageHandler
    {
        public List<string> Calls { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Calls.Add(request.RequestUri!.Segments[^1]);
            return Task.FromResult(request.RequestUri.AbsolutePath == CommitCall.Method
                ? new HttpResponseMessage { Headers = { { "grpc-status", "7" }, { "grpc-message", "write on k" } } }
                : new HttpResponseMessage { Content = new StringContent("{}") });
        }
    }

    private sealed class Balance
    {
        public decimal Total { get; private set; }

        public void Apply(Credited credited) => Total += credited.Amount;
    }

    private sealed class Pooling(IActorCluster cluster) : ITopicHandler<Debited>
    {
        public async Task HandleAsync(TopicEvent<Debited> received, CancellationToken cancellationToken) => received.Commit.AppendUnchecked(
            await cluster.Streams.Of<Balance>("accounts").LoadAsync("pool", cancellationToken: cancellationToken),
            new Credited(received.Data.Amount));
    }
}
