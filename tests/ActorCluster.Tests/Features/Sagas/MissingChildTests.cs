using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class MissingChildTests
{
    [Fact]
    public async Task A_start_is_refused_if_a_child_of_its_child_is_unknown()
    {
        SagaDefinition[] definitions =
        [
            SagaDefinition.Named("parent").Child("part", "child"),
            SagaDefinition.Named("child").Child("again", "parent").Child("part", "grandchlid"),
        ];
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "", definitions);
        Assert.Contains("no definition 'grandchlid'", (await cluster.Nodes[0].Sagas.StartAsync("s", "parent", "{}")).Failure?.Message);
    }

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
            ended.IsCompleted || leader.Replica.Status().Warnings.Any(text => text.Contains("there is no saga definition 'child'")));
        await leader.TransferLeadershipAsync(knowing.Name);
        Assert.Equal(SagaStatus.Completed, (await ended.WaitAsync(LocalCluster.Patience))!.Status);
    }
}
