using System.Diagnostics;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// ActorCluster's own actors on one thread under seeds: one time, one order, one network for each. A seed that fails prints how to replay it.
/// </summary>
public sealed class SeededSpecs(ITestOutputHelper output)
{
    private static readonly int Seeds = Tier.Pick(1, 50);

    /// <summary>Everything mixes the faults of the scenarios that the default tier leaves out.</summary>
    public static TheoryData<SeededScenario> Scenarios => Tier.Pick<TheoryData<SeededScenario>>(
        [SeededScenario.Everything, SeededScenario.Membership, SeededScenario.Damage],
        [.. Enum.GetValues<SeededScenario>().Where(scenario => scenario != SeededScenario.Orders)]);

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Every_promise_is_kept_under_every_seed(SeededScenario scenario)
    {
        var clock = Stopwatch.StartNew();
        var results = new List<SeededResult>();

        // A crashed leader is seldom away for long enough to need a snapshot. The large events of CatchUp take longer.
        var seeds = scenario switch
        {
            SeededScenario.LeaderCrash => Seeds * 3 / 2,
            SeededScenario.CatchUp => Seeds / 2,
            _ => Seeds,
        };
        foreach (var seed in Tier.Seeds(1, seeds))
        {
            var result = SeededRun.Run(scenario, seed);
            Assert.True(result.Failure is null, $"seed {seed}: {result.Failure}");
            results.Add(result);
        }

        output.WriteLine($"{seeds / clock.Elapsed.TotalSeconds:F1} seeds a second; {SeededSummary.Of(results)}");
        if (!Tier.Current.IsLong)
        {
            return; // A few seeds do not meet the rarer situations.
        }

        Assert.True(results.Sum(result => result.Elections) > Seeds, "the runs must meet elections");
        Assert.True(results.Sum(result => result.Faults) > Seeds, "the runs must meet faults");
        Assert.True(results.Sum(result => result.Written) > Seeds, "the runs must meet writes");
        Assert.True(results.Sum(result => result.Read) > Seeds, "the runs must meet reads");
        Assert.True(results.Sum(result => result.Snapshots) > Seeds, "the runs must meet snapshots");
        Assert.True(scenario != SeededScenario.JournalFaults || results.Sum(result => result.ReadAgain) > Seeds / 2, "the runs must meet journals that are read again");
        Assert.True(scenario != SeededScenario.Elections || results.Sum(result => result.HalfFounded) > Seeds / 10, "the runs must meet crashes in the middle of a founding");
        if (scenario == SeededScenario.LeaderCrash)
        {
            Assert.True(results.Sum(result => result.ProposedAgain) > Seeds / 5, "the runs must meet commands that a leader did not commit");
            Assert.True(results.Sum(result => result.InDoubt) < results.Sum(result => result.Written) / 50, "what became of a command must be known where a leader is lost");
        }

        Assert.True(scenario != SeededScenario.Membership || results.Sum(result => result.Changes) > Seeds, "the runs must meet changes of the members");
        var pages = results.Sum(result => result.Pages);
        Assert.True(scenario != SeededScenario.CatchUp || pages > seeds, $"the runs must meet held entries, but read only {pages} pages");
        if (scenario == SeededScenario.Damage)
        {
            Assert.True(results.Sum(result => result.Repaired) > Seeds / 5, "the runs must meet repairs");
            Assert.True(results.Sum(result => result.Rejoined) > Seeds / 10, "the runs must meet journals without promises");
            Assert.True(results.Sum(result => result.MajoritiesStruck) > Seeds / 5, "the runs must meet a majority of damaged journals");
            Assert.True(results.Sum(result => result.EventFilesStruck) > Seeds / 5, "the runs must meet damaged event files");
        }

        if (scenario != SeededScenario.Elections)
        {
            // The hold of CatchUp exists to make them rare.
            var tooFew = scenario == SeededScenario.CatchUp ? 0 : Seeds / 5;
            Assert.True(results.Sum(result => result.Installed) > tooFew, "the runs must meet snapshots that are sent");
        }
    }

    [Theory, Long]
    [InlineData(SeededScenario.Everything)]
    [InlineData(SeededScenario.LeaderCrash)]
    public void The_same_seed_gives_the_same_run_line_by_line(SeededScenario scenario)
    {
        var (first, second) = (new StringWriter(), new StringWriter());
        Assert.Equal(SeededRun.Run(scenario, 7, first), SeededRun.Run(scenario, 7, second));
        Assert.Equal(first.ToString(), second.ToString());
    }

    [Fact, Long]
    public void Another_seed_gives_another_run() =>
        Assert.NotEqual(SeededRun.Run(SeededScenario.Replication, 1).Hash, SeededRun.Run(SeededScenario.Replication, 2).Hash);

    [Fact]
    public void A_missing_flush_in_the_journal_is_found()
    {
        var failures = Enumerable.Range(1, 5).Select(seed => SeededRun.Run(seed, Draw, transcript: null).Failure);

        Assert.Contains("but had confirmed", failures.First(failure => failure is not null));

        static SeededProfile Draw(Random random) =>
            SeededProfile.Draw(SeededScenario.LeaderCrash, random) with { Disk = DiskProfile.Good with { SkipsFlushes = true } };
    }

    /// <summary>The checks have teeth: where disks lie, what is acknowledged is not there, and that is seen.</summary>
    [Fact]
    public void A_disk_that_lies_is_found_out()
    {
        for (var seed = 1; seed <= Tier.Pick(1, 5); seed++)
        {
            var result = SeededRun.Run(
                seed,
                random =>
                {
                    var profile = SeededProfile.Draw(SeededScenario.LeaderCrash, random);
                    return profile with { Disk = profile.Disk with { Lies = true } };
                },
                transcript: null);
            Assert.NotNull(result.Failure);
            Assert.Contains($"--seed {seed}", result.Failure);
        }
    }
}
