using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Node processes. Some of a space's nodes are cut off, but clients still reach them.</summary>
[Long]
public sealed class CutOffSpaceTests
{
    [FactNeeding("ip")]
    public async Task A_replica_with_one_broken_link_names_the_link_and_no_lost_majority()
    {
        var network = new NamespaceNetwork(3);
        await using var cluster = await FaultCluster.StartAsync(network);
        using var client = new ActorClusterClient(cluster.Calls(cluster.Nodes[0]));
        await client.Spaces.CreateAsync("a");
        await client.InSpace("a").Keys.PutAsync("k", "");

        // Leadership may move meanwhile, so the cut follows it.
        FaultNode? leader = null;
        await Eventually.HoldsAsync("the replica names the link", async () =>
        {
            using var witness = new ActorClusterClient(cluster.Calls(leader is null ? cluster.Nodes[0] : OthersOf(leader)[1]));
            var name = (await witness.Spaces.ListAsync()).Single().Leader;
            if (cluster.Nodes.FirstOrDefault(node => node.Name == name) is { } current && current != leader)
            {
                leader = current;
                network.HealAll();
                network.Cut(leader.Number, OthersOf(leader)[0].Number);
                network.Cut(OthersOf(leader)[0].Number, leader.Number);
            }

            var status = leader is null ? "" : await StatusAsync(OthersOf(leader)[0]);
            return status.Contains($"space a: this node does not hear the leader {name}") && status.Contains("gets no response")
                && !status.Contains("majority");
        });

        FaultNode[] OthersOf(FaultNode node) => [.. cluster.Nodes.Except([node])];

        async Task<string> StatusAsync(FaultNode node) =>
            $"{await cluster.Calls(node).SendAsync(new(HttpMethod.Get, "/status"), Repetition.Idempotent, default)}";
    }

    [FactNeeding("ip")]
    public async Task A_space_is_replaced_only_when_its_old_replicas_can_acknowledge_nothing_more()
    {
        var network = new NamespaceNetwork(4);
        await using var cluster = await FaultCluster.StartAsync(network, spares: 1);
        var learner = cluster.Spares[0];
        FaultNode[] apart = [cluster.Nodes[2], learner];
        using var main = new ActorClusterClient(cluster.Calls(cluster.Nodes[0]));
        using var stale = new ActorClusterClient(cluster.Calls(learner) with { RetryFor = TimeSpan.Zero });
        await main.Members.AddAsync(learner.Name, new(learner.Remoting, learner.Client, learner.Http), staysLearner: true);
        learner.Start(join: cluster.Nodes[0].Client);
        await cluster.WhenServingAsync(learner);
        await main.Spaces.DrainAsync(cluster.Nodes[0].Name);
        Assert.Contains(learner.Name, (await main.Spaces.CreateAsync("a")).Nodes);
        await main.Spaces.CancelDrainAsync(cluster.Nodes[0].Name);
        using var backup = new MemoryStream();
        await main.InSpace("a").Backups.SaveAsync(backup);

        foreach (var (inside, outside) in apart.SelectMany(_ => cluster.Nodes.Take(2), (one, other) => (one.Number, other.Number)))
        {
            network.Cut(inside, outside);
            network.Cut(outside, inside);
        }

        Task[] attempts = [main.Spaces.RebuildAsync("a"), ReplaceAsync()];
        await Assert.AllAsync(attempts, async attempt =>
            Assert.EndsWith($"--gone {apart[0].Name},{learner.Name}", (await Record.ExceptionAsync(() => attempt))?.Message));
        await Eventually.HoldsAsync("the majority that is cut off serves", async () => await WriteAsync("kept") is null);

        network.HealAll();
        await cluster.WhenServingAsync();
        Assert.NotNull(await main.InSpace("a").Keys.GetAsync("kept"));
        network.Isolate(learner.Number);
        await Eventually.HoldsAsync("two of three nodes suffice", async () => await Record.ExceptionAsync(ReplaceAsync) is null);

        Assert.NotNull(await WriteAsync("stale"));
        Assert.Null(await main.InSpace("a").Keys.GetAsync("kept"));

        Task ReplaceAsync() => main.Spaces.RestoreAsync("a", new MemoryStream(backup.ToArray()), new() { Replace = true, Paused = false });

        Task<Exception?> WriteAsync(string key) => Record.ExceptionAsync(() => stale.InSpace("a").Keys.PutAsync(key, ""));
    }
}
