using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using Xunit;

namespace ActorCluster.Core.Tests.Spaces;

public sealed class ReplicaChangesTests
{
    [Theory]
    [InlineData("1,2,3", false)] // It was down during the move.
    [InlineData("1,2,3,4", true)]
    [InlineData("2,3,4", true)]
    public void A_replica_has_handed_over_only_if_its_log_shows_the_end_of_the_move(string voters, bool isReplaced)
    {
        var members = new Configuration(voters.Split(',').Select(id => new MemberInfo(new($"n{id}"), ulong.Parse(id))));
        var layout = Layout.None with { Replicas = [new(new("n2"), 2), new(new("n3"), 3), new(new("n4"), 4)] };

        Assert.Equal(isReplaced, ReplicaChanges.IsReplaced(members, 1, layout));
    }

    [Fact]
    public void Only_an_earlier_placement_of_the_same_space_is_a_founding_that_was_given_up()
    {
        PlacementNode[] nodes = [new(new("n1"), "", IsUp: true, IsDraining: false)];
        var first = Placement.Next([new(5, "a", 3, 0, Layout.None)], nodes, cluster: 7, maxMoves: 1).Single();
        var failed = first with { Layout = first.Layout.WithoutFailed(first.Layout.Replicas[0]) };
        var second = Placement.Next([failed], nodes, cluster: 7, maxMoves: 1).Single();

        Assert.True(second.HasGivenUpFounding(first.Layout.Group));
        Assert.False(second.HasGivenUpFounding(second.Layout.Group));
        Assert.False((second with { Id = 6 }).HasGivenUpFounding(first.Layout.Group));
    }
}
