using ActorCluster.Core.Events;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Nodes that lose their SQLite file after retention has removed most of its events.</summary>
public sealed class TableAdoptionSpec
{
    private const int Events = 3000;
    private const string Count = "select count(*) from m";
    private const string Model = """read-models.m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""";

    [Fact]
    public async Task A_node_without_tables_copies_those_of_another_member_and_goes_on()
    {
        await using var cluster = await AfterRetentionAsync();

        await LoseTablesAsync(cluster, cluster.Nodes[2]);
        await PublishAsync(cluster, Events, 1);

        var table = await QueryAsync(cluster.Nodes[2]);
        Assert.Equal(Events + 1L, table.Rows[0][0]);
        Assert.Empty(table.Skipped);
        Assert.DoesNotContain(
            cluster.Nodes.SelectMany(node => Directory.GetFiles(node.Settings.DataDirectory)),
            file => file.Contains(".outgoing", StringComparison.Ordinal) || file.Contains(".incoming", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_file_that_is_cut_short_is_copied_like_a_lost_one()
    {
        await using var cluster = await AfterRetentionAsync();
        foreach (var length in new[] { 0, 5000 })
        {
            var node = cluster.Nodes[2];
            await cluster.KillAsync(node);
            var file = DataDirectory.ReadModelsFile(node.Settings);
            await File.WriteAllBytesAsync(file, (await File.ReadAllBytesAsync(file))[..length]);

            await cluster.StartNodesAsync([node.Name]);

            Assert.Equal((long)Events, (await QueryAsync(cluster.Nodes[2])).Rows[0][0]);
        }
    }

    [Fact, Long]
    public async Task Without_a_donor_an_answer_says_what_it_lacks_and_the_next_node_copies_the_fullest_tables()
    {
        await using var cluster = await AfterRetentionAsync();
        var (first, second, keeper) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await cluster.KillAsync(keeper);

        await LoseTablesAsync(cluster, first, second);

        var partial = await QueryAsync(cluster.Nodes[0]);
        Assert.Equal(2L, partial.Rows[0][0]);
        Assert.Equal(new Dictionary<string, long> { ["m"] = Events - 2 }, partial.Skipped);

        await cluster.StartNodesAsync([keeper.Name]);
        await QueryAsync(cluster.Nodes[2]);
        await LoseTablesAsync(cluster, cluster.Nodes[1]);

        Assert.Equal((long)Events, (await QueryAsync(cluster.Nodes[1])).Rows[0][0]);
    }

    [Fact, Long]
    public async Task A_member_that_is_behind_is_not_copied_although_it_has_skipped_nothing_yet()
    {
        await using var cluster = await LocalCluster.StartAsync(Model);
        var (paused, current) = (cluster.Nodes[0], cluster.Nodes[1]);
        await PublishAsync(cluster, 0, 1);
        await Task.WhenAll(cluster.Nodes.Select(QueryAsync));
        await cluster.KillAsync(current);
        await paused.Queries.Controls.AskAsync(ModelMove.Pause, "m", default);
        await cluster.StartNodesAsync([current.Name]);
        await PublishAsync(cluster, 1, Events - 1);
        (await paused.Topics.PublishAsync("t", [new NewEvent("", "", "no JSON"u8.ToArray())])).EnsureSuccess();
        await QueryAsync(cluster.Nodes[1]);
        await paused.Topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 2 });

        await LoseTablesAsync(cluster, cluster.Nodes[2]);

        Assert.Equal((long)Events, (await QueryAsync(cluster.Nodes[2])).Rows[0][0]);
    }

    private static async Task<LocalCluster> AfterRetentionAsync()
    {
        var cluster = await LocalCluster.StartAsync(Model);
        await PublishAsync(cluster, 0, Events);
        await Task.WhenAll(cluster.Nodes.Select(QueryAsync));
        await cluster.Nodes[0].Topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 2 });
        return cluster;
    }

    /// <summary>The rows are long enough for a file of several pieces.</summary>
    private static async Task PublishAsync(LocalCluster cluster, int first, int count)
    {
        var events = Enumerable.Range(first, count).Select(i => new NewEvent("", "", System.Text.Encoding.UTF8.GetBytes($"\"{i:D200}\"")));
        (await cluster.Nodes[0].Topics.PublishAsync("t", [.. events])).EnsureSuccess();
    }

    private static async Task LoseTablesAsync(LocalCluster cluster, params ClusterNode[] nodes)
    {
        foreach (var node in nodes)
        {
            await cluster.KillAsync(node);
            File.Delete(DataDirectory.ReadModelsFile(node.Settings));
        }

        await cluster.StartNodesAsync(nodes.Select(node => node.Name));
    }

    private static async Task<QueryTable> QueryAsync(ClusterNode node)
    {
        await Eventually.HoldsAsync($"{node.Name} has tables", () => node.Queries.Status()[0].Position > Offset.Zero);
        return await node.Queries.SelectAsync(Count, 1);
    }
}
