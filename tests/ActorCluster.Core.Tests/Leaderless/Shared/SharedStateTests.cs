using ActorCluster.Core.Shared;
using Xunit;

namespace ActorCluster.Core.Tests.Shared;

public sealed class SharedStateTests
{
    private static readonly Writer A = new(new ReplicaId(1), 1);
    private static readonly Writer B = new(new ReplicaId(ulong.MaxValue), 7);

    [Fact]
    public void States_are_read_as_they_were_written()
    {
        var entries = EntriesState.Empty.Set(A, "ключ", "значение", 5).Set(B, "", "", -1).Remove("nothing");
        var both = entries.Merge(EntriesState.Empty.Set(B with { Start = 8 }, "ключ", "2", 5));
        Assert.All(
            new SharedState[] { CounterState.Zero, CounterState.Zero.Add(A, 3)!.Add(B, -5)!, FlagState.Enabled, EntriesState.Empty, entries, both },
            state => Assert.Equal(state, SharedState.Read(state.ToBytes())));
    }

    /// <summary>These bytes are on the disks of nodes.</summary>
    [Fact]
    public void States_of_earlier_releases_are_read()
    {
        Assert.Equal(3, ((CounterState)SharedState.Read(Convert.FromHexString("010101010203"))).Value);
        Assert.Same(FlagState.Enabled, SharedState.Read(Convert.FromHexString("02")));
        var entries = (EntriesState)SharedState.Read(Convert.FromHexString("0301010101" + "01016B01" + "0001010501" + "76"));
        Assert.Equal(KeyValuePair.Create("k", "v"), entries.Values.Single());
        Assert.Equal(EntriesState.Empty.Set(A, "k", "v", 5), entries);
    }

    [Theory]
    [InlineData("")]
    [InlineData("09")]
    [InlineData("0105")]
    [InlineData("0300010161010700000000")]
    public void What_is_no_state_is_refused(string bytes) => Assert.Throws<FormatException>(() => SharedState.Read(Convert.FromHexString(bytes)));

    [Fact]
    public void Of_two_values_the_later_wins_also_over_a_clock_that_is_ahead()
    {
        var ahead = EntriesState.Empty.Set(A, "k", "old", 1_000_000);
        Assert.Equal("new", ahead.Set(B, "k", "new", 5).Values.Single().Value);
        var atOnce = (EntriesState)EntriesState.Empty.Set(A, "k", "a", 1).Merge(EntriesState.Empty.Set(B, "k", "b", 2));
        Assert.Equal("b", atOnce.Values.Single().Value);
    }

    [Fact]
    public void What_one_node_removes_while_another_sets_it_stays()
    {
        var common = EntriesState.Empty.Set(A, "k", "1", 1);
        Assert.Equal("2", ((EntriesState)common.Remove("k").Merge(common.Set(B, "k", "2", 2))).Values.Single().Value);
        Assert.Empty(((EntriesState)common.Remove("k").Merge(common)).Values);
    }

    [Fact]
    public void Counters_stay_within_their_bounds()
    {
        var full = CounterState.Zero.Add(A, CounterState.MaxValue)!;
        Assert.Null(full.Add(B, 1));
        Assert.Equal(CounterState.MaxValue - 1, full.Add(B, -1)!.Value);
        Assert.Equal(2 * CounterState.MaxValue, ((CounterState)full.Merge(CounterState.Zero.Add(B, CounterState.MaxValue)!)).Value);
    }

    [Fact]
    public void A_counter_that_several_nodes_brought_beyond_its_bounds_can_be_brought_back()
    {
        var beyond = (CounterState)CounterState.Zero.Add(A, CounterState.MaxValue)!.Merge(CounterState.Zero.Add(B, CounterState.MaxValue)!);
        Assert.Null(beyond.Add(A, 1));
        Assert.Equal((2 * CounterState.MaxValue) - 5, beyond.Add(A, -5)!.Value);
        Assert.Equal(0, beyond.Add(A, -CounterState.MaxValue)!.Add(A, -CounterState.MaxValue)!.Value);
    }
}
