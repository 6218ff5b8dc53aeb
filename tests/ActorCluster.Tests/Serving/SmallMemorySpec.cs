using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using ActorCluster.Admission;
using ActorCluster.Core.Events;
using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Http;

/// <summary>A node with room for one large transfer of each kind, and for answers of a few keys.</summary>
public sealed class SmallMemorySpec : IAsyncLifetime
{
    private const int TransferBytes = 200_000;

    private static readonly string Large = $"\"{new string('x', 1_000_000)}\"";

    private readonly EventNode _node = new() { MoreSettings = $"memory {{ transfer-bytes = {TransferBytes}, answer-bytes = 20000 }}" };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_transaction_that_reads_too_much_is_refused_and_one_that_writes_says_that_it_was_applied()
    {
        await _node.Client.Keys.PutAsync("a", new string('v', 1000));
        var ranges = string.Join(',', Enumerable.Repeat("""{"requestRange":{"key":"YQ=="}}""", 20));

        var read = await _node.CallAsync(400, "POST /v3/kv/txn", $$"""{"success":[{{ranges}}]}""");
        var written = await _node.CallAsync(500, "POST /v3/kv/txn", $$$"""{"success":[{{{ranges}}},{"requestPut":{"key":"Yg=="}}]}""");

        Assert.Matches("answer-bytes.*in pages", read.ToString());
        Assert.Matches("was applied.*answer-bytes", written.ToString());
        Assert.NotNull(await _node.Client.Keys.GetAsync("b"));
    }

    [Fact]
    public async Task A_range_in_JSON_is_refused_sooner_than_in_protobuf()
    {
        await _node.Client.Keys.PutAsync("a", new string('v', 5000));

        var refusal = await _node.CallAsync(400, "POST /v3/kv/range", """{"key":"YQ=="}""");

        Assert.Contains("the limit is 2000 bytes: read the keys in pages", refusal.ToString());
        Assert.NotNull(await _node.Client.Keys.GetAsync("a"));
    }

    [Fact]
    public async Task An_Idempotency_Key_that_would_be_copied_beyond_the_largest_command_is_refused_first()
    {
        var body = $$"""{"events":[{{string.Join(',', Enumerable.Repeat(0, 10_000))}}]}""";

        var refusal = await _node.CallAsync(413, "POST t/events", body, $"Idempotency-Key: {new string('k', 200)}");

        Assert.Contains("each of 10000 events", refusal.ToString());
    }

    [Theory]
    [InlineData("""{"fetch":{"topic":"t","group":"g#","member":"m","maxEvents":1,"redeliverAfterMs":1000}}""", "fetches")]
    [InlineData("""{"topicChange":{"topic":"t","group":"g","settle":{"member":"m","outcome":"EXTEND","upTo":1#}}}""", "upTo")]
    public async Task A_command_that_would_cost_every_member_far_more_than_its_size_is_refused(string operation, string named)
    {
        var operations = Enumerable.Range(0, 40).Select(each => operation.Replace("#", $"{each}"));

        var refusal = await _node.CallAsync(400, "POST /v1/commands", $$"""{"operations":[{{string.Join(',', operations)}}]}""");

        Assert.Contains(named, refusal.ToString());
    }

    [Fact]
    public async Task A_full_heap_refuses_a_command_with_new_events_of_persistent_actors_but_not_a_repeat()
    {
        Assert.Equal("{}", await AppendAsync("a"));
        _node.Node.Replica.Node.Checkup.Heap = new HeapWatch(100, 70, () => 99, () => { });
        _node.Node.Replica.Node.Checkup.Heap!.Check();

        Assert.Matches("no_space.*of its heap", await AppendAsync("b"));
        Assert.Equal("{}", await AppendAsync("a"));

        async Task<string> AppendAsync(string id)
        {
            var append = new { writer = 1, first = 1, last = 1, events = new[] { new { sequenceNr = 1, body = new byte[8] } } };
            var operations = new[] { new { actors = new { store = "s", items = new[] { new { id, write = 1, append } } } } };
            var answer = await _node.CallAsync(200, "POST /v1/commands", JsonSerializer.Serialize(new { operations }));
            return JsonSerializer.Serialize(answer.GetProperty("results")[0].GetProperty("actors").GetProperty("items")[0]);
        }
    }

    [Fact, Long]
    public async Task A_large_request_that_stands_still_refuses_others_until_it_is_aborted_and_small_ones_pass()
    {
        var head = $"POST /v1/topics/t/events HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {Large.Length}\r\n\r\n";
        using var stalled = await ConnectAsync(head + Large[..100_000]);
        await Eventually.HoldsAsync("the request has its room", () => _node.Node.Replica.Node.Uploads.IsExhausted);

        await _node.CallAsync(201, "POST t/events", "1");
        var first = await StatusOfLargeAsync();
        await Eventually.HoldsAsync("a large request passes", async () => await StatusOfLargeAsync() == HttpStatusCode.Created);

        Assert.Equal(HttpStatusCode.TooManyRequests, first);
    }

