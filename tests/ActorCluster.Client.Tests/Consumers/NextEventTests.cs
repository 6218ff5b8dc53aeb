using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Client.Streams;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class NextEventTests : ConsumerTestBase
{
    [Topic("t")]
    private interface IParcelEvent;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_event_of_a_backlog_takes_one_call_and_an_ignored_event_none(bool writes)
    {
        await using var host = await StartWithBacklogAsync(writes);
        var requests = new RecordedRequests(host);

        await ConsumeAsync(host, requests);

        var calls = requests.Names.Where(name => name is "Receive" or "Commit" or "Acknowledge");
        Assert.Equal(["Receive", "Commit", "Commit", "Commit"], calls.Take(4));
        Assert.DoesNotContain("Acknowledge", calls);
        AssertEachHandledOnce(writes);
    }

    [Theory]
    [InlineData(16, "Commit")]
    [InlineData(17, "Acknowledge")]
    public async Task Only_many_running_handlers_share_their_acknowledgements(int running, string firstCall)
    {
        await using var host = await StartAsync();
        var events = Enumerable.Range(1, running).Select(i => NewEvent.For($"{i}", new ParcelWeighed()));
        await host.Cluster.Topics.PublishAsync("t", [.. events]);
        var requests = new RecordedRequests(host);
        using var client = requests.NewClient();
        using var worker = await JoinAsync<Held>(client, options => options.Concurrency = 100);
        await Eventually.HoldsAsync("all handlers run", () => Handled.Count == running);
        var gates = Handled.Cast<TaskCompletionSource>().ToList();

        gates[0].SetResult();

        await Eventually.HoldsAsync($"the event is settled by {firstCall}", () => requests.Names.Contains(firstCall));
        Assert.Equal(firstCall, Assert.Single(requests.Names, name => name is "Commit" or "Acknowledge"));
        gates[1..].ForEach(gate => gate.SetResult());
        await DrainedAsync(host.Cluster);
        await worker.StopAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lost_response_costs_the_next_event_no_attempt(bool writes)
    {
        await using var host = await StartWithBacklogAsync(writes);
        var commits = 0;

        await ConsumeAsync(host, new(host)
        {
            Responding = name => name == "Commit" && ++commits == 1 ? throw new IOException("lost") : Task.CompletedTask,
        });

        AssertEachHandledOnce(writes);
    }

    [Fact]
    public async Task An_event_that_arrives_during_a_stop_goes_back_uncounted()
    {
        await using var host = await StartWithBacklogAsync(writes: true);
        var response = new TaskCompletionSource();
        var requests = new RecordedRequests(host) { Responding = name => name == "Commit" ? response.Task : Task.CompletedTask };
        using var client = requests.NewClient();
        using var worker = await JoinAsync<Shipping>(client);
        await Eventually.HoldsAsync("the commit is sent", () => requests.Names.Contains("Commit"));

        var stopping = worker.Services.GetRequiredService<HostedConsumers>().All[0].StopAsync(default);
        response.SetResult();
        await stopping;

        Assert.Single(Handled);
        await ConsumeAsync(host, new(host));
        AssertEachHandledOnce(writes: true);
    }

    private void AssertEachHandledOnce(bool writes) =>
        Assert.Equal(writes ? "a1 after , b1 after a, c1 after b" : "a1 after , b1 after , c1 after ", string.Join(", ", Handled));

    private async Task<ActorClusterTestHost> StartWithBacklogAsync(bool writes)
    {
        var host = await StartAsync();
        foreach (var key in new[] { "a", "b", "c" })
        {
            await host.Cluster.CommitAsync(new AtomicCommit().Publish(key, new ParcelPacked(writes)).Publish(key, new ParcelWeighed()));
        }

        return host;
    }

    private async Task ConsumeAsync(ActorClusterTestHost host, RecordedRequests requests)
    {
        using var client = requests.NewClient();
        using var worker = await JoinAsync<Shipping>(client, options => options.Group = new() { MaxAttempts = 1 });
        await DrainedAsync(host.Cluster);
        await worker.StopAsync();
    }

    private sealed record ParcelPacked(bool Writes) : IParcelEvent;

    private sealed record ParcelWeighed : IParcelEvent;

    /// <summary>Records a gate, and returns when the test opens it.</summary>
    private sealed class Held(ConcurrentQueue<object> handled) : ITopicHandler<ParcelWeighed>
    {
        public Task HandleAsync(TopicEvent<ParcelWeighed> received, CancellationToken cancellationToken)
        {
            var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            handled.Enqueue(gate);
            return gate.Task.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Records the key, the delivery, and the key of the last commit that it sees.</summary>
    private sealed class Shipping(IActorCluster cluster, ConcurrentQueue<object> handled) : ITopicHandler<ParcelPacked>
    {
        public async Task HandleAsync(TopicEvent<ParcelPacked> received, CancellationToken cancellationToken)
        {
            var last = await cluster.Keys.GetAsync("last", cancellationToken: cancellationToken);
            handled.Enqueue($"{received.Key}{received.Delivery} after {last?.Value}");
            if (received.Data.Writes)
            {
                received.Commit.Put("last", received.Key);
            }
        }
    }
}
