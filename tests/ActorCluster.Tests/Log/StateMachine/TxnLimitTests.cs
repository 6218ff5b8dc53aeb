using System.Net;
using System.Text.Json;
using ActorCluster.Hosting;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.StateMachine;

public sealed class TxnLimitTests
{
    private const string TooMany = "too many operations in txn request";
    private const string Setting = "actorcluster.requests.max-operations";

    [Fact]
    public async Task A_low_limit_does_not_fail_the_step_of_a_saga()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "requests.max-operations = 1");
        var definition = """{"name": "x", "steps": [{"name": "a", "action": {"keys": {"delete": [{"key": "a"}, {"key": "b"}]}}}]}"""u8;
        (await cluster.Nodes[0].Sagas.StartAsync("s", definition.ToArray(), "{}")).EnsureSuccess();
        var saga = await cluster.Nodes[0].Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience);
        Assert.Equal(Core.Sagas.SagaStatus.Completed, saga!.Status);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(128)]
    [InlineData(1000)]
    public async Task A_transaction_holds_as_many_operations_as_the_setting_says(int limit)
    {
        await using var cluster = await LocalCluster.StartAsync($"requests.max-operations = {limit}");
        await using var listener = await ClientListener.StartAsync(cluster.Nodes[0]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri($"http://{cluster.Nodes[0].Settings.Self.Http}/");

        await PostAsync(HttpStatusCode.OK, "v3/kv/txn", $"{Puts("a", limit)}");
        await PostAsync(HttpStatusCode.OK, "v1/commands", Command(Puts("b", limit)));
        var read = JsonElement.Parse(await PostAsync(HttpStatusCode.OK, "v3/kv/txn", $"{Gets("b", limit)}"));
        Assert.Equal(limit, read.GetProperty("responses").GetArrayLength());

        Assert.Contains(TooMany, await PostAsync(HttpStatusCode.BadRequest, "v3/kv/txn", $"{Puts("c", limit + 1)}"));
        Assert.Contains(TooMany, await PostAsync(HttpStatusCode.BadRequest, "v3/kv/txn", $"{Gets("c", limit + 1)}"));
        Assert.Contains(TooMany, await PostAsync(HttpStatusCode.BadRequest, "v1/commands", Command(Puts("c", limit + 1))));
        Assert.Contains(Setting, await PostAsync(HttpStatusCode.BadRequest, "v1/commands", Command(Puts("c", limit + 1))));
        using var refused = await http.PostAsync("v3/kv/txn", new StringContent($"{Puts("c", limit + 1)}"));
        Assert.Equal($"etcdserver: {TooMany}", $"{JsonElement.Parse(await refused.Content.ReadAsStringAsync()).GetProperty("message")}");
        Assert.Contains(Setting, Assert.Single(refused.Headers.GetValues("actorcluster-detail")));
        var nested = new TxnRequest { Success = { new RequestOp { RequestTxn = Puts("c", limit) } } };
        Assert.Contains(TooMany, await PostAsync(HttpStatusCode.BadRequest, "v1/commands", Command(nested)));

        foreach (var node in cluster.Nodes)
        {
            Assert.NotNull(await node.Keys.GetAsync($"a{limit}"));
            Assert.NotNull(await node.Keys.GetAsync($"b{limit}"));
            Assert.Null(await node.Keys.GetAsync("c1"));
        }

        async Task<string> PostAsync(HttpStatusCode status, string path, string body)
        {
            using var response = await http.PostAsync(path, new StringContent(body));
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.StatusCode == status, $"{path}: {response.StatusCode} {text}");
            return text;
        }
    }

    /// <summary>With an event that is published only if the transaction has succeeded.</summary>
    private static string Command(TxnRequest txn) =>
        $$$"""{"operations": [{"txn": {{{txn}}} }, {"publish": {"topic": "t", "when": 1, "events": [{"data": "MQ=="}]}}]}""";

    private static TxnRequest Puts(string prefix, int count) =>
        new() { Success = { Keys(prefix, count).Select(key => new RequestOp { RequestPut = new() { Key = key } }) } };

    private static TxnRequest Gets(string prefix, int count) =>
        new() { Success = { Keys(prefix, count).Select(key => new RequestOp { RequestRange = new() { Key = key } }) } };

    private static IEnumerable<ByteString> Keys(string prefix, int count) =>
        Enumerable.Range(1, count).Select(number => ByteString.CopyFromUtf8($"{prefix}{number}"));
}
