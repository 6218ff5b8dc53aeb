using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.MultiNode.Tests.ReadModels;

public sealed class OnlyTablesTests
{
    private const string Model = """
        actorcluster.read-models.kept { topic = "t", table = "kept", key = "id", columns.id { path = "$.id", type = "TEXT" } }
        """;

    [Fact, Long]
    public async Task The_member_with_the_only_rows_is_removed_once_another_has_copied_them()
    {
        await using var old = await ServedNode.AloneAsync(Model);
        await using var added = await AddAfterLossAsync(old, "");
        var removal = new ConfigurationChange.Remove(old.Node.Name);

        Assert.Contains("only n1 has the rows of read model kept", (await old.Node.ChangeMembersAsync(removal, default)).Text);

        await added.StopAsync();
        await added.StartAsync(Model);
        await added.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await Eventually.HoldsAsync("it has the row", async () =>
            (await added.RunAsync("query", "select id from kept", "-o", "json")).Output.Contains("\"a\"", StringComparison.Ordinal));
        await Eventually.HoldsAsync("it is removed", async () =>
        {
            await added.Node.ChangeMembersAsync(removal, default);
            return added.Node.Members.Members.Count == 1;
        });
        Assert.Contains("\"a\"", (await added.RunAsync("query", "select id from kept", "-o", "json")).Output);
    }

    [FactNeeding("postgres"), Long]
    public async Task A_member_with_PostgreSQL_does_not_remove_the_only_rows()
    {
        using var server = new PostgresServer();
        await using var old = await ServedNode.AloneAsync(Model);
        var store = $$"""actorcluster.read-model-store { database = postgresql, connection-string = "{{server.NewDatabase()}}" }""";
        await using var added = await AddAfterLossAsync(old, $"{Model}\n{store}");

        var answer = await added.Node.ChangeMembersAsync(new ConfigurationChange.Remove(old.Node.Name), default);

        Assert.Contains("only n1 has the rows of read model kept", answer.Text);
    }

    private static async Task<ServedNode> AddAfterLossAsync(ServedNode old, string settings)
    {
        (await old.Node.Topics.PublishAsync("t", [new NewEvent("", "", """{"id": "a"}"""u8.ToArray())])).EnsureSuccess();
        Assert.Contains("a", (await old.RunAsync("query", "select id from kept")).Output);
        await old.Node.Topics.ChangeAsync(new DeleteTopic("t"));
        var added = await old.AddAsync("n2", settings);
        await Eventually.HoldsAsync("it votes", () => Task.FromResult(added.Node.Members is { Voters.Count: 2, IsJoint: false }));
        return added;
    }
}
