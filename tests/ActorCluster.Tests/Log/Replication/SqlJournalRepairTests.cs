using ActorCluster.Core;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Moving;
using ActorCluster.Journal.Segments;
using ActorCluster.Offline;
using ActorCluster.Tests.Log.Replication;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class SqlJournalRepairTests
{
    private const string Own = "journal.database = sqlite";
    private const string Plugin = "journal.provider = \"SQLite.MS\"";

    private static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];
    private static readonly string[] Values = ["first value", "second value", "third value"];

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    [Theory, Long]
    [InlineData(Own)]
    [InlineData(Plugin)]
    public async Task Three_members_that_each_lost_another_entry_repair_each_other(string journal)
    {
        await using var cluster = await StoppedAsync(Names, journal);
        Damage(Names[0], Values[0]);
        Run(Names[1], $"DELETE FROM journal WHERE ordering = {RowWith(Values[1])}");
        LoseEnd(Names[2], Values[2]);

        for (var start = 0; start < 2; start++)
        {
            await cluster.StartNodesAsync(Names);
            Assert.All(await Task.WhenAll(cluster.Nodes.Select(RevisionAsync)), revision => Assert.Equal(4, revision));
            Assert.All(Names, name => Assert.All(Values, value => Assert.True(Has(name, value))));
            await Task.WhenAll(cluster.Nodes.Select(cluster.KillAsync));
        }
    }

    [Fact]
    public async Task A_majority_that_lost_its_last_write_waits_for_the_member_that_has_it()
    {
        await using var cluster = await StoppedAsync(Names, Own);
        LoseEnd(Names[1], Values[2]);
        Run(Names[2], "DELETE FROM journal");

        var waiting = Array.ConvertAll(Names[1..], cluster.Start);
        await Eventually.HoldsAsync("both say why they wait", () =>
            waiting.All(node => node.Replica.Log.Warnings().Any(warning => warning.Contains("the journal has lost entry"))));
        await cluster.StartNodesAsync(Names[..1]);

        await Task.WhenAll(waiting.Select(node => node.WhenServing)).WaitAsync(LocalCluster.Patience);
        Assert.Equal(4, await RevisionAsync(waiting[1]));
    }

    [Fact]
    public async Task A_repair_keeps_the_vote_and_the_entries_that_came_after_the_mark()
    {
        await using var cluster = await StoppedAsync(Names[..1], Own);
        var path = Path.Combine(_folder, "n1", "sql-promises");
        var earlier = await File.ReadAllBytesAsync(path);
        await cluster.StartNodesAsync(Names[..1]);
        await cluster.Nodes[0].Keys.PutAsync("k", "after the mark");
        var term = cluster.Nodes[0].Replica.View.Member.Term;
        await cluster.KillAsync(cluster.Nodes[0]);
        await File.WriteAllBytesAsync(path, earlier);
        Run(Names[0], "UPDATE journal SET message = x'010000000001' WHERE sequence_number = 1");

        await cluster.StartNodesAsync(Names[..1]);

        Assert.Equal(5, await RevisionAsync(cluster.Nodes[0]));
        Assert.True(cluster.Nodes[0].Replica.View.Member.Term > term);
    }

    [Fact]
    public async Task A_lost_end_is_not_hidden_by_a_salvage_or_a_move_and_the_only_voter_warns_of_it()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], Own);
        var settings = cluster.Nodes[0].Settings;
        await FillAndStopAsync(cluster);
        LoseEnd(Names[0], Values[2]);
        List<string> lines = [];

        SalvagedState.Read(Admitted.Operations, settings.DataDirectory, null, lines.Add);
        Assert.False(new JournalMove(settings with { Journal = settings.Journal with { IsSegments = true } }, lines.Add).Run().IsSegments);
        await cluster.AcceptLossAsync(Names[0]);
        await cluster.StartNodesAsync(Names[..1]);

        Assert.Equal(2, lines.Count(line => line.Contains("has lost its end")));
        Assert.Matches("entries 6 to 7.*those writes are lost", Assert.Single(cluster.Nodes[0].Replica.Log.Warnings()));
    }

    [Theory, Long]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_acceptor_that_has_lost_a_promise_does_not_respond(bool isUpgraded)
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], Own);
        Assert.Null((await cluster.Nodes[0].Registers.SetAsync("k", "promised"u8.ToArray())).Failure);
        await cluster.KillAsync(cluster.Nodes[0]);
        if (isUpgraded)
        {
            var mark = SqlMarks.FolderOf(Path.Combine(_folder, "n1"), SegmentLogs.RegistersId);
            File.Delete(mark.MarkPath);
            await cluster.StartNodesAsync(Names[..1]);
            await Eventually.HoldsAsync("the unused registers are marked", () => JournalMark.Read(mark) is not null);
            await cluster.KillAsync(cluster.Nodes[0]);
        }

        Run(Names[0], $"DELETE FROM journal WHERE persistence_id = 'registers' AND ordering >= {RowWith("promised")}");
        var node = cluster.Start(Names[0]);

        Assert.NotNull((await node.Registers.GetAsync("k")).Failure);
        await node.WhenTerminated.WaitAsync(LocalCluster.Patience);
        Assert.Equal(NodeFailureKind.Damaged, node.Failed?.Kind);
    }

    [Fact, Long]
    public async Task Another_members_shorter_journal_is_refused_and_not_replaced()
    {
        await using var cluster = await StoppedAsync(Names[..2], Own);
        LoseEnd(Names[1], Values[0]);
        File.Copy(DatabaseOf(Names[1]), DatabaseOf(Names[0]), overwrite: true);

        var node = cluster.Start(Names[0]);

        await node.WhenTerminated.WaitAsync(LocalCluster.Patience);
        Assert.Contains("another member's or cluster's", node.Failed?.What);
    }

    private static string RowWith(string value) =>
        $"(SELECT MIN(ordering) FROM journal WHERE NOT deleted AND instr(message, CAST('{value}' AS BLOB)))";

    private static async Task<long> RevisionAsync(ClusterNode node) =>
        (await node.Replica.CatchUpAsync(Consistency.Linearizable, default)).Revision;

    private bool Has(NodeId name, string value) => Run(name, $"SELECT {RowWith(value)}") is long;

    private void Damage(NodeId name, string value) =>
        Run(name, $"UPDATE journal SET message = substr(message, 1, 10) WHERE ordering = {RowWith(value)}");

    private void LoseEnd(NodeId name, string value) => Run(name, $"DELETE FROM journal WHERE ordering >= {RowWith(value)}");

    private string DatabaseOf(NodeId name) => Path.Combine(_folder, name.Name, "journal.db");

    private object? Run(NodeId name, string sql)
    {
        using var connection = new SqliteConnection($"Data Source={DatabaseOf(name)};Pooling=False");
        connection.Open();
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteScalar();
    }

    private async Task<LocalCluster> StoppedAsync(NodeId[] names, string journal)
    {
        var cluster = await LocalCluster.OpenAsync(_folder, names, journal);
        await FillAndStopAsync(cluster);
        return cluster;
    }

    /// <summary>Each value gets a row of its own. The write after the last one shows that all members have marked it.</summary>
    private async Task FillAndStopAsync(LocalCluster cluster)
    {
        var nodes = cluster.Nodes.ToList();
        foreach (var value in Values)
        {
            await nodes[0].Keys.PutAsync("k", value);
            await Eventually.HoldsAsync("all have stored it", () => nodes.All(node => Has(node.Name, value)));
        }

        await nodes[0].Topics.PublishAsync("afterward", [new Core.Events.NewEvent("", "", "1"u8.ToArray())]);
        await Eventually.HoldsAsync("all have stored it", () => nodes.All(node => Has(node.Name, "afterward")));
        await Task.WhenAll(nodes.Select(cluster.KillAsync));
        nodes.ForEach(node => File.Delete(Path.Combine(_folder, node.Name.Name, "applied")));
    }
}
