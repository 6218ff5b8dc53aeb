using ActorCluster.Client;
using ActorCluster.Settings;
using ActorCluster.Shared;
using Microsoft.Data.Sqlite;
using Xunit;
using SharedLevel = ActorCluster.Shared.SharedLevel;

namespace ActorCluster.MultiNode.Tests.Upkeep;

[Long]
public sealed class SideFileRepairTests
{
    [Theory]
    [InlineData(10_000)]
    [InlineData(0)]
    [InlineData(null)]
    public async Task Damaged_or_deleted_shared_data_is_copied_back_and_counts_only_then(int? garbageBytes)
    {
        await using var cluster = await FilledCluster.StartAsync(3);
        var (victim, witness, other) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await other.StopAsync();
        await victim.Node.Shared.Counter("c").IncrementAsync(1, SharedLevel.Majority);
        await cluster.StopAsync();
        var file = DataDirectory.SharedFile(victim.Node.Settings);
        File.Delete(file);
        File.Delete($"{file}-wal");
        if (garbageBytes is { } length)
        {
            await File.WriteAllTextAsync(file, new string('x', length));
        }

        await Task.WhenAll(victim.StartAsync(), other.StartAsync());
        await victim.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.False((await victim.Node.Shared.Counter("c").GetAsync(SharedLevel.Majority)).IsReached);
        await Eventually.HoldsAsync("the loss is recorded", () => File.Exists($"{file}.damaged"));

        await witness.StartAsync();
        await Eventually.HoldsAsync("its copy is filled", () => victim.Node.Replica.SharedParts!.IsFilled);
        Assert.Equal(1, (await victim.Node.Shared.Counter("c").GetAsync(SharedLevel.Majority)).Value);
    }

    [Fact]
    public async Task An_idle_read_model_is_rebuilt_after_a_query_meets_damage()
    {
        await using var node = await ServedNode.AloneAsync(
            """actorcluster.read-models.m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""");
        await using var client = new ActorClusterClient(node.Client);
        await client.Topics.PublishAsync("t", new NewEvent("", "", "\"a\""));
        Assert.Single((await client.QueryAsync("SELECT * FROM m")).Rows);

        OverwriteTable(DataDirectory.ReadModelsFile(node.Node.Settings), "m");

        await Eventually.HoldsAsync("the query works again", async () =>
            await Record.ExceptionAsync(async () => Assert.Single((await client.QueryAsync("SELECT * FROM m")).Rows)) is null);
        Assert.True(File.Exists($"{DataDirectory.ReadModelsFile(node.Node.Settings)}.damaged"));
    }

    /// <summary>Points the table at a freed page, through SQLite: closing the file itself would drop the locks of the node.</summary>
    private static void OverwriteTable(string file, string table)
    {
        using var connection = new SqliteConnection($"Data Source={file};Pooling=False");
        connection.Open();
        using var command = new SqliteCommand(
            """
            CREATE TABLE freed (id);
            PRAGMA writable_schema = ON;
            UPDATE sqlite_master SET rootpage = (SELECT rootpage FROM sqlite_master WHERE name = 'freed') WHERE name = $table;
            PRAGMA secure_delete = ON;
            DROP TABLE freed;
            """,
            connection);
        command.Parameters.AddWithValue("$table", table);
        command.ExecuteNonQuery();
    }
}
