using ActorCluster.Journal.Segments;
using Xunit;

namespace ActorCluster.Tests.Seeded;

/// <summary><see cref="SeededSpecs"/> runs the scenario itself under many seeds.</summary>
public sealed class SeededCatchUpTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_rolling_restart_under_load_sends_no_snapshot() => SeededThread.Run(1, random =>
    {
        var cluster = Begin(random);
        foreach (var node in cluster.Nodes)
        {
            LeaveBehind(cluster, node);
            CatchUp(cluster, node);
        }

        Assert.Equal(0, cluster.Checks.Installed);
        Assert.InRange(cluster.Checks.Pages, 3, int.MaxValue);
    });

    [Theory, Long]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void The_hold_survives_restarts_and_its_loss_costs_a_snapshot(bool losesFiles, int snapshots) => SeededThread.Run(2, random =>
    {
        var cluster = Begin(random);
        var absent = cluster.Leader!;
        LeaveBehind(cluster, absent);
        foreach (var node in cluster.Nodes.Where(node => node != absent))
        {
            var folder = node.Disk.FolderOf(SegmentLogs.DefaultId);
            Assert.True(cluster.Loop.Run(() => folder.Names().Count(IsHeld) > 1, Timeout));
            node.Crash();
            folder.Names().Where(name => losesFiles && IsHeld(name)).ToList().ForEach(folder.Delete);
            node.Start();
        }

        CatchUp(cluster, absent);

        Assert.Equal(snapshots, cluster.Checks.Installed);

        static bool IsHeld(string name) => HeldSegment.Named(name) is not null;
    });

    [Theory, Long]
    [InlineData(SeededScenario.Everything)]
    [InlineData(SeededScenario.Membership)]
    [InlineData(SeededScenario.JournalFaults)]
    [InlineData(SeededScenario.Damage)]
    public void The_other_scenarios_keep_their_promises_with_a_hold(SeededScenario scenario)
    {
        var results = Runs(random => SeededProfile.Draw(scenario, random) with { HoldBytes = SeededCatchUp.AmpleBytes }).ToList();

        Assert.All(results, result => Assert.True(result.Failure is null, result.Failure));
        Assert.Contains(results, result => result.Pages > 0);
    }

    [Fact, Long]
    public void A_planted_loss_of_the_hold_is_found()
    {
        var results = CatchUpRuns(DiskProfile.Good with { DropsHold = true }, purges: false);

        Assert.Contains("held entries were missing", results.First(result => result.Failure is not null).Failure);
    }

    /// <summary>A small segment would be deleted whole, and need no rewrite.</summary>
    [Fact, Long]
    public void A_purge_leaves_no_trace_in_a_large_segment_unless_a_bug_is_planted()
    {
        var disk = DiskProfile.Good with { SegmentBytes = 16 << 20 };
        var found = CatchUpRuns(disk with { LeavesTraces = true }, purges: true).Index().First(run => run.Item.Failure is not null);

        Assert.Contains("has an erased event after its purge", found.Item.Failure);
        Assert.Null(CatchUpRuns(disk, purges: true).ElementAt(found.Index).Failure);
    }

    private static IEnumerable<SeededResult> CatchUpRuns(DiskProfile disk, bool purges) => Runs(random =>
        SeededProfile.Draw(SeededScenario.CatchUp, random) with { HoldBytes = SeededCatchUp.AmpleBytes, Purges = purges, Disk = disk });

    private static IEnumerable<SeededResult> Runs(Func<Random, SeededProfile> draw) =>
        Enumerable.Range(1, 10).Select(seed => SeededRun.Run(seed, draw, transcript: null));

    private static SeededCluster Begin(Random random)
    {
        var profile = SeededProfile.Draw(SeededScenario.LeaderCrash, random) with
        {
            Members = 3,
            Clients = 4,
            Network = NetworkProfile.Good,
            Disk = DiskProfile.Good,
            StartsWithin = TimeSpan.Zero,
            ChunkBytes = 1 << 20,
            HoldBytes = SeededCatchUp.AmpleBytes,
        };
        var cluster = new SeededCluster(profile, random, new SeededTrace(null));
        cluster.Clients.Begin();
        Assert.True(cluster.Loop.Run(() => cluster.Nodes.All(node => node.Status?.Applied.Value > 20), Timeout));
        return cluster;
    }

    /// <summary>Kills a node, and waits until no other one has its next entries in memory.</summary>
    private static void LeaveBehind(SeededCluster cluster, SeededNode node)
    {
        var last = node.Running!.Replica.View.Member.Last;
        node.Crash();
        var others = cluster.Nodes.Where(other => other != node);
        Assert.True(cluster.Loop.Run(() => others.All(other => other.Running!.Replica.View.Member.Base > last + 20), Timeout));
    }

    private static void CatchUp(SeededCluster cluster, SeededNode node)
    {
        var agreed = cluster.Checks.Agreed;
        node.Start();
        Assert.True(cluster.Loop.Run(() => node.Status!.Applied > agreed, Timeout));
    }
}
