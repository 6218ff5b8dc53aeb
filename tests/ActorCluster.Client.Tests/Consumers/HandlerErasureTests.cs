using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary>A handler that removes the stream of its own event.</summary>
public sealed class HandlerErasureTests : ConsumerTestBase
{
    private delegate Task Script(TopicEvent<Left> left, IActorCluster cluster);

    [Fact]
    public async Task A_forgetting_joins_its_commit()
    {
        await using var host = await RunAsync((left, _) =>
        {
            left.Commit.Forget("t", left.Key);
            return Task.CompletedTask;
        });

        await AssertAppliedAsync(host.Cluster);
    }

    [Theory]
    [InlineData("erase")]
    [InlineData("forget")]
    [InlineData("commit")]
    public async Task Any_other_way_is_refused_and_keeps_the_event(string way)
    {
        await using var host = await RunAsync((left, cluster) => way switch
        {
            "erase" => cluster.Streams.EraseAsync("t", left.Key),
            "forget" => cluster.Streams.ForgetAsync("t", left.Key),
            _ => cluster.CommitAsync(new AtomicCommit().Forget("t", left.Key)),
        });

        await Log.WaitForAsync("call Forget on the event's Commit");
        Assert.True(await host.Cluster.Streams.ReadAsync("t", "ann").AnyAsync());
        Assert.NotNull(await host.Cluster.Keys.GetAsync("emails/ann"));
    }

    private static async Task AssertAppliedAsync(IActorCluster cluster)
    {
        await Eventually.HoldsAsync("the commit is applied", async () => await cluster.Keys.GetAsync("emails/ann") is null);
        await DrainedAsync(cluster);
        Assert.False(await cluster.Streams.ReadAsync("t", "ann").AnyAsync());
        Assert.Single(await cluster.Topics.ReadAsync("notices").ToListAsync());
    }

    private async Task<ActorClusterTestHost> RunAsync(Script script)
    {
        var host = await StartAsync(services =>
            services.AddActorClusterService("people").AddSingleton(script).AddConsumer<Leaving>("g"));
        await host.Cluster.CommitAsync(new AtomicCommit().Put("emails/ann", "claimed").AppendUnchecked("t", "ann", 0, new Left()));
        return host;
    }

    [Topic("t")]
    private sealed record Left;

    [Topic("notices")]
    private sealed record Gone;

    private sealed class Leaving(Script script, IActorCluster cluster) : ITopicHandler<Left>
    {
        public Task HandleAsync(TopicEvent<Left> received, CancellationToken cancellationToken)
        {
            received.Commit.Delete($"emails/{received.Key}").Publish(received.Key, new Gone());
            return script(received, cluster);
        }
    }
}
