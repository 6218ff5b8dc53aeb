using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Journal;

public sealed class BulkOverTlsTests
{
    [Fact, Long]
    public async Task Large_batches_reach_each_member_by_the_log_by_a_snapshot_and_by_a_repair()
    {
        using var authority = new TestAuthority();
        Array.ForEach(["n1", "n2", "n3"], name => authority.Issue(name));
        await using var cluster = await FaultCluster.StartAsync(settings: $$"""
            actorcluster.tls.peers { {{authority.Hocon}} }
            actorcluster { snapshot.bytes = 8MiB, raft.compaction.tail-entries = 1, raft.hold.max-bytes = 0 }
            """);
        var bulk = new BulkLoad(cluster);
        await bulk.PublishAsync();
        await DamageFaults.DamageJournalAsync(cluster, cluster.Nodes[0], FileDamage.Missing);

        var leader = await cluster.LeaderAsync();
        await leader.KillAsync();
        while (bulk.Count < 2500)
        {
            await bulk.PublishAsync();
        }

        leader.Start();
        await cluster.WhenServingAsync();
        await bulk.PublishAsync();

        await bulk.AssertStoredAsync();
        Assert.Contains("The journal is repaired", cluster.Log);
        Assert.NotEqual(0, cluster.SnapshotsReceived);
    }
}
