using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Tests.Replication;
using Microsoft.Data.Sqlite;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>A replica that may be the last copy of some writes is never deleted. Each test has a cluster with the space "a".</summary>
[Long]
public sealed class LastCopyTests : IAsyncLifetime
{
    private const string OfSpace = "persistence_id LIKE 'space.a.%'";

    private readonly SpaceCluster _cluster = new() { Settings = "actorcluster.journal.database = sqlite" };
    private ServedNode[] _holders = [];

    private IActorCluster Space => _cluster.Client.InSpace("a");

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        var created = await _cluster.Client.Spaces.CreateAsync("a");
        _holders = [.. _cluster.Nodes.Where(node => created.Nodes.Contains(node.Node.Name.Name))];
        await Space.Keys.PutAsync("k", "first");
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_replica_that_knows_more_than_its_leader_stops_and_keeps_its_writes()
    {
        var keeper = await LoseWriteAtMajorityAsync();
        var folder = SpaceCluster.FoldersOf(keeper, "a").Single();

        await keeper.StartAsync();
        await keeper.WarnsAsync($"The folder to salvage is {folder}");
        await keeper.StopAsync();
        await keeper.StartAsync();
        await keeper.WarnsAsync("a majority has lost entry");

        Assert.Equal([folder], SpaceCluster.FoldersOf(keeper, "a"));
        Assert.Equal("first", $"{(await Space.Keys.GetAsync("k"))?.Value}");
        Assert.Equal("acknowledged", await Salvage.ValueAsync("k", "--from", folder));

        File.Delete(Path.Combine(folder, "refused.txt"));
        await keeper.WarnsAsync($"put aside in {folder}.put-aside");
        Assert.Empty((await _cluster.FindAsync("a")).Warnings);
    }

