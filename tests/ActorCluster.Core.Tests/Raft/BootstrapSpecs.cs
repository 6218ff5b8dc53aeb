using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Raft;

/// <summary>How a cluster is founded: one fact for each rule, and many foundings under faults.</summary>
public sealed class BootstrapSpecs
{
    [Fact]
    public void A_single_founder_founds_at_once()
    {
        var begun = Assert.IsType<BootstrapOutcome.Begun>(Founder("n1", 1, "n1").Begin());
        Assert.Equal([new NodeId("n1")], PersistedState.Of(begun.Events).Log.Configuration.Voters);
        Assert.NotEqual(0UL, PersistedState.Of(begun.Events).KnownPeers.ClusterId);
    }

    [Fact]
    public void Nobody_founds_before_having_met_all_and_then_all_write_the_same()
    {
        ClusterBootstrap first = Founder("n1", 1, "n1", "n2", "n3"), second = Founder("n2", 2, "n3", "n2", "n1"), third = Founder("n3", 3, "n1", "n2", "n3");
        Assert.IsType<BootstrapOutcome.Waiting>(first.Begin());
        Assert.IsType<BootstrapOutcome.Waiting>(first.Hear(third.Greeting));
        Assert.Equal([new NodeId("n2")], first.Missing);
        var begun = Assert.IsType<BootstrapOutcome.Begun>(first.Hear(second.Greeting));
        second.Hear(third.Greeting);
        var other = Assert.IsType<BootstrapOutcome.Begun>(second.Hear(first.Greeting));
        var (one, another) = (PersistedState.Of(begun.Events), PersistedState.Of(other.Events));
        Assert.Equal(one.Log.Configuration.Encode().ToArray(), another.Log.Configuration.Encode().ToArray());
        Assert.Equal(one.KnownPeers.ClusterId, another.KnownPeers.ClusterId);
        Assert.Equal("n2:1", one.Log.Configuration.Find(new NodeId("n2"))!.Remoting);
    }

    [Fact]
    public void Who_was_late_takes_over_what_was_founded_with_its_data()
    {
        var (late, answer) = Founded(Founder("n1", 1, "n1", "n2"), Founder("n2", 2, "n1", "n2"));
        var begun = Assert.IsType<BootstrapOutcome.Begun>(late.Hear(answer));
        Assert.Equal(answer.ClusterId, PersistedState.Of(begun.Events).KnownPeers.ClusterId);
        Assert.Equal(new LogIndex(1), PersistedState.Of(begun.Events).Log.Last.Index);

        // The founding configuration is compacted away: then it begins with an empty log.
        begun = Assert.IsType<BootstrapOutcome.Begun>(late.Hear(answer with { IsFirst = false }));
        Assert.Equal([new JournalEvent.BelongsTo(answer.ClusterId)], begun.Events);
    }

    [Fact]
    public void Whose_data_are_not_in_a_cluster_that_is_there_learns_whom_to_ask()
    {
        var (first, late) = (Founder("n1", 1, "n1", "n2"), Founder("n2", 2, "n1", "n2"));
        var state = PersistedState.Of(Assert.IsType<BootstrapOutcome.Begun>(first.Hear(late.Greeting)).Events);

        // Its data are lost; it is no member; it was removed and added again as a learner.
        Assert.Equal(["n1", "n2"], Asked(Founder("n2", 7, "n1", "n2"), state.Log.Configuration));
        Assert.Equal(["n1", "n2"], Asked(Founder("n9", 9, "n1", "n2", "n9"), state.Log.Configuration));
        var again = new Configuration([state.Log.Configuration.Find(new NodeId("n1"))!], null, [new MemberInfo(new NodeId("n2"), 77)]);
        Assert.Equal(["n1", "n2"], Asked(Founder("n2", 8, "n1", "n2"), again));
        Assert.Equal(["n1", "n2"], Asked(late, again));

        IEnumerable<string> Asked(ClusterBootstrap founder, Configuration last)
        {
            var answer = ClusterBootstrap.AnswerTo(founder.Greeting, new NodeId("n1"), 5, ClusterBootstrap.FirstOf(state.Log), last)!;
            var exists = Assert.IsType<BootstrapOutcome.Exists>(founder.Hear(answer));
            Assert.Equal(new NodeId("n1"), exists.By);
            return exists.Members.Members.Select(member => member.Name.Name);
        }
    }

