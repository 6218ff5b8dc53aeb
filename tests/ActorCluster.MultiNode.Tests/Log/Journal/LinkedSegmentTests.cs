using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Journal;

/// <summary>A linked segment is one file, so its damage strikes the log and the state at once.</summary>
[Long]
public sealed class LinkedSegmentTests
{
    [Theory]
    [InlineData(3, false)]
    [InlineData(2, true)]
    public async Task Members_repair_a_file_that_is_both_a_segment_and_an_event_file(int damaged, bool isTruncated)
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        string[] values = [.. Enumerable.Range(100, 10).Select(FilledCluster.Value)];
        foreach (var value in values)
        {
            await client.Topics.PublishAsync("bulk", new NewEvent("", "", value));
        }

        foreach (var node in cluster.Nodes)
        {
            await node.Node.Replica.CatchUpAsync(default(CancellationToken));
            Assert.True(await node.Node.Replica.Maintenance.SnapshotAsync(dropsTail: false));
        }

        var folders = Array.ConvertAll(cluster.Nodes, node => node.Node.Settings.DataDirectory);
        await cluster.StopAsync();
        Action<string, string> damage = isTruncated ? DamagedSegment.Truncate : DamagedSegment.FlipABit;
        foreach (var (folder, value) in folders.Zip(values[^damaged..]))
        {
            damage(Path.Combine(folder, "journal"), value[1..60]);
            Assert.False(DamagedSegment.Has(Path.Combine(folder, "snapshots"), value[1..60]));
        }

        await cluster.StartAsync();

        await cluster.AssertHealsAsync();
        foreach (var node in cluster.Nodes)
        {
            await using var reader = new ActorClusterClient(node.Client);
            Assert.Equal(values, (await reader.Topics.ReadAsync("bulk").ToListAsync()).Select(each => $"{each.Data}"));
        }
    }
}