    [Fact]
    public async Task A_replica_that_was_down_while_its_space_moved_is_put_aside_until_an_operator_deletes_it()
    {
        var keeper = await LoseWriteAtMajorityAsync();
        var aside = $"{SpaceCluster.FoldersOf(keeper, "a").Single()}.put-aside";
        await DrainAsync(keeper);

        await keeper.StartAsync();
        await WhenPutAsideAsync(keeper, aside);
        await keeper.StopAsync();
        string[] withCluster = ["--from", _holders[1].Node.Settings.DataDirectory, "--from", aside];
        await _holders[1].StopAsync();
        Assert.Equal("acknowledged", await Salvage.ValueInAsync("a", "k", withCluster));
        await _holders[1].StartAsync();
        await keeper.StartAsync();
        await keeper.WarnsAsync($"put aside in {aside}");

        var moved = Path.Combine(keeper.Folder, Path.GetFileName(aside));
        Directory.Move(aside, moved);
        await Eventually.HoldsAsync("nothing is left", () => SpaceCluster.FoldersOf(keeper, "a") is [] && !keeper.Warns("put aside"));
        Assert.Equal(1L, InJournal(keeper, $"SELECT COUNT(*) FROM journal WHERE {OfSpace}"));
        Assert.Equal("acknowledged", await Salvage.ValueAsync("k", "--from", moved));
        await keeper.StopAsync();
        var journal = File.ReadAllText(Path.Combine(keeper.Node.Settings.DataDirectory, "journal.db"));
        Assert.DoesNotContain("acknowledged", journal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replica_with_a_damaged_journal_and_no_promises_is_replaced_and_put_aside()
    {
        var victim = _holders[0];
        await Space.Keys.PutAsync("k", new string('x', 10_000));
        await victim.RunAsync("kv", "get", "k", "--space", "a");
        await victim.StopAsync();
        var aside = $"{SpaceCluster.FoldersOf(victim, "a").Single()}.put-aside";
        File.Delete(Path.Combine(SpaceCluster.FoldersOf(victim, "a").Single(), "sql-promises"));
        var damaged = DamagedRow.FlipABit(Path.Combine(victim.Node.Settings.DataDirectory, "journal.db"));

        await victim.StartAsync();
        await WhenPutAsideAsync(victim, aside);

        var refused = await MemberCommands.ToolAsync(2, "snapshot", "salvage", Path.Combine(victim.Folder, "backup"), "--from", aside);
        Assert.Contains("--force takes", refused.Error);
        Assert.Equal("first", await Salvage.ValueAsync("k", "--from", aside, "--force"));
        var row = $"persistence_id = 'space.{Path.GetFileNameWithoutExtension(aside)}' AND sequence_number = {damaged}";
        Assert.Equal(1L, InJournal(victim, $"SELECT COUNT(*) FROM journal WHERE {row} AND length(message) > 10000"));
    }

    [Fact]
    public async Task An_orderly_move_and_a_deletion_leave_nothing_even_if_the_name_is_used_again_at_once()
    {
        await DrainAsync(_holders[0]);
        await Eventually.HoldsAsync("the moved replica is gone", () => SpaceCluster.FoldersOf(_holders[0], "a") is []);
        string[] earlier = [.. _cluster.Nodes.SelectMany(node => SpaceCluster.FoldersOf(node, "a"))];

        await _cluster.Client.Spaces.DeleteAsync("a");
        await _cluster.Client.Spaces.CreateAsync("a");

        await Eventually.HoldsAsync("the deleted replicas are gone", () => !_cluster.Nodes
            .SelectMany(node => SpaceCluster.FoldersOf(node, "a"))
            .Any(folder => earlier.Any(each => folder.StartsWith(each, StringComparison.Ordinal))));
    }

    private static object? InJournal(ServedNode node, string sql)
    {
        using var journal = new SqliteConnection($"{node.Node.Settings.Journal.ConnectionString};Pooling=False");
        journal.Open();
        using var command = new SqliteCommand(sql, journal);
        return command.ExecuteScalar();
    }

    private static async Task WhenPutAsideAsync(ServedNode node, string folder)
    {
        await node.WarnsAsync($"put aside in {folder}");
        await Eventually.HoldsAsync("it has its log", () => File.Exists(Path.Combine(folder, "journal.db")));
    }

    private async Task DrainAsync(ServedNode node)
    {
        await _cluster.Client.Spaces.DrainAsync(node.Node.Name.Name);
        await Eventually.HoldsAsync("the space has moved", async () =>
            await _cluster.FindAsync("a") is { State: SpaceState.Awake } space && !space.Nodes.Contains(node.Node.Name.Name));
    }

    /// <summary>Two replicas acknowledge a write. One loses it, and goes on with the third. Returns the stopped node that has it.</summary>
    private async Task<ServedNode> LoseWriteAtMajorityAsync()
    {
        var keeper = _holders[0];
        var loser = _holders[1];
        await _holders[2].StopAsync();
        await PutAsync(keeper, "leader", "elected");
        var kept = InJournal(loser, $"SELECT MAX(sequence_number) FROM journal WHERE {OfSpace}");
        await PutAsync(keeper, "k", "acknowledged");
        await Task.WhenAll(keeper.StopAsync(), loser.StopAsync());
        InJournal(loser, $"DELETE FROM journal WHERE {OfSpace} AND sequence_number > {kept}");
        File.Delete(Path.Combine(SpaceCluster.FoldersOf(loser, "a").Single(), "applied"));
        File.Delete(Path.Combine(SpaceCluster.FoldersOf(loser, "a").Single(), "sql-promises"));

        await Task.WhenAll(loser.StartAsync(), _holders[2].StartAsync());
        await PutAsync(loser, "leader", "another");
        return keeper;

        static Task PutAsync(ServedNode node, string key, string value) => Eventually.HoldsAsync(
            $"{key} is put", async () => (await node.RunAsync("kv", "put", key, value, "--space", "a")).ExitCode == 0);
    }
}
