using ActorCluster.Client;
using ActorCluster.Core.Formats;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

/// <summary>Nodes whose keys are in tables and whose events are in files, with none of either left in the log.</summary>
internal sealed class FilledCluster(ServedNode[] nodes) : IAsyncDisposable
{
    private const int Rounds = 3;
    private const int ValuesInRound = 6;

    public ServedNode[] Nodes => nodes;

    public static async Task<FilledCluster> StartAsync(int count, string settings = "")
    {
        var names = Enumerable.Range(1, count).Select(number => $"n{number}").ToList();
        var members = string.Concat(names.Select(ServedNode.Member));
        var cluster = new FilledCluster([.. names.Select(name => new ServedNode(name, members + settings))]);
        await cluster.StartAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        var log = cluster.Nodes[0].Node.Replica.Log;
        await Eventually.HoldsAsync(
            "the format is agreed", () => log.Admission.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        foreach (var round in Enumerable.Range(0, Rounds * ValuesInRound).Chunk(ValuesInRound))
        {
            foreach (var number in round)
            {
                await client.Keys.PutAsync($"k{number}", Value(number));
                await client.Topics.PublishAsync("t", new NewEvent("e", "", Value(number)));
            }

            var snapshots = cluster.Nodes.Select(node => node.Node.Replica.Maintenance.SnapshotAsync(dropsTail: true));
            Assert.All(await Task.WhenAll(snapshots), Assert.True);
        }

        return cluster;
    }

    public static string Value(int seed)
    {
        var bytes = new byte[150_000];
        new Random(seed).NextBytes(bytes);
        return $"\"{Convert.ToBase64String(bytes)}\"";
    }

    public static string[] Files(ServedNode node, string suffix) =>
    [
        .. new DirectoryInfo(node.Node.Replica.Log.Snapshots.Path).GetFiles($"*.{suffix}")
            .OrderByDescending(file => file.Length >> 19).ThenBy(file => file.LastWriteTimeUtc).Select(file => file.FullName),
    ];

    public Task StartAsync() => Task.WhenAll(nodes.Select(node => node.StartAsync()));

    public Task StopAsync() => Task.WhenAll(nodes.Select(node => node.StopAsync()));

    /// <summary>Waits until every node's files are intact, and then reads all data at each node.</summary>
    public async Task AssertHealsAsync()
    {
        foreach (var served in nodes)
        {
            var node = served.Node;
            var scrub = new ActorCluster.Upkeep.Scrub(node.Replica.Log.Snapshots, _ => Task.CompletedTask);
            await node.WhenServing.WaitAsync(ServedNode.Patience);
            await Eventually.HoldsAsync(
                $"{node.Name} is repaired", async () => node.Replica.View.Damage.Problem is null && await scrub.RunAsync(new(1)) is []);
            await using var client = new ActorClusterClient(served.Client);
            await client.Keys.PutAsync("later", "1");
            var events = await client.Topics.ReadAsync("t").ToListAsync();
            for (var number = 0; number < Rounds * ValuesInRound; number++)
            {
                Assert.Equal(Value(number), events[number].Data.ToString());
                Assert.Equal(Value(number), (await client.Keys.GetAsync($"k{number}"))?.Value.ToString());
            }
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
}
