using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class DispatchTests
{
    private readonly WorkflowRig _rig = new();

    [Fact]
    public void A_worker_gets_the_oldest_items_within_its_limit()
    {
        Array.ForEach(["c", "a", "b"], id => _rig.Start(id, name: id));
        _rig.Connect(slots: 2);
        Assert.Equal(["c", "a"], _rig.Held().Select(item => item.Id));
        Assert.Empty(_rig.Ask<WorkerList>(new WorkersQuery()).Unserved);

        _rig.Turn("c");
        Assert.Equal(["a", "b"], _rig.Held().Select(item => item.Id));
    }

    [Fact]
    public void A_filter_matches_kind_name_and_version()
    {
        _rig.Do(new ConnectWorker(WorkerOf(1) with { Filters = [new(WorkKind.Turn, "FLOW", ["v1"])] }));
        _rig.Do(new StartWorkflow("old", "flow", null) { Version = "V1" });
        _rig.Do(new StartWorkflow("new", "flow", null) { Version = "v2" });
        _rig.Turn("old", Activity(0, "flow") with { Version = "v1" });

        Assert.Empty(_rig.Held());
        Assert.Equal(
            [(WorkKind.Activity, "flow", "v1"), (WorkKind.Turn, "flow", "v2")],
            _rig.Ask<WorkerList>(new WorkersQuery()).Unserved.Select(queue => (queue.Kind, queue.Name, queue.Version)));
        _rig.Connect(2);
        Assert.Equal(["new", "old"], _rig.Held(2).Select(item => item.Id));
    }

    [Fact]
    public void A_closed_worker_keeps_only_what_it_has_received_and_only_for_the_grace()
    {
        _rig.Connect();
        Array.ForEach(["a", "b", "unsent"], id => _rig.Start(id));
        var held = _rig.Held();
        _rig.Connect(2);
        _rig.Do(new DisconnectWorker(1, held[1].Token.Lease));
        _rig.Complete(held[0], End());
        Assert.Equal(["unsent"], _rig.Held(2).Select(item => item.Id));

        _rig.Pass(Limits.GraceMs);
        Assert.Equal(["unsent", "b"], _rig.Held(2).Select(item => item.Id));
        Assert.Equal(LeaseOperation.Stale, _rig.Apply(new CompleteWork(held[1].Token, WorkKind.Turn, [End()])).Rejection);
        Assert.Single(_rig.Ask<WorkerList>(new WorkersQuery()).Workers);
    }

    [Fact]
    public void An_item_that_kills_workers_is_parked_but_its_neighbours_are_not()
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", Activity(0, "slow"), Activity(1, "poison"), Activity(2, "slow"));
        for (var round = 0; round < 10; round++)
        {
            var activities = _rig.Held().FindAll(item => item.Kind == WorkKind.Activity);
            if (activities.Exists(item => item.New[0].Name == "poison"))
            {
                _rig.Do(new ExpireWorker(1, Renewals: 0));
                _rig.Connect();
            }
            else
            {
                activities.ForEach(item => _rig.Complete(item, Result()));
            }

            _rig.Pass(1000);
        }

        Assert.Equal(("poison", 1), (Assert.Single(_rig.Parked()).Name, _rig.Info("a")!.Parked));
        Assert.Contains("max-attempts", _rig.Parked()[0].Reason);
        Assert.Equal(1, _rig.Do(new RetryParkedWork("a")));
        _rig.Finish("a", 1, Result());
        Assert.Empty(_rig.Parked());
    }

    [Fact]
    public void An_abandoned_item_tries_every_worker_and_is_parked_in_the_end()
    {
        long[] workers = [1, 2, 3];
        Array.ForEach(workers, id => _rig.Connect(id));
        _rig.Start("a");
        List<long> tried = [];
        while (workers.SelectMany(id => _rig.Held(id)).SingleOrDefault() is { } item)
        {
            tried.Add(item.Token.Worker);
            _rig.Do(new AbandonWork(item.Token, item.Kind, "wrong version"));
            _rig.Pass(90_000);
        }

        Assert.Equal(workers, tried.Take(3));
        Assert.Equal(Redelivery.MaxAbandons, tried.Count);
        Assert.Contains("wrong version", Assert.Single(_rig.Parked()).Reason);
    }

    [Theory]
    [InlineData(false, "\"retry\"")]
    [InlineData(true, "\"skip\"")]
    public void A_stuck_step_waits_for_an_operator(bool skips, string decision)
    {
        _rig.Connect();
        _rig.Start("a");
        _rig.Turn("a", Activity(0, WorkflowNames.Stuck) with { Data = """[{"reason":"the refund fails"}]""" });
        Assert.Equal("the refund fails", Assert.Single(_rig.Parked()).Reason);

        _rig.Do(new RetryParkedWork("a") { Skips = skips });
        Assert.Equal(decision, _rig.TurnOf("a").New[^1].Data);
    }

    [Fact]
    public void The_parts_of_a_response_count_once_in_order_and_only_with_the_last()
    {
        _rig.Connect();
        _rig.Start("a");
        var token = _rig.TurnOf("a").Token;
        Array.ForEach([1, 0, 1], place => _rig.Do(new StageWork(token, WorkKind.Turn, place, [Activity(place)])));
        Assert.Empty(_rig.History("a"));

        _rig.Turn("a", Activity(2));
        Assert.Equal("Started, ActivityScheduled 0, ActivityScheduled 1, ActivityScheduled 2", Text(_rig.History("a")));
        Assert.DoesNotContain(_rig.Rows(), row => row.StartsWith("154", StringComparison.Ordinal));
    }

    [Fact]
    public void A_fan_out_replays_events_in_proportion_to_its_size() => Assert.InRange(ReplayedBy(3000) / (double)ReplayedBy(300), 1, 15);

    [Fact]
    public void The_leader_expires_a_worker_only_after_a_silence_within_its_own_term()
    {
        var (upkeep, worker) = (new WorkerUpkeep("n2", TimeSpan.FromSeconds(10)), WorkerOf(1));
        upkeep.LeadershipChanged(isLeader: true);
        Assert.Empty(Decide(0, worker).Concat(Decide(9, worker with { Renewals = 1 })).Concat(Decide(18, worker with { Renewals = 1 })));
        Assert.Equal([new ExpireWorker(1, 1)], Decide(19, worker with { Renewals = 1 }));

        upkeep.LeadershipChanged(isLeader: true);
        Assert.Empty(Decide(20, worker with { Renewals = 1 }));

        List<WorkflowOperation> Decide(int seconds, Worker seen) => upkeep.Decide([seen], _ => false, TimeSpan.FromSeconds(seconds));
    }

    [Fact]
    public void A_follower_renews_its_workers_and_closes_those_of_its_earlier_run() => Assert.Equal(
        [new DisconnectWorker(2, long.MaxValue), new RenewWorkers("n1")],
        new WorkerUpkeep("n1", TimeSpan.FromSeconds(10)).Decide([WorkerOf(1), WorkerOf(2)], id => id == 1, TimeSpan.Zero));

    /// <summary>An activity ends each millisecond, and turns take no time, which is the worst case.</summary>
    private static long ReplayedBy(int activities)
    {
        var (rig, replayed, last) = (new WorkflowRig(), 0L, 0L);
        rig.Connect(slots: 1);
        rig.Start("a");
        rig.Turn("a", [.. Enumerable.Range(0, activities).Select(task => Activity(task))]);
        while (rig.Held(after: last) is [_, ..] held)
        {
            last = held[^1].Token.Lease;
            replayed += held.Sum(item => item.Past?.Count ?? 0);
            held.ForEach(item => rig.Complete(item, item.Kind == WorkKind.Turn ? [] : [Result()]));
            rig.Pass(1);
        }

        Assert.Equal(activities, rig.History("a").Count(each => each.Kind == WorkflowEventKind.ActivityCompleted));
        return replayed;
    }
}
