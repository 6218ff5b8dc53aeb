using Xunit;

namespace ActorCluster.Tests.Seeded;

public sealed class SeededGroupsTests
{
    public static IEnumerable<object[]> Runs =>
        from scenario in Tier.Pick<SeededScenario[]>(
            [SeededScenario.Everything], [SeededScenario.LeaderCrash, SeededScenario.Partitions, SeededScenario.Everything])
        from seed in Tier.Seeds(1, int.Parse(Environment.GetEnvironmentVariable("ACTORCLUSTER_GROUP_SEEDS") ?? Tier.Pick("1", "2")))
        select new object[] { scenario, seed };

    [Theory]
    [MemberData(nameof(Runs))]
    public void Shared_groups_keep_their_invariants_under_faults(SeededScenario scenario, int seed) =>
        Run(scenario, seed, SeededGroupBug.None);

    [Theory, Long]
    [InlineData(SeededGroupBug.MemberSkipsTheWork, SeededGroupChecks.AtLeastOnce)]
    [InlineData(SeededGroupBug.MemberWorksBackwards, SeededGroupChecks.KeyOrder)]
    [InlineData(SeededGroupBug.OffsetsAreShifted, SeededGroupChecks.OffsetsStay)]
    [InlineData(SeededGroupBug.HolderIsDismissed, SeededGroupChecks.OneHolder)]
    [InlineData(SeededGroupBug.IdsAreForgotten, SeededGroupChecks.StoredOnce)]
    [InlineData(SeededGroupBug.GroupIsRewound, SeededGroupChecks.PositionsAdvance)]
    [InlineData(SeededGroupBug.NoMemberStandsIn, SeededGroupChecks.Progress)]
    public void A_planted_bug_breaks_its_invariant(SeededGroupBug bug, string invariant) =>
        Assert.Contains(invariant, Assert.Throws<SeededFailure>(() => Run(SeededScenario.Partitions, 1, bug)).Message);

    [Fact, Long]
    public void A_seed_replays_its_run() =>
        Assert.Equal(Run(SeededScenario.Everything, 1, SeededGroupBug.None), Run(SeededScenario.Everything, 1, SeededGroupBug.None));

    private static ulong Run(SeededScenario scenario, int seed, SeededGroupBug bug)
    {
        var trace = new SeededTrace(null);
        SeededThread.Run(seed, random =>
        {
            var profile = SeededProfile.Draw(scenario, random) with { SnapshotEvery = 40, ChunkBytes = 4096 };
            new SeededGroups(new SeededCluster(profile, random, trace), bug).Run();
        });
        return trace.Hash;
    }
}
