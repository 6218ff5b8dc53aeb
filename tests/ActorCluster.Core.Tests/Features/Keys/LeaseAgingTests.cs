using ActorCluster.Core.Keys;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Tests.StateMachine;
using Xunit;

namespace ActorCluster.Core.Tests.Kv;

public sealed class LeaseAgingTests
{
    private readonly LeaseDeadlines _deadlines = new();
    private readonly List<Operation> _log = [];
    private LeaseAging _aging = null!;
    private ReplicatedState _state = new();
    private TimeSpan _now;

    public LeaseAgingTests() => Restart(fromSnapshot: false);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_restart_never_shortens_a_lease_and_gives_it_at_most_ten_seconds_back(int seed)
    {
        var (random, ids) = (new Random(seed), Enumerable.Range(1, 5).ToList());
        var promised = ids.ToDictionary(id => id, _ => TimeSpan.FromSeconds(900));
        ids.ForEach(id => Apply(new GrantLease(id, 900)));
        for (var round = 0; round < 20; round++)
        {
            Pass(random.Next(30));
            var renewed = random.Next(2, 6);
            Apply(new RenewLeases([renewed]));
            promised[renewed] = _now + TimeSpan.FromSeconds(900);
            Pass(random.Next(30));
            var before = ids.ToDictionary(id => id, id => _deadlines.Remaining(id, _now));
            Restart(fromSnapshot: random.Next(2) == 0);
            ids.ForEach(id => Assert.InRange(_deadlines.Remaining(id, _now), promised[id] - _now, before[id] + TimeSpan.FromSeconds(10)));
        }
    }

    [Fact]
    public void Short_or_often_renewed_leases_need_no_entries()
    {
        Apply(new GrantLease(1, 10));
        Apply(new GrantLease(2, 60));
        for (var i = 0; i < 5; i++)
        {
            Pass(4);
            Apply(new RenewLeases([2]));
        }

        Assert.Empty(_log.OfType<AdvanceLeaseClock>());
    }

    [Fact]
    public void Two_leaders_do_not_count_the_same_time_twice()
    {
        Apply(new AdvanceLeaseClock(0, 5000, []));
        Apply(new AdvanceLeaseClock(0, 6000, []));
        Assert.Equal(5000, LeaseClock.Read(_state.Context.Store).Ms);
    }

    private void Pass(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            if (_aging.Next(_now += TimeSpan.FromSeconds(1)) is { } advance)
            {
                Apply(advance);
            }
        }
    }

    private void Restart(bool fromSnapshot)
    {
        _state = fromSnapshot ? SnapshotProperties.Load(SnapshotProperties.Blocks(_state.BeginSnapshot())) : new();
        _aging = new(_deadlines);
        _aging.Replaced(_state.Context.Store, _now);
        (fromSnapshot ? [] : _log).ForEach(Replay);
        if (_aging.IsBehind)
        {
            _aging.CatchUp();
        }
    }

    private void Apply(Operation operation)
    {
        _log.Add(operation);
        Replay(operation);
    }

    private void Replay(Operation operation)
    {
        switch (_state.Apply(new(new(1), _state.Applied.Index.Next), new Command(0, [operation])).Results)
        {
            case [LeaseResult leases]:
                _deadlines.Applied(leases, _now);
                break;
            case [LeaseClockAdvanced advanced]:
                _aging.Applied(advanced, _now);
                break;
        }
    }
}
