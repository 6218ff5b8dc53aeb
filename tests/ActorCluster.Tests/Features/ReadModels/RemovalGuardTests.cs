using ActorCluster.Client;
using ActorCluster.ReadModels.Controls;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

public sealed class RemovalGuardTests
{
    /// <summary>The leaving member stands at 100, and has skipped two events.</summary>
    [Theory]
    [InlineData(0, 0, 0, false)] // The source is whole.
    [InlineData(90, 0, 0, true)] // The copy is under way.
    [InlineData(90, 100, 90, true)] // The other tables were built from what was left.
    [InlineData(90, 89, 2, true)]
    [InlineData(90, 90, 2, false)]
    [InlineData(90, 105, 2, false)]
    [InlineData(90, 105, 3, true)] // A whole compaction counts as one skipped change.
    [InlineData(200, 100, 2, false)]
    public void A_member_stays_while_only_it_has_rows_that_cannot_be_built(long lost, long position, long skipped, bool stays)
    {
        var own = new ModelAnswer([Report(100, 2)]) { LostThrough = { ["m"] = lost } };
        var objection = RemovalGuard.Objection(new("a"), [(new("a"), own), (new("b"), new([Report(position, skipped)])), (new("c"), null)]);
        Assert.Equal(stays, objection is not null);
    }

    [Theory]
    [InlineData("t", 0, false)]
    [InlineData("t", 1, true)] // It may take the events that the leaving member skips, and lack a removed one.
    [InlineData("other", 0, true)]
    public void Tables_of_another_declaration_count_only_if_they_have_all_of_the_same_source(string topic, long skipped, bool stays)
    {
        var own = new ModelAnswer([Report(100, 2) with { From = "t" }]) { LostThrough = { ["m"] = 1 } };
        var other = new ModelAnswer([Report(100, skipped) with { From = topic, Declaration = "changed" }]);
        Assert.Equal(stays, RemovalGuard.Objection(new("a"), [(new("a"), own), (new("b"), other)]) is not null);
    }

    [Theory]
    [InlineData("starting", "other", true)]
    [InlineData("failed", "m", true)]
    [InlineData("failed", "other", false)] // Its class has never made tables.
    public void A_member_that_has_not_opened_its_tables_stays(string state, string unopened, bool stays)
    {
        var own = new ModelAnswer([Report(0, 0) with { State = state }]) { LostThrough = { ["m"] = 9 }, Unopened = [unopened] };
        Assert.Equal(stays, RemovalGuard.Objection(new("a"), [(new("a"), own), (new("b"), new([Report(10, 9)]))]) is not null);
    }

    [Fact]
    public void A_silent_member_may_go() =>
        Assert.Null(RemovalGuard.Objection(new("a"), [(new("a"), null), (new("b"), new([Report(0, 0)]))]));

    private static ReadModelReport Report(long position, long skipped) => new("m", "", "") { Position = position, Skipped = skipped };
}
