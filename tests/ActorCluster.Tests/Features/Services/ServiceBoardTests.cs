using ActorCluster.Client.Messages;
using ActorCluster.Core.Services;
using ActorCluster.Services;
using Xunit;

namespace ActorCluster.Tests.Services;

/// <summary>The service "orders" is registered. Its instances have a timeout of 30 s.</summary>
public sealed class ServiceBoardTests
{
    private const string Down = "service 'orders' has no working instance: start one, or retire the service";

    private static readonly ServiceId Orders = new("default", "orders");
    private static readonly PartReport WithoutDatabase = new("table", "Orders", "database", "host db1 refuses");

    private readonly ServiceBoard _board = new();

    public ServiceBoardTests() => _board.SetRegistered([Orders]);

    private List<string> Warnings => WarningsOf(withCauses: true);

    [Fact]
    public void A_registered_service_without_a_report_is_down_until_it_is_retired()
    {
        _board.Pass(14_000);
        Assert.Empty(Warnings);

        _board.Pass(1000);
        Assert.Equal([Down], Warnings);
        _board.Pass(30 * 86_400_000L);
        Assert.Equal([Down], Warnings);

        _board.SetRegistered([]);
        Assert.Empty(_board.All);
    }

    [Fact]
    public void A_failing_instance_is_named_with_its_cause_until_the_fault_ends()
    {
        Report("a");
        Report("b", WithoutDatabase, new("table", "Bills", "check", "rows may be outdated"));

        const string Cause = "instance b of service 'orders' is failing: its table 'Orders' cannot use its database";
        Assert.Equal([$"{Cause} (host db1 refuses)"], Warnings);
        Assert.Equal([Cause], WarningsOf(withCauses: false));
        Assert.Equal(ServiceState.Degraded, _board.All.Single().State);

        Report("b", new PartReport("table", "Bills", "check", "rows may be outdated"));
        Assert.Empty(Warnings);
    }

    [Theory]
    [InlineData("database", true)]
    [InlineData("work", false)]
    public void A_service_is_down_if_its_only_instance_fails_but_not_if_some_work_is_stuck(string cause, bool isDown)
    {
        for (var second = 0; second < 20; second += 2)
        {
            _board.Pass(2000);
            Report("a", WithoutDatabase with { Cause = cause });
        }

        var warning = Assert.Single(Warnings);
        Assert.Equal(isDown, warning.EndsWith("; service 'orders' has no working instance", StringComparison.Ordinal));
        Assert.DoesNotContain("start one", warning);
    }

    [Fact]
    public void A_silent_instance_is_a_warning_until_it_has_lost_its_work()
    {
        Report("a");
        _board.Pass(29_000);
        Report("b");
        Assert.StartsWith("instance a of service 'orders' is silent", Assert.Single(Warnings));

        _board.Pass(1000);
        Assert.Empty(Warnings);
        Assert.Equal(InstanceState.Gone, _board.InstancesOf(Orders)[0].State);

        _board.Pass(ServiceBoard.KeptForMs);
        Assert.Equal(["b"], _board.InstancesOf(Orders).Select(each => each.Id));
        Assert.Matches($"^instance b of service 'orders' is silent.*; {Down}$", Assert.Single(Warnings));
    }

    [Fact]
    public void Instances_with_one_fault_share_a_warning_which_also_explains_their_table()
    {
        Report("a", WithoutDatabase);
        Report("b", WithoutDatabase with { Problem = "host db2 refuses" });
        Report("c", new PartReport("worker", "workflows", "permission"));
        Report("stalled", WithoutDatabase with { Cause = "work" });

        Assert.Equal(
            [
                "instances a, b of service 'orders' are failing: their table 'Orders' cannot use its database",
                "instance c of service 'orders' is failing: its worker 'workflows' lacks a permission",
            ],
            WarningsOf(withCauses: false));
        Assert.True(_board.All.Single().Explains("Orders", isSilent: false));
        Assert.False(_board.All.Single().Explains("Bills", isSilent: false));
    }

