using System.Net.Http.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Server.Nodes;
using Xunit;
using static ActorCluster.MultiNode.Tests.Access.TestUsers;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class LeastPrivilegeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    [Fact]
    public async Task A_saga_and_its_child_write_only_what_their_starter_or_role_may()
    {
        const string Write = """ "action": {"keys": {"put": [{"key": "{input.tenant}/plan", "value": "{saga.id}"}]}} """;
        string[] files =
        [
            Define("open", "cluster", Write), Define("plain", "", Write), Define("own", "starter", Write),
            Define("role", "role:bob", Write),
            Define("parent", "", """ "saga": {"definition": "plain", "input": "{input}"} """),
        ];
        await using var node = await ServedNode.AloneAsync($"actorcluster.sagas.definitions = [{string.Join(',', files)}]");
        await node.Node.EnableAuthAsync();
        await node.Node.AddUserAsync("alice", Permission("readwrite +sagas/*"), Permission("write a/*"));
        await node.Node.AddUserAsync("bob", Permission("write b/*"));
        await using var alice = ClientOf(node.Client, "alice");

        var cases = new[] { ("plain", "a", "b"), ("own", "a", "b"), ("parent", "a", "b"), ("role", "b", "a") };
        foreach (var (definition, allowed, denied) in cases)
        {
            Assert.Null(await ErrorOfAsync(definition, allowed));
            Assert.Contains($"needs write permission for '{denied}/plan'", await ErrorOfAsync(definition, denied));
        }

        Assert.Null(await ErrorOfAsync("open", "b"));

        await alice.CommitAsync(new AtomicCommit().StartSaga("plain", new { tenant = "b" }, id: "committed"));
        Assert.Contains("needs write permission for 'b/plan'", (await alice.Sagas.WaitForEndAsync("committed")).Error);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add("token", node.Node.TokenOf("alice"));
        var start = new { id = "raw", definition = "plain", input = """{"tenant":"b"}"""u8.ToArray() };
        var command = new { operations = new[] { new { startSaga = start } } };
        using var response = await http.PostAsJsonAsync($"http://{node.Http}/v1/commands", command);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        Assert.Contains("needs write permission for 'b/plan'", (await alice.Sagas.WaitForEndAsync("raw")).Error);

        async Task<string?> ErrorOfAsync(string definition, string tenant) =>
            (await alice.Sagas.WaitForEndAsync(await alice.Sagas.StartAsync(definition, new { tenant }))).Error;
    }

    [Fact]
    public async Task A_permission_for_one_table_opens_no_other()
    {
        await using var node = await ServedNode.AloneAsync("""
            actorcluster.read-models {
              a { topic = a, table = mine, key = id, columns.id { path = "$", type = TEXT } }
              b { topic = b, table = theirs, key = id, columns.id { path = "$", type = TEXT } }
            }
            """);
        await node.Node.EnableAuthAsync();
        await node.Node.AddUserAsync("alice", Permission("read +queries/mine"));
        await using var alice = ClientOf(node.Client, "alice");

        Assert.Single((await alice.QueryAsync("SELECT count(*) FROM MINE")).Rows);
        foreach (var sql in new[] { "SELECT count(*) FROM theirs", "SELECT 1 FROM mine JOIN theirs USING (id)", "SELECT * FROM _skipped" })
        {
            var refusal = await Assert.ThrowsAnyAsync<ActorClusterException>(() => alice.QueryAsync(sql));
            Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
        }
    }

    [Fact]
    public async Task The_manager_of_a_prefix_reaches_nothing_outside_it()
    {
        await using var node = await ServedNode.AloneAsync();
        await using var root = node.Node.CreateClient();
        var hook = new GroupSettings { Webhook = new($"http://{node.Http}/hook", "secret") };
        await root.Topics.ConfigureGroupAsync("app-t", "hooked", hook);
        await root.Topics.ConfigureGroupAsync("app-t", "leaking", new() { DeadLetterTopic = "orders" });
        await root.WorkflowSubscriptions.PutAsync(new("app-t", "starting", "pay"));
        await node.Node.EnableAuthAsync();
        await node.Node.AddUserAsync("app", Permission("write +manage/app-*"), Permission("readwrite +topics/app-*"));
        await using var app = ClientOf(node.Client, "app");

        Func<Task>[] outside =
        [
            () => app.Topics.ConfigureAsync("orders", new()),
            () => app.Topics.DeleteAsync("orders"),
            () => app.Topics.ConfigureGroupAsync("orders", "app-g", new()),
            () => app.Topics.ConfigureGroupAsync("app-t", "g", hook),
            () => app.Topics.UpdateGroupAsync("app-t", "g", new() { DeadLetterTopic = "orders" }),
            () => app.Topics.UpdateGroupAsync("app-t", "hooked", new() { MaxAttempts = 0 }),
            () => app.Topics.UpdateGroupAsync("app-t", "leaking", new() { MaxAttempts = 1 }),
            () => app.Topics.DeleteGroupAsync("app-t", "starting"),
            () => app.WorkflowSubscriptions.PutAsync(new("app-t", "g", "pay")),
            () => app.Topics.AbortTransactionAsync("app-t", "importer"),
        ];
        await Assert.AllAsync(outside, async call =>
            Assert.Equal(ErrorCodes.PermissionDenied, (await Assert.ThrowsAnyAsync<ActorClusterException>(call)).Code));

        await app.Topics.UpdateAsync("app-t", new() { MaxEvents = 5 });
        await app.Topics.ConfigureGroupAsync("app-t", "g", new() { DeadLetterTopic = "app-dead" });
        await app.Topics.DeleteGroupAsync("app-t", "g");
        await app.Topics.DeleteAsync("app-t");
        Assert.Null(await root.Topics.GetAsync("app-t"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string Define(string name, string runAs, string step)
    {
        var (file, rights) = (Path.Combine(_folder, $"{name}.json"), runAs.Length > 0 ? $"\"runAs\": \"{runAs}\"," : "");
        File.WriteAllText(file, $$"""{"name": "{{name}}", {{rights}} "steps": [{"name": "s", {{step}} }]}""");
        return ConfigFile.Quote(file);
    }
}
