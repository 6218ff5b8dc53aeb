using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Stores;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>Slips of an operator that must cost no rows.</summary>
public sealed class OperatorMistakesTests
{
    [Fact]
    public async Task One_start_without_the_declarations_loses_no_rows()
    {
        const string Model = """read-models.m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""";
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        NodeId[] names = [new("n1")];
        var first = await LocalCluster.OpenAsync(folder, names, Model);
        await first.Nodes[0].Topics.PublishAllAsync([new("t", [new("", "", "1"u8.ToArray()), new("", "", "2"u8.ToArray())])]);
        Assert.Equal(2L, await CountAsync(first));
        await first.Nodes[0].Topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 1 });
        await first.KillAsync(first.Nodes[0]);

        var forgetful = await LocalCluster.OpenAsync(folder, names, "");
        Assert.Contains("no read models", await forgetful.Nodes[0].Queries.RefusalOfAsync("select * from m"));
        await forgetful.KillAsync(forgetful.Nodes[0]);

        await using var last = await LocalCluster.OpenAsync(folder, names, Model);
        Assert.Equal(2L, await CountAsync(last));
    }

    [Fact]
    public async Task The_rows_of_a_renamed_read_model_can_be_put_back()
    {
        const string Model = """{ topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""";
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        NodeId[] names = [new("n1")];
        var first = await LocalCluster.OpenAsync(folder, names, $"read-models.m {Model}");
        await first.Nodes[0].Topics.PublishAllAsync([new("t", [new("", "", "1"u8.ToArray()), new("", "", "2"u8.ToArray())])]);
        Assert.Equal(2L, await CountAsync(first));
        await first.Nodes[0].Topics.ConfigureAsync("t", new TopicOptions { MaxEvents = 1 });
        await first.KillAsync(first.Nodes[0]);
        var renamed = await LocalCluster.OpenAsync(folder, names, $"read-models.other {Model}");
        Assert.Equal(1L, await CountAsync(renamed));
        await renamed.KillAsync(renamed.Nodes[0]);

        var copy = Assert.Single(Directory.GetFiles(folder, "*.dropped", SearchOption.AllDirectories));
        var file = Path.Combine(Path.GetDirectoryName(copy)!, "read-models.db");
        SqliteDatabase.DeleteFiles(file);
        File.Move(copy, file);

        await using var last = await LocalCluster.OpenAsync(folder, names, $"read-models.m {Model}");
        Assert.Equal(2L, await CountAsync(last));
        Assert.Empty(Directory.GetFiles(folder, "*.dropped", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_skip_that_is_repeated_for_a_member_that_was_away_passes_over_no_second_change()
    {
        await using var cluster = await LocalCluster.StartAsync("""
            read-models.m { keys = "k/", table = m, key = id }
            read-models.m.columns.id { path = "$.id", type = TEXT }
            read-models.m.columns.n { sum = "$.n", type = INTEGER }
            read-models.m.columns.keys.count = on
            """);
        var node = cluster.Nodes[0];
        await node.Keys.PutAsync("k/1", $$"""{"id": "a", "n": {{long.MaxValue}}}""");
        await Task.WhenAll(cluster.Nodes.Select(each => each.Queries.SelectAsync("select * from m", 1)));
        await node.Keys.PutAsync("k/2", """{"id": "a", "n": 1}""");
        await node.Keys.PutAsync("k/3", """{"id": "a", "n": 1}""");
        await AllFailAfterSkippingAsync(0, 0, 0);
        var question = new ModelQuestion(node.Replica.View.ClusterId, ModelMove.None, "m", IsSharedDone: false);
        var skip = question with { Move = ModelMove.Skip, ChangeId = (await AskAsync(node.Replica, question)).Failed!.Id };
        await Task.WhenAll(cluster.Nodes.Take(2).Select(reached => AskAsync(reached.Replica, skip)));
        await AllFailAfterSkippingAsync(1, 1, 0);

        await node.Queries.Controls.AskAsync(ModelMove.Skip, "m", default);

        await AllFailAfterSkippingAsync(1, 1, 1);

        static async Task<ModelAnswer> AskAsync(Replica replica, ModelQuestion request) =>
            (await replica.PeerCalls.AskAsync(replica.Name, ModelQuestion.Question, request)).Value!;

        Task AllFailAfterSkippingAsync(params long[] counts) => Eventually.HoldsAsync($"skipped: {string.Join(' ', counts)}", async () =>
            (await node.Queries.Controls.GetAsync("m")).ReadModels.Where(model => model.State == "failed")
                .Select(model => model.Skipped).SequenceEqual(counts));
    }

    private static async Task<object?> CountAsync(LocalCluster cluster) =>
        (await cluster.Nodes[0].Queries.SelectAsync("select count(*) from m", 1)).Rows[0][0];
}
