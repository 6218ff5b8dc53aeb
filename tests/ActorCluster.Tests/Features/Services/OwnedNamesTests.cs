using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Services;

public sealed class OwnedNamesTests : ServiceHosts
{
    private readonly ConcurrentQueue<string> _handled = [];

    [Fact]
    public async Task A_group_stays_with_its_service_while_that_is_down_and_until_it_is_retired()
    {
        var stock = await StartAsync("stock", Consumer("stock"));
        await WaitForServiceAsync("stock", service => service is { State: "working", Names: ["group 'orders' of topic 'placed'"] });
        var running = await Assert.ThrowsAsync<ActorClusterException>(() => RetireAsync("stock"));
        Assert.Contains("still runs", running.Message);
        await stock.StopAsync();
        await Cluster.Topics.PublishAsync("placed", NewEvent.Of("Placed", "1", 1));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync("mail", Consumer("mail")));

        Assert.Contains("service 'mail' cannot serve group 'orders' of topic 'placed', which belongs to service 'stock'", refusal.Message);
        Assert.Empty(_handled);
        await RetireAsync("stock");
        await StartAsync("mail", Consumer("mail"));
        await Eventually.HoldsAsync("the new owner has the event", () => _handled.Contains("mail"));
        Assert.Equal(ErrorCodes.NotFound, (await Assert.ThrowsAsync<ActorClusterException>(() => RetireAsync("stock"))).Code);
    }

    [Fact]
    public async Task An_activity_of_another_service_fails_the_start_unless_it_is_shared()
    {
        await StartAsync("stock", Worker("Release"));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync("mail", Worker("release")));

        Assert.Contains("service 'mail' cannot serve activity 'release', which belongs to service 'stock'", refusal.Message);
        await StartAsync("mail", Worker("release"), service => service.Share(with: "stock", "Release"));
        await WaitForServiceAsync("mail", service => service is { State: "working", Names: ["activity 'release'"] });
        await Eventually.HoldsAsync("both workers are connected", () => Node.Node.Replica.WorkflowService.Sessions.Count == 2);
    }

    [Fact]
    public async Task A_takeover_stops_the_running_consumer_and_worker_of_the_old_owner()
    {
        // Its own declaration must not take the names back.
        var old = await StartAsync("old", Consumer("old") + Worker("Release"), service => service.TakeOver(from: "new"));

        await StartAsync("new", Consumer("new") + Worker("Release"), service => service.TakeOver(from: "old"));

        var refused = await WaitForServiceAsync("old", service => service.Instances is [{ Parts: [{ Cause: "name" }, { Cause: "name" }] }]);
        Assert.Contains(refused.Warnings, warning => warning.Contains("belongs to service 'new'"));
        await WaitForServiceAsync("old", service => service.State == "working");
        Assert.DoesNotContain(Node.Node.Replica.Status().Warnings, warning => warning.Contains("service 'old'"));
        Assert.Equal(HealthStatus.Degraded, (await HealthOfAsync(old, WorkflowServices.HealthCheck)).Status);
        await Cluster.Topics.PublishAsync("placed", [.. Enumerable.Range(1, 20).Select(key => NewEvent.Of("Placed", $"{key}", key))]);
        await Eventually.HoldsAsync("all events are handled", () => _handled.Count == 20);
        Assert.All(_handled, service => Assert.Equal("new", service));
    }

    [Fact]
    public async Task A_start_that_fails_takes_no_name_over()
    {
        await StartAsync("old", Consumer("old") + Worker("Release"));
        await StartAsync("third", Worker("Print"));
        var all = Consumer("new") + Worker("Release");

        await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync("new", all + Worker("Print"), TakeOver));
        var crash = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync("new", all + (services => services.AddHostedService(_ => new Migration(Cluster))), TakeOver));

        Assert.Equal("the migration has failed", crash.Message);
        Assert.Equal(2, (await WaitForServiceAsync("old", service => service.State == "working")).Names.Count);

        static void TakeOver(ActorClusterServiceOptions service) => service.TakeOver(from: "old");
    }

    [Fact]
    public async Task An_owner_whose_start_has_failed_is_listed_and_can_be_retired()
    {
        await StartAsync("stock", Consumer("stock"));
        var failing = Consumer("mail") + Worker("Send") + (services => services.AddHostedService(_ => new Connected(Node.Node)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync("mail", failing));

        await WaitForServiceAsync("mail", service => service is { State: "unknown", Instances: [], Names: ["activity 'Send'"] });
        await RetireAsync("mail");
        await StartAsync("other", Worker("Send"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("my orders")]
    [InlineData("..")]
    [InlineData("Bücher")]
    public void An_invalid_name_is_refused_at_once(string name) =>
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddActorClusterService(name));

    private static Action<IServiceCollection> Worker(string activity) =>
        services => services.AddWorkflows(tasks => tasks.AddActivityFunc(activity, _ => Task.CompletedTask));

    private Action<IServiceCollection> Consumer(string service) =>
        services => services.AddSingleton<Action>(() => _handled.Enqueue(service)).AddConsumer<Handler>("placed", "orders");

    /// <summary>Fails the host's start, after calls that give the worker the time to connect.</summary>
    private sealed class Migration(IActorCluster cluster) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            for (var step = 0; step < 50; step++)
            {
                await cluster.Keys.PutAsync("migration", $"{step}", cancellationToken);
            }

            throw new InvalidOperationException("the migration has failed");
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>Holds the host's start until a worker is connected.</summary>
    private sealed class Connected(ClusterNode node) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) =>
            Eventually.HoldsAsync("the worker is connected", () => !node.Replica.WorkflowService.Sessions.IsEmpty);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Handler(Action note) : ITopicHandler<int>
    {
        public Task HandleAsync(TopicEvent<int> received, CancellationToken cancellationToken) => Task.Run(note, cancellationToken);
    }
}
