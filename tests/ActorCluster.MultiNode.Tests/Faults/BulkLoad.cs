using ActorCluster.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>Publishes batches of 100 events of 10 KB, and checks each node's copy of them.</summary>
internal sealed class BulkLoad(FaultCluster cluster)
{
    private const string Topic = "bulk";
    private const int BatchSize = 100;

    /// <summary>The number of each batch, by its offset.</summary>
    private readonly SortedList<long, int> _published = [];

    public int Count => _published.Count * BatchSize;

    /// <summary>Sends one batch through each running node at once.</summary>
    public async Task PublishAsync()
    {
        var first = _published.Count;
        var offsets = await Task.WhenAll(cluster.Nodes.Where(node => node.IsRunning).Select(async (node, i) =>
        {
            using var calls = cluster.Calls(node);
            return await new TopicsClient(calls).PublishAsync(Topic, [.. ValuesOf(first + i).Select(value => new NewEvent("", "", value))]);
        }));
        foreach (var (i, offset) in offsets.Index())
        {
            _published.Add(offset, first + i);
        }
    }

    public async Task AssertStoredAsync()
    {
        foreach (var node in cluster.Nodes)
        {
            using var calls = cluster.Calls(node);
            var stored = await new TopicsClient(calls).ReadAsync(Topic).Select(each => $"{each.Data}").ToListAsync();
            Assert.True(stored.SequenceEqual(_published.Values.SelectMany(ValuesOf)), $"the {stored.Count} events of {node.Name} differ");
        }
    }

    private static IEnumerable<string> ValuesOf(int batch)
    {
        var bytes = new byte[7500 * BatchSize];
        new Random(batch).NextBytes(bytes);
        return bytes.Chunk(bytes.Length / BatchSize).Select(each => $"\"{Convert.ToBase64String(each)}\"");
    }
}
