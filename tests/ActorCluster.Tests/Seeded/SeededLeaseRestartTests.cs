using ActorCluster.Keys;
using Xunit;

namespace ActorCluster.Tests.Seeded;

public sealed class SeededLeaseRestartTests
{
    [Fact, Long]
    public void A_lease_keeps_its_remaining_time_when_all_nodes_restart() => SeededThread.Run(1, random =>
    {
        var cluster = new SeededCluster(SeededProfile.Draw(SeededScenario.LeaderCrash, random), random, new SeededTrace(null));
        AwaitLeader();
        cluster.Loop.Begin(() => cluster.Leader!.Running!.Replica.Leases.GrantAsync(7, 60, default));
        cluster.Loop.Run(() => false, TimeSpan.FromSeconds(22));

        foreach (var node in cluster.Nodes.Where(node => node.IsUp).ToList())
        {
            node.Crash();
            node.Start();
        }

        AwaitLeader();
        Assert.InRange(cluster.Leader!.Running!.Replica.Leases.Remaining(7).TotalSeconds, 35, 43);

        void AwaitLeader() =>
            Assert.True(cluster.Loop.Run(() => cluster.Leader?.Running?.WhenServing.IsCompleted == true, TimeSpan.FromSeconds(30)));
    });
}