    [Fact]
    public async Task A_binary_CloudEvent_needs_room_too()
    {
        const string Head = "POST /v1/topics/t/events HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1000000\r\n"
            + "ce-specversion: 1.0\r\nce-id: 1\r\nce-source: s\r\nce-type: t\r\n\r\n";

        using var stalled = await ConnectAsync(Head + Large[..100_000]);

        await Eventually.HoldsAsync("the request has its room", () => _node.Node.Replica.Node.Uploads.IsExhausted);
    }

    [Fact]
    public async Task A_large_start_that_waits_for_its_saga_gives_its_room_back()
    {
        using var givingUp = new CancellationTokenSource();
        var start = $$"""{"id":"s","input":"{{Large[1..70_000]}}","definition":{"name":"d","steps":[{"name":"a","signal":"go"}]} }""";

        var waiting = _node.Http.PostAsync("/v1/sagas?wait=5m", new StringContent(start), givingUp.Token);

        await Eventually.HoldsAsync("the saga has begun", () => _node.Node.Replica.View.Counts!.UnfinishedSagas == 1);
        await Eventually.HoldsAsync("there is room", () => !_node.Node.Replica.Node.Uploads.IsExhausted);
        await givingUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Large_requests_of_every_protocol_give_their_room_back()
    {
        var value = Convert.ToBase64String(new byte[500_000]);

        await _node.CallAsync(200, "POST /v3/kv/put", $$"""{"key":"YQ==","value":"{{value}}"}""");
        await Eventually.HoldsAsync("the gateway's request is over", () => !_node.Node.Replica.Node.Uploads.IsExhausted);
        await _node.Client.Keys.PutAsync("a", Large);
        await Eventually.HoldsAsync("the call is over", () => !_node.Node.Replica.Node.Uploads.IsExhausted);
        await _node.CallAsync(400, "POST t/events", Large[..^1]);
        await Eventually.HoldsAsync("the refused request is over", () => !_node.Node.Replica.Node.Uploads.IsExhausted);
    }

    [Fact]
    public async Task Without_room_a_subscriber_gets_small_events_in_small_pages_and_waits_for_a_large_one()
    {
        await PublishAsync([.. Enumerable.Repeat($"\"{new string('x', 1000)}\"", 300)]);
        await PublishAsync(Large, "1");
        var others = _node.Node.Replica.Node.Subscribers.TryTake(TransferBytes, null)!;
        await using var ids = IdsAsync().GetAsyncEnumerator();

        Assert.Equal(Enumerable.Range(1, 300), await NextAsync(ids, 300));
        await Eventually.HoldsAsync("the subscriber waits", () => _node.Node.Replica.Node.Subscribers.IsAwaited);
        others.Dispose();

        Assert.Equal([301, 302], await NextAsync(ids, 2));
    }

    [Fact, Long]
    public async Task A_subscriber_that_stands_still_loses_its_room_to_another()
    {
        const int Events = 20;
        for (var i = 0; i < Events; i++)
        {
            await PublishAsync(Large);
        }

        using var stalled = await ConnectAsync("GET /v1/topics/t/events?from=1 HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
        await Eventually.HoldsAsync("the first subscriber has the room", () => _node.Node.Replica.Node.Subscribers.IsExhausted);
        await using var ids = IdsAsync().GetAsyncEnumerator();

        Assert.Equal(Enumerable.Range(1, Events), await NextAsync(ids, Events));
    }

    private static async Task<List<int>> NextAsync(IAsyncEnumerator<int> ids, int count)
    {
        List<int> got = [];
        while (got.Count < count && await ids.MoveNextAsync().AsTask().WaitAsync(LocalCluster.Patience))
        {
            got.Add(ids.Current);
        }

        return got;
    }

    private async IAsyncEnumerable<int> IdsAsync()
    {
        await using var stream = await _node.Http.GetStreamAsync("t/events?from=1");
        await foreach (var item in SseParser.Create(stream, (_, data) => data.Length).EnumerateAsync())
        {
            yield return int.Parse(item.EventId!);
        }
    }

    private Task PublishAsync(params string[] data) =>
        _node.Node.Topics.PublishAllAsync([new("t", [.. data.Select(each => new NewEvent("", "", Encoding.UTF8.GetBytes(each)))])]);

    private async Task<HttpStatusCode> StatusOfLargeAsync()
    {
        using var response = await _node.Http.PostAsync("t/events", new StringContent(Large));
        return response.StatusCode;
    }

    private async Task<Socket> ConnectAsync(string request)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        await socket.ConnectAsync(IPAddress.Loopback, _node.Http.BaseAddress!.Port);
        await socket.SendAsync(Encoding.UTF8.GetBytes(request));
        return socket;
    }
}
