using Xunit;

namespace ActorCluster.Tests.IO;

public sealed class ConnectionBudgetTests
{
    private readonly ConnectionBudget _budget;
    private readonly ConnectionBudget.Listener[] _listeners;
    private readonly SortedSet<int> _open = [];
    private int _arrivals;
    private int _shortages;
    private int _otherFiles = 100;

    public ConnectionBudgetTests()
    {
        _budget = new(maxConnections: 400, maxDescriptors: 1000, () => _otherFiles + _open.Count);
        _listeners = [.. Enumerable.Range(0, 3).Select(_ => new ConnectionBudget.Listener(() => _shortages++))];
    }

    [Fact]
    public void Listeners_share_one_limit_and_each_keeps_a_few_connections()
    {
        var admitted = _listeners.Select(listener => Connect(listener, 1000, speaks: true).Count).ToList();

        Assert.Equal([336, 32, 32], admitted);
        Assert.Equal(2600, _shortages);
    }

    [Fact]
    public void A_new_connection_replaces_the_oldest_silent_one_of_any_listener()
    {
        Connect(_listeners[0], 100, speaks: true);
        Connect(_listeners[1], 236, speaks: false);

        Assert.Single(Connect(_listeners[0], 1, speaks: true));

        Assert.Equal(Enumerable.Range(0, 337).Except([100]), _open);
    }

    [Fact]
    public void A_closed_connection_frees_its_slot_once()
    {
        var slot = Connect(_listeners[0], 1000, speaks: true)[0];

        slot.Dispose();
        slot.Dispose();
        slot.MarkActive();

        Assert.Single(Connect(_listeners[0], 2, speaks: true));
    }

    [Fact]
    public void Silent_and_then_the_newest_connections_give_way_to_files()
    {
        Connect(_listeners[0], 50, speaks: false);
        Connect(_listeners[1], 250, speaks: true);

        _otherFiles = 720;
        _budget.Review();
        Assert.Equal(Enumerable.Range(20, 280), _open);
        _budget.MakeRoom(80);

        Assert.Equal(Enumerable.Range(50, 200), _open);
    }

    [Fact]
    public void Files_that_were_announced_and_are_closed_again_cost_no_connection()
    {
        Connect(_listeners[0], 300, speaks: true);

        for (var stores = 0; stores < 100; stores++)
        {
            _budget.MakeRoom(80);
        }

        Assert.Equal(300, _open.Count);
    }

    private List<ConnectionBudget.Slot> Connect(ConnectionBudget.Listener listener, int count, bool speaks)
    {
        List<ConnectionBudget.Slot> admitted = [];
        foreach (var number in Enumerable.Range(_arrivals, count))
        {
            if (_budget.TryAdmit(listener, () => _open.Remove(number)) is { } slot)
            {
                _open.Add(number);
                admitted.Add(slot);
                if (speaks)
                {
                    slot.MarkActive();
                }
            }
        }

        _arrivals += count;
        return admitted;
    }
}
