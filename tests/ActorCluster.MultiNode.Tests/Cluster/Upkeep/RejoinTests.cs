using ActorCluster.Client;
using ActorCluster.Core.Raft;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Rejoin;
using ActorCluster.Server.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

[Long]
public sealed class RejoinTests
{
    private const string InSqlite = "actorcluster.journal.database = sqlite\n";

    [Theory]
    [InlineData("")]
    [InlineData(InSqlite)]
    public async Task A_process_with_a_damaged_journal_returns_by_itself(string journal)
    {
        await using var cluster = await FaultCluster.StartAsync(settings: journal + FaultCluster.FewEntries);
        var load = Workload.Start(cluster);
        foreach (var damage in Enum.GetValues<FileDamage>())
        {
            await load.WhenWritingAsync();
            await DamageFaults.DamageJournalAsync(cluster, cluster.Nodes[(int)damage], damage);
        }

        Assert.Null(await load.StopAndJudgeAsync());
        Assert.Contains(cluster.Nodes[2].Output, line => line.Contains("The journal is repaired"));
    }

    [Fact]
    public async Task A_process_that_has_lost_its_write_ahead_log_fetches_its_entries()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: InSqlite);
        var node = cluster.Nodes[2];

        // The stop moves everything into the database, so that the write-ahead log has only what follows.
        await node.StopAsync();
        node.Start();
        await cluster.WhenServingAsync();
        await using var client = new ActorClusterClient(node.Client);
        await client.Keys.PutAsync("k", "last");

        await DamageFaults.DamageJournalAsync(cluster, node, FileDamage.Missing, "journal.db-wal");

        Assert.Contains("The journal is repaired", cluster.Log);
        Assert.Equal("last", (await client.Keys.GetAsync("k"))?.Value.ToString());
    }

    [Fact]
    public async Task A_process_whose_database_is_corrupt_rejoins_by_itself()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: FaultCluster.SqlJournal);
        var node = cluster.Nodes[2];
        await node.KillAsync();
        Array.ForEach(Directory.GetFiles(node.DataFolder, "journal.db*"), file => File.WriteAllText(file, new string('x', 8192)));

        node.Start();

        Assert.True(await Record.ExceptionAsync(() => cluster.WhenServingAsync(cluster.Nodes)) is null, string.Join('\n', node.Output));
        Assert.Contains("n3 rejoins as a new member", cluster.Log);
    }

    [Fact]
    public async Task An_embedded_node_needs_no_login_and_is_a_new_voter_at_its_next_start()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        var (other, victim) = (cluster.Nodes[0].Node, cluster.Nodes[2]);
        var (name, oldId) = (victim.Node.Name, other.Replica.MemberId(victim.Node.Name));
        await other.EnableAuthAsync();
        await DamageJournalAsync(victim);

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(options => (options.Node, options.Hocon) =
            (name.Name, $"{victim.Settings}\nactorcluster.data-directory = {ConfigFile.Quote(victim.Folder)}"));
        await builder.Build().RunAsync().WaitAsync(ServedNode.Patience);
        Environment.ExitCode = 0;
        await victim.StartAsync();

        await Eventually.HoldsAsync("it votes again", () => other.Members.IsVoter(name) && other.Replica.MemberId(name) != oldId);
        await victim.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await using var client = TestUsers.ClientOf(victim.Client, "root");
        Assert.Equal(FilledCluster.Value(0), (await client.Keys.GetAsync("k0"))?.Value.ToString());
    }

    [Fact]
    public async Task A_removed_member_does_not_return_and_keeps_its_files()
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        var (other, victim) = (cluster.Nodes[0].Node, cluster.Nodes[2]);
        var journal = await DamageJournalAsync(victim);
        await Eventually.HoldsAsync("it is removed", async () =>
            (await other.ChangeMembersAsync(new ConfigurationChange.Remove(victim.Node.Name), default)).Outcome == ChangeOutcome.Done);
        await victim.StartAsync();
        await victim.Node.WhenTerminated.WaitAsync(ServedNode.Patience);

        var (isDone, text) = await victim.Node.RejoinUntil(new TaskCompletionSource().Task).TryAsync();

        Assert.Equal((false, true, 2), (isDone, File.Exists(journal), other.Members.Members.Count));
        Assert.Contains("knows no member n3", text);
    }

    private static async Task<string> DamageJournalAsync(ServedNode node)
    {
        await node.StopAsync();
        var folder = node.Node.Settings.DataDirectory;
        var segments = Directory.GetFiles(Path.Combine(folder, "journal"));
        Array.ForEach(segments, segment => File.WriteAllText(segment, new string('x', 8192)));
        File.Delete(Path.Combine(folder, "promises"));
        return segments[0];
    }
}
