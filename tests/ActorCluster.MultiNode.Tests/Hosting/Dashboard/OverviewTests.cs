using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Health;
using ActorCluster.Hosting.Dashboard;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>What the overview makes of the members' reports.</summary>
public sealed class OverviewTests
{
    private static readonly MemberReport Leader = new("a", "leader", 2, 9000, 9000, 9000) { Recent = new(new double[12], 0, 5000) };

    [Fact]
    public void A_member_lags_only_if_it_lacks_what_was_committed_a_while_ago()
    {
        var overview = Of([Leader, Follower("b", 5000), Follower("c", 4999)]);
        Assert.Equal([0, 4000, 4001], overview.Members.Select(member => member.Lag!.Value));
        Assert.Equal("c is 4,001 entries behind", Assert.Single(overview.Concerns).Text);
    }

    [Fact]
    public void A_leader_does_not_count_without_a_majority_or_after_its_term()
    {
        Assert.Equal("a", Of([Leader, Follower("b")]).Leader);
        Assert.StartsWith("No quorum", Of([Leader]).Concerns[0].Text);
        Assert.StartsWith("No leader", Of([Leader, Follower("b") with { Term = 3 }]).Concerns[0].Text);
    }

    [Fact]
    public void Many_groups_with_dead_letters_take_few_lines_and_the_worst_comes_first()
    {
        var groups = Enumerable.Range(0, 101).Select(i => new GroupPosition("t", $"g{i}", default) { DeadLetters = i });
        var concerns = Of([Leader, Follower("b"), Follower("c")], groups).Concerns;
        Assert.StartsWith("Group g100 of t has 100 dead letters", concerns[0].Text);
        Assert.Equal("95 more groups have dead letters", Assert.Single(concerns.Skip(5)).Text);
    }

    [Fact]
    public void Members_of_different_releases_are_named()
    {
        var upgraded = JsonSerializer.Deserialize<MemberReport>("""{"Name": "c", "Applied": 9000, "Release": "0.2.0"}""")!;
        Assert.Equal(
            "The members run different releases: 0.1.0 at a, b; 0.2.0 at c",
            Assert.Single(Of([Leader with { Release = "0.1.0" }, Follower("b") with { Release = "0.1.0" }, upgraded]).Concerns).Text);
    }

    [Fact]
    public void Latencies_are_those_of_all_members_together()
    {
        var fast = Leader with { Recent = new([0, 0, 80, .. new double[9]], 0, 0) };
        var slow = Leader with { Recent = new([.. new double[11], 20], 3, 0) };
        Assert.Equal(new Traffic(100, 3, 0.81, 10_000), Traffic.Of([fast.Recent, slow.Recent, null]));
        Assert.Equal(new Traffic(0, 0, null, null), Traffic.Of([Leader.Recent]));
    }

    [Fact]
    public void The_newest_backup_and_the_largest_lag_of_the_archive_are_shown()
    {
        var overview = Of([Leader with { Backups = new(900, null, 1) }, Follower("b") with { Backups = new(20, null, 7) }, Follower("c")]);
        Assert.Equal(new(20, null, 7), overview.Backups);
    }

    [Fact]
    public void Rates_cover_the_last_two_seconds_and_begin_anew_after_a_long_pause()
    {
        var window = new ActivityWindow();
        Assert.Null(At(0, 1000));
        Assert.Equal((10, 0), At(1, 1010));
        Assert.Equal((20, 1000), At(2, 1040));
        Assert.Equal((15, 1010), At(3, 1040));
        Assert.Null(At(600, 9999));

        (double, long)? At(int second, long count) =>
            window.Add(TimeSpan.FromSeconds(second), [count], 0, count) is { } recent ? (recent.PerSecond[0], recent.EarlierCommit) : null;
    }

    private static MemberReport Follower(string name, long applied = 9000) => new(name, "follower", 2, applied, applied, applied);

    private static Overview Of(MemberReport[] reports, params IEnumerable<GroupPosition> groups) => Overview.Of(
        new("a"),
        new Configuration("abc".Select(name => new NodeId($"{name}"))),
        reports,
        new Dictionary<string, int>(),
        ActorCluster.Events.EventMonitoring.DeadLetterConcerns(groups));
}
