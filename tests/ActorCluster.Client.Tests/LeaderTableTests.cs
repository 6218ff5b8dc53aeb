using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Routing;
using Xunit;

namespace ActorCluster.Tests.Client;

/// <summary>Each test begins after a first call: n1 is at endpoint 0, and has said that n3 leads the space "a".</summary>
public sealed class LeaderTableTests
{
    private readonly LeaderTable _table = new(endpointCount: 3);

    public LeaderTableTests()
    {
        _table.LearnNode(0, "n1", At(0));
        _table.LearnLeader("a", "n3", At(0), At(0));
    }

    [Fact]
    public void A_leader_is_chosen_only_after_its_endpoint_has_responded()
    {
        Assert.Equal([1, 2], _table.TakeProbes("a", At(0)));
        Assert.Null(_table.EndpointOf("a"));

        _table.LearnNode(2, "n3", At(0));

        Assert.Equal(2, _table.EndpointOf("a"));
        Assert.Null(_table.EndpointOf("b"));
        Assert.Empty(_table.TakeProbes("a", At(3600)));
    }

    [Fact]
    public void Probes_for_an_unreachable_leader_back_off()
    {
        var probedAt = Enumerable.Range(0, 40).Where(second => _table.TakeProbes("a", At(second)).Contains(2)).ToList();

        Assert.Equal([0, 1, 3, 7, 15, 25, 35], probedAt);
    }

    [Fact]
    public void A_node_that_takes_over_an_address_is_found()
    {
        _table.LearnNode(2, "replaced", At(0));
        Assert.Contains(2, _table.TakeProbes("a", At(10)));

        _table.LearnNode(2, "n3", At(10));

        Assert.Equal(2, _table.EndpointOf("a"));
    }

    [Fact]
    public void A_late_response_does_not_bring_back_the_earlier_leader()
    {
        _table.LearnLeader("a", "n1", sentAt: At(5), now: At(6));
        _table.LearnLeader("a", "n3", sentAt: At(1), now: At(20));

        Assert.Equal(0, _table.EndpointOf("a"));
    }

    [Fact]
    public void An_endpoint_that_answers_probes_and_fails_calls_is_chosen_ever_more_rarely_until_it_recovers()
    {
        Assert.Equal([0, 1, 3, 7, 15, 31, 63, 123, 183], Enumerable.Range(0, 200).Where(IsChosenAndFails).ToList());
        Assert.Equal([1000, 1001, 1003], Enumerable.Range(1000, 5).Where(IsChosenAndFails).ToList());

        bool IsChosenAndFails(int second)
        {
            _table.LearnNode(2, "n3", At(second));
            var isChosen = _table.EndpointOf("a") == 2;
            _table.Avoid(2, At(second));
            _table.Avoid(2, At(second));
            return isChosen;
        }
    }

    [Fact]
    public void A_failure_spares_the_other_spaces_which_return_as_soon_as_the_endpoint_does()
    {
        _table.LearnNode(2, "n3", At(0));
        _table.LearnLeader("b", "n3", At(0), At(0));

        _table.Leave("a", At(5));
        Assert.Null(_table.EndpointOf("b"));

        _table.LearnNode(2, "n3", At(6));
        Assert.Equal(2, _table.EndpointOf("b"));
        Assert.Null(_table.EndpointOf("a"));
    }

    [Fact]
    public void The_number_of_spaces_is_bounded()
    {
        var spaces = Enumerable.Range(0, 3 * LeaderTable.MaxSpaces).Select(number => $"s{number}").ToList();

        spaces.ForEach(space => _table.LearnLeader(space, "n1", At(1), At(1)));

        Assert.InRange(spaces.Count(space => _table.EndpointOf(space) is not null), 1, LeaderTable.MaxSpaces);
        Assert.Equal(0, _table.EndpointOf(spaces[^1]));
    }

    private static TimeSpan At(int second) => TimeSpan.FromSeconds(second);
}
