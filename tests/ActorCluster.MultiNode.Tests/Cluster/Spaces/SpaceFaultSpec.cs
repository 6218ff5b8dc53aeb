using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

[Long]
[Collection(nameof(RunsAlone))]
public sealed class SpaceFaultSpec
{
    private static readonly string[] Names = ["a", "b", "c", "d"];

    [FactNeeding("ip")]
    public async Task Spaces_stay_linearizable_while_a_cluster_grows_to_six_nodes_and_back_under_faults()
    {
        var network = new NamespaceNetwork(6);
        await using var cluster = await FaultCluster.StartAsync(network, FaultCluster.FewEntries, spares: 3);
        using var client = new ActorClusterClient(cluster.Calls().WithTimeout(TimeSpan.FromSeconds(10)) with { WaitsForLeader = true });
        await Task.WhenAll(Names.Select(name => client.Spaces.CreateAsync(name)));
        await client.InSpace("b").Spaces.AddForwardAsync(new("a", "source", "copy"));
        Workload[] loads = [.. Names.Select(name => Workload.Start(cluster, clients: 2, space: name))];
        using var stop = new CancellationTokenSource();
        var publishing = PublishAsync(client.InSpace("a"), stop.Token);
        var (random, added) = (new Random(1), cluster.Spares);

        foreach (var node in added)
        {
            await cluster.AddAsync(node);
            await DisturbAsync(cluster, network, loads, random);
        }

        await Eventually.HoldsAsync("each node holds two replicas", async () =>
            (await client.Spaces.ListAsync()).SelectMany(space => space.Nodes).CountBy(node => node).Count(each => each.Value == 2) == 6);
        foreach (var node in added)
        {
            await client.Spaces.DrainAsync(node.Name);
            await DisturbAsync(cluster, network, loads, random);
            await Eventually.HoldsAsync($"{node.Name} is drained", async () =>
                (await client.Spaces.ListAsync()).All(space => !space.Nodes.Contains(node.Name)));
            await cluster.RemoveAsync(node);
        }

        await Task.WhenAll(loads.Select(load => load.WhenWritingAsync(10)));
        await stop.CancelAsync();
        var published = await publishing;
        Assert.All(await Task.WhenAll(loads.Select(load => load.StopAndJudgeAsync())), Assert.Null);
        await Eventually.HoldsAsync("all is forwarded", async () =>
            (await client.InSpace("b").Spaces.ListForwardsAsync()).Single().Position == published);
        var copied = await client.InSpace("b").Topics.ReadAsync("copy").Select(each => each.Key).ToListAsync();
        Assert.Equal(Enumerable.Range(1, published).Select(number => $"{number}"), copied);
    }

    [Fact]
    public async Task A_space_without_a_majority_stalls_no_other_even_if_it_is_the_default_space()
    {
        await using var cluster = await FaultCluster.StartAsync(spares: 2);
        using var client = new ActorClusterClient(cluster.Calls());
        await client.Spaces.CreateAsync("a");
        foreach (var node in cluster.Spares)
        {
            await client.Members.AddAsync(node.Name, new(node.Remoting, node.Client, node.Http), staysLearner: true);
            node.Start(join: cluster.Nodes[0].Client);
        }

        await cluster.WhenServingAsync(cluster.Spares);
        await Eventually.HoldsAsync("the learners are heard", async () =>
            (await cluster.Client(cluster.Nodes[0].Client).CallAsync(HttpMethod.Get, "/v1/spaces", null, default)).GetProperty("nodes")
                .EnumerateArray().Count(node => node.GetProperty("isUp").GetBoolean()) == 5);
        var other = await client.Spaces.CreateAsync("b");
        await client.InSpace("b").Keys.PutAsync("k", "before");

        await Task.WhenAll(cluster.Nodes.Where(node => !other.Nodes.Contains(node.Name)).Select(node => node.KillAsync()));

        await Eventually.HoldsAsync("the first space is shown as unavailable", async () =>
            (await client.Spaces.ListAsync())[0].State == SpaceState.Unavailable);
        Assert.True((await client.InSpace("b").Keys.PutIfVersionAsync("k", "after", 1)).IsDone);
        Assert.Contains("Space b: Recovered", cluster.Log);
    }

    /// <summary>Kills one node and cuts another one off, in turn. All spaces must go on meanwhile.</summary>
    private static async Task DisturbAsync(FaultCluster cluster, NamespaceNetwork network, Workload[] loads, Random random)
    {
        await cluster.WhenServingAsync();
        var victim = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        await victim.KillAsync();
        await Task.WhenAll(loads.Select(load => load.WhenWritingAsync(20)));
        victim.Start();
        await cluster.WhenServingAsync();
        network.Isolate(cluster.Nodes[random.Next(cluster.Nodes.Count)].Number);
        await Task.WhenAll(loads.Select(load => load.WhenAskedAsync(60)));
        network.HealAll();
        await cluster.WhenServingAsync();
    }

    private static async Task<int> PublishAsync(IActorCluster space, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var count = 0;
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            await space.Topics.PublishAsync("source", NewEvent.Of("type", $"{++count}", count) with { MessageId = $"{count}" }, default);
        }

        return count;
    }
}