    [Fact]
    public void Who_knows_no_members_yet_says_nothing() =>
        Assert.Null(ClusterBootstrap.AnswerTo(Founder("n1", 1, "n1").Greeting, new NodeId("n2"), 5, Configuration.None, Configuration.None));

    [Fact]
    public void Settings_that_name_other_members_are_told_apart()
    {
        var refused = Assert.IsType<BootstrapOutcome.Refused>(Founder("n1", 1, "n1", "n2").Hear(Founder("n2", 2, "n1", "n2", "n3").Greeting));
        Assert.Contains("n1, n2, but n2 one of n1, n2, n3", refused.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Under_faults_all_found_the_same_cluster_unless_data_are_lost_and_then_at_most_one_has_a_majority()
    {
        var (alike, apart) = (0, 0);
        foreach (ulong seed in Tier.Seeds(1, 2000))
        {
            var run = new BootstrapRun(seed);
            run.Run();
            if (run.Clusters.Distinct().Count() == 1) alike++;
            else apart++;
        }

        // Data that are lost just then part them now and then; without that never.
        Assert.True(alike > 1000 && apart > 3, $"{alike} alike, {apart} apart");
    }

    [Fact]
    public void Under_faults_no_cluster_is_founded_until_all_have_the_backup() =>
        Assert.All(Tier.Seeds(1, Tier.Pick(30, 100)), seed => new BootstrapRun((ulong)seed).RunPartlyRestored());

    [Fact]
    public void A_founder_that_comes_back_with_a_backup_is_missing_again()
    {
        var (first, second) = (Founder("n1", 1, "n1", "n2", "n3"), Founder("n2", 2, "n1", "n2", "n3"));
        first.Hear(second.Greeting);
        first.Hear(second.Greeting with { Backup = "monday" });
        Assert.IsType<BootstrapOutcome.Waiting>(first.Hear(Founder("n3", 3, "n1", "n2", "n3").Greeting));
    }

    [Fact]
    public void A_forgotten_backup_does_not_keep_a_repaired_member_from_its_cluster()
    {
        var repaired = Founder("n1", 1, "n1", "n2", "n3");
        Assert.IsType<BootstrapOutcome.Waiting>(repaired.Hear(Founder("n2", 2, "n1", "n2", "n3").Greeting with { Backup = "monday" }));
        var running = new BootstrapMessage.Founded(new NodeId("n3"), 5, new Configuration([new NodeId("n3")]), IsFirst: false);
        Assert.IsType<BootstrapOutcome.Exists>(repaired.Hear(running));
    }

    private static ClusterBootstrap Founder(string name, ulong data, params string[] founders) => new(
        "c", MemberInfo.Founder(new NodeId(name)) with { Remoting = $"{name}:1", DataId = new Guid((int)data, 0, 0, new byte[8]) }, [.. founders.Select(one => new NodeId(one))])
    {
        MayCreate = true,
    };

    /// <summary>The second has been met by the first, and has not heard of it.</summary>
    private static (ClusterBootstrap Late, BootstrapMessage.Founded Answer) Founded(ClusterBootstrap first, ClusterBootstrap late)
    {
        var state = PersistedState.Of(Assert.IsType<BootstrapOutcome.Begun>(first.Hear(late.Greeting)).Events);
        return (late, ClusterBootstrap.AnswerTo(late.Greeting, first.Greeting.Self.Name, state.KnownPeers.ClusterId, ClusterBootstrap.FirstOf(state.Log), state.Log.Configuration)!);
    }
}
