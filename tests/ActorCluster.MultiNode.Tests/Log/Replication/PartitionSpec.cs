using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Replication;

/// <summary>
/// Cuts in a real network, one namespace for each node, under load: the clients reach every node all the time. Takes root;
/// <see cref="Specs.CutSpec"/> shows the same everywhere, with remoting's own cuts.
/// </summary>
[Long]
public sealed class PartitionSpec
{
    [FactNeeding("ip")]
    public async Task ALeaderThatIsCutOffIsReplacedAndNobodyIsToldAnythingStale()
    {
        var network = new NamespaceNetwork(3);
        await using var cluster = await FaultCluster.StartAsync(network);
        var load = Workload.Start(cluster);

        await CutAsync(cluster, network, load, isReplaced: true, (leader, _, _) => network.Isolate(leader));
        await CutAsync(cluster, network, load, isReplaced: true, (leader, one, other) => Cut((leader, one), (leader, other)));
        await CutAsync(cluster, network, load, isReplaced: true, (leader, one, other) => Cut((one, leader), (other, leader)));
        await CutAsync(cluster, network, load, isReplaced: false, (leader, one, _) => Cut((leader, one), (one, leader)));
        await CutAsync(cluster, network, load, isReplaced: false, (leader, one, _) => Cut((leader, one)));
        await CutAsync(cluster, network, load, isReplaced: false, (_, one, other) => Cut((one, other), (other, one)));

        var broken = await load.StopAndJudgeAsync();
        Assert.True(broken is null, $"{broken}\n\n{cluster.Log}");

        void Cut(params IEnumerable<(int From, int To)> links)
        {
            foreach (var (from, to) in links) network.Cut(from, to);
        }
    }

    /// <summary>
    /// It goes on when others have written, and while nobody can tell it that it leads no more: what it answers then rests on its own clock and on what it can confirm alone. A lease
    /// that never ends fails this, and so does a read index that is not confirmed; without the cut the others' messages are there before any client's.
    /// </summary>
    [FactNeeding("ip")]
    public async Task ALeaderThatStoodStillAndGoesOnCutOffAnswersNothingStale()
    {
        var network = new NamespaceNetwork(3);
        await using var cluster = await FaultCluster.StartAsync(network);
        var load = Workload.Start(cluster);
        for (var round = 0; round < 2; round++)
        {
            await load.WhenWritingAsync();
            var leader = await cluster.LeaderAsync();
            leader.Pause();
            network.Isolate(leader.Number);
            await cluster.LeaderAmongAsync([.. cluster.Nodes.Where(node => node != leader)]);
            await load.WhenWritingAsync(100);

            // The cut lasts until the others have written. If that outlasts a read's timeout, a refusal is the right response.
            var asked = load.ReadAllAsync(leader, countsRefusals: true);
            await load.WhenWritingAsync();
            leader.Resume();
            await load.WhenWritingAsync(100);
            network.HealAll();
            Assert.True(await asked > 0, "it answered none of those who asked while it stood still");
            await cluster.WhenServingAsync();
            Assert.True(await load.ReadAllAsync(leader) > 0, "it answers no read although the cut has healed");
        }

        var broken = await load.StopAndJudgeAsync();
        Assert.True(broken is null, $"{broken}\n\n{cluster.Log}");
    }

    /// <param name="cut">Takes the numbers of the leader and of the two others.</param>
    private static async Task CutAsync(FaultCluster cluster, NamespaceNetwork network, Workload load, bool isReplaced, Action<int, int, int> cut)
    {
        // A busy machine can cause an election too, but not three times in a row.
        for (var attempt = 1; ; attempt++)
        {
            await load.WhenWritingAsync();
            var leader = await cluster.LeaderAsync();
            var number = leader.Number;
            cut(number, (number + 1) % 3, (number + 2) % 3);
            var expected = isReplaced ? await cluster.LeaderAmongAsync([.. cluster.Nodes.Where(node => node != leader)]) : leader;
            await load.WhenWritingAsync(100);
            var found = await cluster.LeaderAsync();
            network.HealAll();
            await cluster.WhenServingAsync();
            if (found == expected)
            {
                return;
            }

            Assert.True(attempt < 3, $"{found.Name} leads instead of {expected.Name}");
        }
    }
}
