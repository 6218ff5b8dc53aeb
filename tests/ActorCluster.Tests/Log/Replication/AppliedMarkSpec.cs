using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Offline;
using ActorCluster.Replication.Persistence;
using ActorCluster.Tests.Log.Replication;
using Xunit;

namespace ActorCluster.Tests.Replication;

/// <summary>What a restarted node applies before it has a leader.</summary>
public sealed class AppliedMarkSpec
{
    /// <summary>These tests delete the promises, which would reveal a lost end first: see <see cref="SqlJournalRepairTests"/>.</summary>
    private const string InSqlite = "journal.database = sqlite";

    private static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    [Theory]
    [InlineData("")]
    [InlineData("snapshot.entries = 10")]
    public async Task A_node_that_starts_alone_has_what_was_committed_and_applies_nothing_twice(string settings)
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names, settings);
        var leader = await cluster.LeaderAsync();
        for (var i = 0; i < 25; i++)
        {
            await leader.Keys.PutAsync("k", "v");
        }

        await KillAsync(cluster, cluster.Nodes.Where(node => node != leader));
        await Assert.ThrowsAnyAsync<Exception>(() => leader.Keys.PutAsync("k", "never committed"));
        await cluster.KillAsync(leader);

        var alone = cluster.Start(leader.Name);
        Assert.Equal(26, await RevisionAsync(alone, Consistency.Local));
        Assert.Equal(alone.Replica.Status().Applied, alone.Replica.Status().Commit);

        await cluster.StartNodesAsync(Names.Except([leader.Name]));
        await alone.Keys.PutAsync("k", "v");
        Assert.Single((await Task.WhenAll(cluster.Nodes.Select(node => RevisionAsync(node, Consistency.Linearizable)))).Distinct());
    }

    [Fact]
    public async Task A_mark_that_is_damaged_or_of_other_data_is_ignored()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..2], "");
        await cluster.Nodes[1].Keys.PutAsync("k", "v");
        Assert.Equal(2, await RevisionAsync(cluster.Nodes[0], Consistency.Linearizable));
        await KillAsync(cluster, cluster.Nodes);
        var file = Path.Combine(_folder, "n1", "applied");
        var own = await File.ReadAllBytesAsync(file);
        byte[][] wrong = [own[..^1], [.. own[..^1], (byte)~own[^1]], await File.ReadAllBytesAsync(Path.Combine(_folder, "n2", "applied"))];

        foreach (var mark in wrong.Append(own))
        {
            await File.WriteAllBytesAsync(file, mark);
            Assert.Equal(mark == own ? 2 : 1, await RevisionAsync(cluster.Start(Names[0]), Consistency.Local));
            await KillAsync(cluster, cluster.Nodes);
        }
    }

    [Fact]
    public async Task A_mark_ahead_of_the_journal_counts_for_what_the_journal_has_of_its_term()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..2], InSqlite);
        var journal = Path.Combine(_folder, "n1", "journal.db");
        await cluster.Nodes[0].Keys.PutAsync("k", "stored");
        Copy(journal, $"{journal}.copy");
        await cluster.Nodes[0].Keys.PutAsync("k", "only applied");
        await KillAsync(cluster, cluster.Nodes);
        RollBack(journal);

        Assert.Equal(2, await RevisionAsync(cluster.Start(Names[0]), Consistency.Local));
    }

    [Fact, Long]
    public async Task A_majority_whose_journals_lost_their_ends_waits_for_the_member_that_has_them()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names, InSqlite);
        await LoseLastWriteAsync(cluster, Names[1..]);

        for (var start = 0; start < 2; start++)
        {
            await KillAsync(cluster, cluster.Nodes);
            var nodes = Array.ConvertAll(Names[1..], name => cluster.Start(name));
            await Assert.ThrowsAsync<ReadUnavailableException>(() => RevisionAsync(nodes[0], Consistency.Linearizable));
            await Eventually.HoldsAsync("both warn", () => nodes.All(WarnsOfJournal));
        }

        await cluster.StartNodesAsync(Names[..1]);

        await Assert.AllAsync(cluster.Nodes, async node => Assert.Equal(3, await RevisionAsync(node, Consistency.Linearizable)));
        await Eventually.HoldsAsync("none warns", () => !cluster.Nodes.Any(WarnsOfJournal));
    }

    [Fact]
    public async Task The_only_voter_goes_on_with_a_short_journal_once_that_is_accepted_and_warns_until_its_next_start()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], InSqlite);
        await LoseLastWriteAsync(cluster, Names[..1]);
        await cluster.AcceptLossAsync(Names[0]);

        foreach (var warns in new[] { true, false })
        {
            await cluster.StartNodesAsync(Names[..1]);
            await Eventually.HoldsAsync("the revision is raised", () => !cluster.Nodes[0].Replica.Log.Losses.NeedsRaise);
            Assert.InRange(await RevisionAsync(cluster.Nodes[0], Consistency.Linearizable), 1_000_000_000, long.MaxValue);
            Assert.Equal(warns, WarnsOfJournal(cluster.Nodes[0]));
            await KillAsync(cluster, cluster.Nodes);
        }
    }

    [Fact]
    public async Task A_node_that_has_lost_its_whole_journal_before_its_first_snapshot_founds_no_new_cluster()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names[..1], InSqlite);
        await PutEverywhereAsync(cluster);
        await KillAsync(cluster, cluster.Nodes);
        Array.ForEach(Directory.GetFiles(Path.Combine(_folder, "n1"), "journal.db*"), File.Delete);

        for (var start = 0; start < 2; start++)
        {
            var node = cluster.Start(Names[0]);
            await node.WhenTerminated.WaitAsync(LocalCluster.Patience);
            Assert.Equal(NodeFailureKind.Damaged, node.Failed?.Kind);
        }
    }

    [Fact]
    public void A_member_that_was_added_again_does_not_take_the_only_founder_of_its_name_for_itself()
    {
        var (view, applied) = (new NodeView(Names[0]), new EntryId(new Term(5), new LogIndex(9)));
        var state = PersistedState.Of([new JournalEvent.Joined(77, new(Names)), .. Core.Raft.Bootstrap.Events(new(Names[..1]))]);
        new NodeView.MachineWriter(view).Machine = view.Machine with { Applied = applied };

        foreach (var earlier in new[] { EntryId.Zero, applied })
        {
            var mark = new AppliedMark(_folder, new LocalDisk().OpenNote, view, Akka.Event.NoLogger.Instance);
            mark.Open(state);
            mark.Update();
            mark.Close();
            Assert.Equal(earlier, mark.Earlier);
        }

        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Long]
    public async Task A_node_keeps_what_the_majority_has_lost_until_a_person_gives_it_up()
    {
        await using var cluster = await LocalCluster.OpenAsync(_folder, Names, InSqlite);
        await LoseLastWriteAsync(cluster, Names[1..]);
        Array.ForEach(Names[1..], name => File.Delete(Path.Combine(_folder, name.Name, "applied")));
        await cluster.StartNodesAsync(Names[1..]);

        for (var start = 0; start < 2; start++)
        {
            var ahead = cluster.Start(Names[0]);
            await ahead.WhenTerminated.WaitAsync(LocalCluster.Patience);
            Assert.Matches("a majority has lost.*salvage", ahead.Failed?.What);
            Assert.Equal(NodeFailureKind.Refused, ahead.Failed!.Kind);
        }

        Assert.Equal(3, SalvagedState.Read(Admitted.Operations, Path.Combine(_folder, "n1"), null, Assert.Fail).Revision.Value);
        File.Delete(Path.Combine(_folder, "n1", "refused.txt"));
        await cluster.StartNodesAsync(Names[..1]);
        Assert.Equal(2, await RevisionAsync(cluster.Nodes[0], Consistency.Linearizable));
    }

    private static bool WarnsOfJournal(ClusterNode node) => node.Replica.Status().Warnings.Any(text => text.Contains("the journal lacks"));

    private static void RollBack(string journal)
    {
        Copy($"{journal}.copy", journal);
        File.Delete(Path.Combine(Path.GetDirectoryName(journal)!, "sql-promises"));
    }

    private static void Copy(string from, string to)
    {
        using var source = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={from};Pooling=False");
        using var target = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={to};Pooling=False");
        source.Open();
        source.BackupDatabase(target);
    }

    private static Task KillAsync(LocalCluster cluster, IEnumerable<ClusterNode> nodes) => Task.WhenAll(nodes.Select(cluster.KillAsync));

    private static async Task<long> RevisionAsync(ClusterNode node, Consistency level) =>
        (await node.Replica.CatchUpAsync(level, default)).Revision;

    /// <summary>Writes revisions 2 and 3, stops all nodes, and takes the second write from some journals.</summary>
    private async Task LoseLastWriteAsync(LocalCluster cluster, NodeId[] losers)
    {
        var journals = Array.ConvertAll(losers, name => Path.Combine(_folder, name.Name, "journal.db"));
        await PutEverywhereAsync(cluster);
        Array.ForEach(journals, journal => Copy(journal, $"{journal}.copy"));
        await PutEverywhereAsync(cluster);
        await KillAsync(cluster, cluster.Nodes);
        Array.ForEach(journals, RollBack);
    }

    /// <summary>A write is answered once a majority has it. This waits until all have stored and applied it.</summary>
    private async Task PutEverywhereAsync(LocalCluster cluster)
    {
        await cluster.Nodes[0].Keys.PutAsync("k", "v");
        await Task.WhenAll(cluster.Nodes.Select(node => RevisionAsync(node, Consistency.Linearizable)));
        await Eventually.HoldsAsync(
            "all have stored it",
            () => cluster.Nodes.All(
                node => StoppedJournal.Read(Path.Combine(_folder, node.Name.Name))!.Last.Index >= node.Replica.Status().Last));
    }
}
