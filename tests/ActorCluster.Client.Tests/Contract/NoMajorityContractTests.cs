using ActorCluster.Client;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class NoMajorityContractTests
{
    [Fact]
    public async Task Every_write_throws_on_both_transports_and_local_reads_go_on()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        var saga = ActorCluster.Sagas.SagaDefinition.Named("order").WaitForSignal("paid");
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1"), new("n2")], "requests.timeout = 2s", saga);
        var node = cluster.Nodes[0];
        await using var listener = await ClientListener.StartAsync(node);
        using var embedded = node.CreateClient(retryFor: TimeSpan.Zero);
        using var remote = new ActorClusterClient(node.Settings.Self.Client.ToString(), retryFor: TimeSpan.Zero);
        await cluster.KillAsync(cluster.Nodes[1]);
        await Eventually.HoldsAsync("the node has lost its leader", () => node.Replica.View.Member.Leader is null);

        Task[] writes = [.. Writes(embedded), .. Writes(remote)];
        foreach (var write in writes)
        {
            Assert.Equal(ErrorCodes.Unavailable, (await Assert.ThrowsAsync<ActorClusterException>(() => write)).Code);
        }

        Assert.Null(await embedded.Keys.GetAsync("k", ReadLevel.Local));
        Assert.Null(await remote.Keys.GetAsync("k", ReadLevel.Local));
    }

    private static Task[] Writes(IActorCluster cluster) =>
    [
        cluster.Keys.PutAsync("k", "v"),
        cluster.Topics.PublishAsync("t", new NewEvent("", "", "1")),
        cluster.Sagas.StartAsync("order"),
        cluster.Sagas.SignalAsync("o-1", "paid"),
        cluster.Locks.AcquireAsync("lock"),
    ];
}
