using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class MissingChildTests
{
    [Fact]
    public async Task A_saga_waits_for_a_leader_that_knows_its_child()
    {
        await using var cluster = await LocalCluster.StartAsync("", SagaDefinition.Named("parent").Child("part", "child"));
        var leader = await cluster.LeaderAsync();
        var knowing = cluster.Nodes.First(node => node != leader);
        knowing.Sagas.Registry.Register(SagaDefinition.Named("child").Step("work", (_, _) => Task.FromResult("{}")));
        (await knowing.Sagas.StartAsync("s", "parent", "{}")).EnsureSuccess();

        var ended = knowing.Sagas.WhenEndedAsync("s");
        await Eventually.HoldsAsync("the leader warns", () =>
            ended.IsCompleted || leader.Status().Warnings.Any(text => text.Contains("there is no saga definition 'child'")));
        await leader.TransferLeadershipAsync(knowing.Name);
        Assert.Equal(SagaStatus.Completed, (await ended.WaitAsync(LocalCluster.Patience))!.Status);
    }
}
