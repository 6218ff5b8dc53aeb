using ActorCluster.AppTables;
using ActorCluster.Client.Messages;
using Xunit;

namespace ActorCluster.Tests.AppTables;

public sealed class TableBoardTests
{
    private static readonly TableSpace Shop = new("shop", 7);
    private static readonly TableReport Following = new("Orders", "OrderDb", "following", Position: 3, LastOffset: 5);
    private static readonly TableReport Troubled =
        Following with { State = "failing", Error = "ann", ParkedHashes = [1], ParkedStreams = [new("ann", "bad")] };

    private readonly HeldTime _time = new();

    [Fact]
    public void A_table_without_reports_turns_silent_loses_its_texts_and_figures_and_is_dropped_after_a_day()
    {
        var board = new TableBoard(_time);
        board.Add(Table(1, Troubled));
        board.Add(Table(2, Following with { Name = "Resting", State = "idle" }));
        Assert.Equal([2, 2], LagsIn(board));

        _time.Now += KnownTable.SilentAfter;
        board.Sweep(_ => true);
        Assert.Equal([TableState.Silent, TableState.Idle], board.All.Select(table => table.State));
        Assert.True(board.All[0].Report is { Error: null, ParkedStreams: null });
        Assert.Equal([2], LagsIn(board));
        Assert.StartsWith("Table Orders is silent", Assert.Single(TableMonitoring.Concerns(board.All)).Text);

        _time.Now += TimeSpan.FromDays(1);
        board.Sweep(_ => true);
        Assert.Equal("Resting", Assert.Single(board.All).Report.Name);
    }

    [Fact]
    public void A_local_table_ends_with_its_instance_and_raises_no_warning()
    {
        var board = new TableBoard(_time);
        board.Add(Table(1, Following with { Instance = "gone" }));
        board.Add(Table(2, Following with { Instance = "gone", Name = "Resting", State = "idle" }));
        board.Add(Table(3, Following with { Instance = "running", Name = "Resting", State = "idle" }));
        board.DropIdleOfGone(instance => instance == "running");
        Assert.Equal(3, board.All.Count);

        _time.Now += KnownTable.SilentAfter;
        Assert.Empty(TableMonitoring.Concerns(board.All));
        board.DropIdleOfGone(instance => instance == "running");
        Assert.Equal('3', Assert.Single(board.All).Id[^1]);
    }

    [Fact]
    public void An_instance_without_its_local_file_does_not_mark_the_table_of_another()
    {
        var board = new TableBoard(_time);
        board.Add(Table(1, Following with { Instance = "a" }));
        board.Add(new(Shop, "orders", TableKeys.StandInId("OrderDb", "Orders"), Troubled with { Instance = "b" }));
        Assert.Equal(["a Following", "b Failing"], board.All.Select(table => $"{table.Report.Instance} {table.State}"));
    }

    [Fact]
    public void Another_instances_report_counts_only_once_the_running_instance_has_stopped_reporting()
    {
        var board = new TableBoard(_time);
        board.Add(Table(1, Troubled with { IsOwner = true }));
        board.Add(Table(1, Following));
        Assert.Equal(TableState.Failing, Assert.Single(board.All).State);

        _time.Now += TimeSpan.FromSeconds(6);
        board.Add(Table(1, Following));
        Assert.Equal(TableState.Following, Assert.Single(board.All).State);
    }

    [Fact]
    public void A_new_database_replaces_a_silent_one_of_the_same_context_only()
    {
        var board = new TableBoard(_time);
        board.Add(Table(1, Following));
        board.Add(Table(2, Following with { Context = "ReportDb" }));
        board.Add(Table(3, Following));
        Assert.Equal(3, board.All.Count);

        _time.Now += KnownTable.SilentAfter;
        board.Add(Table(3, Following));
        Assert.Equal(['2', '3'], board.All.Select(table => table.Id[^1]));
    }

    [Fact]
    public void A_later_tenant_of_a_name_sees_no_earlier_report_and_a_deleted_spaces_reports_are_dropped()
    {
        var board = new TableBoard(_time);
        board.Add(Table(1, Following with { State = "idle" }));
        Assert.Empty(board.Of(Shop with { Group = 8 }));

        board.Sweep(_ => false);
        Assert.Single(board.Of(Shop));
        _time.Now += KnownTable.SilentAfter;
        board.Sweep(_ => false);
        Assert.Empty(board.All);
    }

    [Fact]
    public void The_oldest_reports_make_room_in_a_space_and_in_the_node()
    {
        var board = new TableBoard(_time, maxBytes: 1 << 20);
        board.Add(Table(0, Following) with { Space = TableSpace.Default });
        foreach (var number in Enumerable.Range(1, 1000))
        {
            _time.Now += TimeSpan.FromMilliseconds(1);
            board.Add(Table(number, Following));
        }

        Assert.Equal((TableBoard.MaxPerSpace, 1), (board.Of(Shop).Count, board.Of(TableSpace.Default).Count));
        foreach (var group in Enumerable.Range(100, 1000))
        {
            _time.Now += TimeSpan.FromMilliseconds(1);
            board.Add(Table(1, Following) with { Space = new("tenant", (ulong)group) });
        }

        Assert.InRange(board.All.Count, 100, 512);
        Assert.Single(board.Of(new("tenant", 1099)));
    }

    [Fact]
    public async Task A_report_goes_to_the_other_nodes()
    {
        List<object> sent = [];
        var peers = new FakePeers((_, change) => { sent.Add(change); return (object?)null; }, "n2", "n3");
        var sharing = new BoardSharing(new(_time), peers);
        await sharing.AddAsync(Table(1, Following));
        Assert.Equal((1, 2), (sharing.Board.All.Count, sent.Count));
    }

    private static ReportedTable Table(int id, TableReport report) => new(Shop, "orders", $"{id:x32}", report);

    private static IEnumerable<double> LagsIn(TableBoard board) => TableMonitoring.Metrics(() => board.All)
        .Single(metric => metric.Name == "actorcluster.table.lag").Read().Select(sample => sample.Value);
}
