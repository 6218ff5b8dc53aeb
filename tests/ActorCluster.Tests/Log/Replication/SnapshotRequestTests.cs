using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class SnapshotRequestTests
{
    [Fact]
    public async Task A_plain_snapshot_does_not_cancel_a_request_to_drop_the_tail()
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        var node = cluster.Nodes[0];
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => node.Keys.PutAsync($"k{i}", "v")));
        var maintenance = node.Replica.Maintenance;

        var written = await Task.WhenAll(
            [maintenance.SnapshotAsync(dropsTail: true), .. Enumerable.Range(0, 8).Select(_ => maintenance.SnapshotAsync())]);

        Assert.All(written, Assert.True);
        await Eventually.HoldsAsync("the log has a short tail", () => node.Replica.View.Member.Base.Value >= 200);
    }
}
