using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using Xunit;

namespace ActorCluster.Core.Tests.Spaces;

public sealed class PlacementTests
{
    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, Tier.Pick(10, 300))];

    [Fact]
    public void Three_added_nodes_take_half_of_the_replicas_with_the_fewest_copies()
    {
        var cluster = Settled(nodes: 3, spaces: 6);
        Assert.Equal([2, 2, 2], cluster.Led());

        Array.ForEach(["", "", ""], zone => cluster.AddNode(zone));
        cluster.Settle();

        Assert.Equal([3, 3, 3, 3, 3, 3], cluster.Held());
        Assert.Equal([1, 1, 1, 1, 1, 1], cluster.Led());
        Assert.Equal(9, cluster.Copies);
    }

    [Fact]
    public void A_draining_node_ends_empty()
    {
        var cluster = Settled(nodes: 4, spaces: 8);
        cluster.Nodes[1] = cluster.Nodes[1] with { IsDraining = true };
        cluster.Settle();
        Assert.Equal([8, 0, 8, 8], cluster.Held());
        Assert.Equal([0, 2, 3, 3], cluster.Led().Order());
    }

    [Fact]
    public void A_node_that_is_down_keeps_its_replicas_until_it_is_removed()
    {
        var cluster = Settled(nodes: 4, spaces: 8);
        cluster.Nodes[0] = cluster.Nodes[0] with { IsUp = false };
        cluster.Settle();
        Assert.Equal(0, cluster.Copies);

        cluster.Nodes.RemoveAt(0);
        cluster.Settle();
        Assert.Equal([8, 8, 8], cluster.Held());
    }

    [Fact]
    public void A_space_of_a_small_cluster_grows_with_it()
    {
        var cluster = Settled(nodes: 1, spaces: 2);
        Assert.Equal([2], cluster.Held());
        Array.ForEach(["", ""], zone => cluster.AddNode(zone));
        cluster.Settle();
        Assert.Equal([2, 2, 2], cluster.Held());
    }

    [Fact]
    public void Zones_count_more_than_even_load()
    {
        var cluster = new SimulatedSpaces(maxMoves: 2);
        Array.ForEach(["a", "a", "a"], zone => cluster.AddNode(zone));
        cluster.AddSpaces(6);
        cluster.Settle();

        Array.ForEach(["b", "c"], zone => cluster.AddNode(zone));
        cluster.Settle();

        Assert.Equal([2, 2, 2, 6, 6], cluster.Held());
    }

    [Fact]
    public void A_restored_cluster_places_its_spaces_anew_from_the_backup()
    {
        var cluster = Settled(nodes: 6, spaces: 20);
        cluster.Nodes.Clear();
        Array.ForEach(["x", "y", "z"], name => cluster.AddNode(name: name));
        cluster.Cluster++;

        var first = Placement.Next(cluster.Spaces, cluster.Nodes, cluster.Cluster, maxMoves: 2);
        cluster.Settle();

        Assert.Equal(Enumerable.Repeat(SpaceStage.Restoring, Placement.MaxFoundings), first.Select(space => space.Layout.Stage));
        Assert.Equal([20, 20, 20], cluster.Held());
    }

    [Fact]
    public void A_replica_that_is_replaced_on_its_node_leaves_before_its_successor_joins()
    {
        var layout = Settled(nodes: 3, spaces: 1).Spaces[0].Layout;
        var members = new Configuration(layout.Replicas.Select(replica => replica.Node));
        var replaced = layout.WithoutFailed(layout.Replicas[0]);

        Assert.Equal(new ConfigurationChange.Remove(layout.Replicas[0].Node), ReplicaChanges.Next(members, replaced, members));
        Assert.NotEqual(layout.Replicas[0], replaced.At(layout.Replicas[0].Node));
        Assert.Equal([layout.Replicas[0]], replaced.Leaving);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Any_series_of_changes_ends_balanced(int seed)
    {
        var (random, cluster) = (new Random(seed), Settled(nodes: 5, spaces: 0));
        for (var turn = 0; turn < 200; turn++)
        {
            Disturb(cluster, random, turn);
            cluster.Step();
        }

        cluster.Nodes.AddRange([.. Enumerable.Range(0, 5).Select(i => new PlacementNode(new($"last{i}"), "", true, false))]);
        for (var i = 0; i < cluster.Nodes.Count; i++)
        {
            cluster.Nodes[i] = cluster.Nodes[i] with { IsUp = true };
        }

        cluster.Settle();
        Assert.All(cluster.Spaces, space => Assert.Equal(SpaceStage.Settled, space.Layout.Stage));
        Assert.All(cluster.Spaces, space => Assert.Equal(space.ReplicaCount, space.Layout.Replicas.Count));
        var held = cluster.Nodes.Zip(cluster.Held()).ToLookup(each => each.First.IsDraining, each => each.Second);
        Assert.All(held[true], count => Assert.Equal(0, count));
        Assert.InRange(held[false].Max() - held[false].Min(), 0, 1);
    }

    [Fact]
    [Long]
    public void Ten_thousand_groups_follow_a_cluster_from_eighty_nodes_to_a_hundred()
    {
        var cluster = new SimulatedSpaces(maxMoves: 100);
        Enumerable.Range(0, 80).ToList().ForEach(i => cluster.AddNode($"zone{i % 4}"));
        cluster.AddSpaces(10_000);
        cluster.Settle();
        Enumerable.Range(0, 20).ToList().ForEach(i => cluster.AddNode($"zone{i % 4}"));
        cluster.Settle();

        var zones = cluster.Nodes.ToDictionary(node => node.Name, node => node.Zone);
        Assert.All(cluster.Spaces, space => Assert.Distinct(space.Layout.Replicas.Select(replica => zones[replica.Node])));
        Assert.All(cluster.Held(), count => Assert.InRange(count, 299, 301));
        Assert.All(cluster.Led(), count => Assert.InRange(count, 99, 101));
        Assert.InRange(cluster.Copies, 20 * 299, 20 * 310);
    }

    private static SimulatedSpaces Settled(int nodes, int spaces)
    {
        var cluster = new SimulatedSpaces(maxMoves: 2);
        Enumerable.Range(0, nodes).ToList().ForEach(_ => cluster.AddNode());
        cluster.AddSpaces(spaces);
        cluster.Settle();
        return cluster;
    }

    private static void Disturb(SimulatedSpaces cluster, Random random, int turn)
    {
        var at = random.Next(cluster.Nodes.Count);
        var node = cluster.Nodes[at];
        switch (random.Next(12))
        {
            case 0:
                cluster.AddNode(name: $"added{turn}");
                break;
            case 1 or 2:
                cluster.AddSpaces(random.Next(1, 4), replicas: random.Next(4) == 0 ? 5 : 3);
                break;
            case 3 or 4:
                cluster.Nodes[at] = node with { IsUp = !node.IsUp || random.Next(3) > 0 };
                break;
            case 5:
                cluster.Nodes[at] = node with { IsDraining = !node.IsDraining };
                break;
            case 6 when cluster.Nodes.Count > 3 && cluster.MayRemove(node.Name):
                cluster.Nodes.RemoveAt(at);
                break;
        }
    }
}