    [Fact]
    public void Fewer_instances_than_declared_are_a_warning_until_enough_work_again()
    {
        Run(seconds: 2, "a", "b", "c");
        Run(seconds: 3600, "a");
        Assert.Equal(["service 'orders' has 1 working instance, and needs 2"], Warnings);

        Run(seconds: 2, "d", "a");
        Assert.Empty(Warnings);

        Run(seconds: 60, "a");
        Assert.Matches("^instance d of service 'orders' is silent.* and needs 2$", Assert.Single(Warnings));
    }

    [Fact]
    public void Neither_a_graceful_scale_in_nor_a_quick_restart_is_a_warning()
    {
        Run(seconds: 60, "a", "b", "c");
        Stop("c");
        Run(seconds: 60, "a", "b");
        Assert.Empty(Warnings);

        Stop("b");
        Run(seconds: 12, "a");
        Assert.Empty(Warnings);

        void Stop(string id) => _board.Add(new(Orders, id, new("stopped", "1", "0.11.0", [])));
    }

    [Fact]
    public void A_workers_call_keeps_an_instance_whose_reports_are_late()
    {
        Report("a");
        var silence = _board.Hear("a", 30_000);
        _board.Pass(29_000);
        silence.Break();
        _board.Pass(29_000);
        Assert.False(silence.HasExpired);

        _board.Pass(1000);
        Assert.True(silence.HasExpired);
        Report("a");
        Assert.False(silence.HasExpired);
    }

    [Fact]
    public void Neither_an_outage_nor_a_pause_of_the_node_counts_as_silence()
    {
        var time = new SteppedTime();
        var hasLeader = false;
        var upkeep = new ServiceUpkeep(_board, log: null!, () => hasLeader, time);
        var silence = _board.Hear("a", 30_000);
        for (var second = 0; second < 100; second++)
        {
            time.Seconds++;
            upkeep.PassTime();
        }

        Assert.Equal(0, silence.Ms);

        hasLeader = true;
        time.Seconds += 3600;
        upkeep.PassTime();
        Assert.Equal(2000, silence.Ms);
    }

    [Fact]
    public void A_stopped_instance_leaves_at_once()
    {
        Report("a");
        _board.Add(new(Orders, "a", new("stopped", "1", "0.10.0", [])));

        Assert.Empty(_board.InstancesOf(Orders));
    }

    [Fact]
    public void A_caller_without_a_login_learns_no_name_of_another_space()
    {
        _board.SetRegistered([new("acme", "secret")]);
        _board.Pass(15_000);

        Assert.Contains("service 'secret' of space 'acme' has no working instance", Assert.Single(Warnings));
        Assert.DoesNotMatch("acme|secret", Assert.Single(WarningsOf(withCauses: false)));
    }

    [Fact]
    public void The_oldest_report_makes_room()
    {
        var small = new ServiceBoard(maxBytes: 5000);
        foreach (var id in (string[])["a", "b", "c"])
        {
            small.Add(new(Orders, id, new("running", "1", "0.10.0", [])));
            small.Pass(1000);
        }

        Assert.Equal(["b", "c"], small.InstancesOf(Orders).Select(each => each.Id));
    }

    private List<string> WarningsOf(bool withCauses) =>
        ServiceMonitoring.Concerns("default", _board.All, withCauses).ConvertAll(each => each.Text);

    /// <summary>The instances declare that two should work.</summary>
    private void Run(int seconds, params string[] instances)
    {
        for (var second = 0; second < seconds; second += 2)
        {
            _board.Pass(2000);
            Array.ForEach(instances, id => _board.Add(new(Orders, id, new("running", "1", "0.11.0", [], 30_000, MinInstances: 2))));
        }
    }

    private void Report(string id, params PartReport[] parts) =>
        _board.Add(new(Orders, id, new("running", "1", "0.10.0", parts, SilenceTimeoutMs: 30_000)));

    private sealed class SteppedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
