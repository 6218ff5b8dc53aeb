using System.Text.Json;
using ActorCluster.Client;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;
using PublishResponse = ActorCluster.Client.Wire.Topics.PublishResponse;

namespace ActorCluster.Tests.Client;

/// <summary>What the client library sends, and what it does when that fails.</summary>
public sealed class ClusterClientTests
{
    private const string NoLeader = """{"error": "no leader was known for 5 s", "code": "unavailable"}""";
    private const string Completed = """
        {"id": "a", "definition": "d", "status": "completed", "input": {}, "outputs": {}, "error": null, "startedUnixMs": 0, "history": []}
        """;

    private static readonly TimeSpan Briefly = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task Calls_go_to_the_next_endpoint_if_one_cannot_be_reached_and_stay_there()
    {
        await using var second = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        await using var third = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        await using var cluster = new ActorClusterClient($"{Closed()},{second.Address},{third.Address}");
        await cluster.Keys.PutAsync("k", "1");
        await cluster.Keys.PutAsync("k", "2");
        Assert.Equal((2, 0), (second.Calls.Count, third.Calls.Count));
        await second.DisposeAsync();
        Assert.Null(await cluster.Keys.GetAsync("k")); // A write could have been lost on its way.
        Assert.Single(third.Calls);
    }

    [Fact]
    public async Task A_write_is_repeated_if_the_node_says_that_nothing_was_done()
    {
        await using var cut = await ScriptedNode.StartAsync(ScriptedNode.NoLeader);
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        await using var cluster = new ActorClusterClient($"{cut.Address},{well.Address}");
        Assert.Equal(7, await cluster.Keys.PutAsync("k", "v"));
        Assert.Equal((1, 1), (cut.Calls.Count, well.Calls.Count));
    }

    [Theory]
    [InlineData(502)]
    [InlineData(503)]
    [InlineData(504)]
    public async Task A_proxy_without_its_node_is_a_lost_connection(int status)
    {
        await using var proxy = await ScriptedNode.StartAsync(ScriptedNode.Json(status, "<html>"));
        await using var well = await ScriptedNode.StartAsync(ScriptedNode.Json(200, Completed), ScriptedNode.PutAsync);
        await using var reader = new ActorClusterClient($"{proxy.Address},{well.Address}");
        Assert.NotNull(await reader.Sagas.GetAsync("a"));
        await using var writer = new ActorClusterClient($"{proxy.Address},{well.Address}");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => writer.Keys.PutAsync("k", "v"));
        Assert.Equal(7, await writer.Keys.PutAsync("k", "v"));
    }

    [Fact]
    public async Task A_member_rejoins_only_at_its_start_and_after_a_lost_answer()
    {
        var none = ScriptedNode.Received(hasLeader: true);
        await using var node = await ScriptedNode.StartAsync(none, ScriptedNode.NoLeader, ScriptedNode.Lose, ScriptedNode.Refuse(3, "end"));
        await using var cluster = new ActorClusterClient(node.Address);
        await Assert.ThrowsAsync<ActorClusterException>(async () => await cluster.Topics.ReceiveAsync("t", "g").FirstAsync());
        Assert.Equal([true, false, false, true], node.Calls.Take(4).Select(call => call.Contains("\"rejoin\": true")));
    }

    [Fact]
    public async Task A_call_does_not_need_the_synchronization_context_of_its_caller()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        await using var cluster = new ActorClusterClient(node.Address);
        var put = await Task.Factory.StartNew(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            return cluster.Keys.PutAsync("k", "v");
        }, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Assert.Equal(7, await put.WaitAsync(LocalCluster.Patience));
    }

    [Fact]
    public async Task A_write_whose_outcome_is_unknown_is_not_repeated()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Lose,
            ScriptedNode.Refuse(14, "etcdserver: request timed out", "the command was not confirmed within 5 s", ErrorCodes.OutcomeUnknown));
        await using var cluster = new ActorClusterClient(node.Address);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Keys.PutAsync("k", "v"));
        var late = await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Keys.PutIfNewAsync("k", "v"));
        Assert.Equal("the command was not confirmed within 5 s", late.Message);
        Assert.Equal(2, node.Calls.Count);
    }

    [Fact]
    public async Task An_event_is_published_once_or_the_caller_is_told()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.NoLeader, ScriptedNode.Messages(new PublishResponse { FirstOffset = 1, LastOffset = 1 }), ScriptedNode.Lose);
        await using var cluster = new ActorClusterClient(node.Address);
        Assert.Equal(1, await cluster.Topics.PublishAsync("t", new NewEvent("a", "b", "1")));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Topics.PublishAsync("t", new NewEvent("a", "b", "1")));
        Assert.Equal(3, node.Calls.Count);
    }

    [Fact]
    public async Task A_repeat_that_finds_no_room_leaves_the_outcome_unknown()
    {
        await using var node =
            await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(507, """{"error": "full", "code": "no_space"}"""));
        await using var cluster = new ActorClusterClient(node.Address);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Sagas.StartAsync("order", new { Total = 42 }));
    }

    [Fact]
    public async Task A_retry_whose_lost_first_attempt_has_completed_the_saga_succeeds()
    {
        await using var node =
            await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(409, """{"error": "completed", "code": "conflict"}"""));
        await using var cluster = new ActorClusterClient(node.Address);
        Assert.Equal(SagaStatus.Completed, await cluster.Sagas.RetryAsync("a"));
        await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Sagas.RetryAsync("a"));
    }

    [Fact]
    public async Task A_rebuild_is_not_begun_twice()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(200, "{}"));
        await using var cluster = new ActorClusterClient(node.Address);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.ReadModels.RebuildAsync("m"));
    }

    [Fact]
    public async Task A_saga_is_started_again_under_the_ID_that_it_has()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(201, "{}"));
        await using var cluster = new ActorClusterClient(node.Address);
        var id = await cluster.Sagas.StartAsync("order", new { Total = 42 });
        var call = $"POST /v1/sagas {{\"id\":\"{id}\",\"definition\":\"order\",\"input\":{{\"total\":42}}}}";
        Assert.Equal([call, call], node.Calls);
    }

    [Fact]
    public async Task A_read_is_repeated_after_the_connection_was_lost()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(200, Completed));
        await using var cluster = new ActorClusterClient(node.Address);
        Assert.Equal(SagaStatus.Completed, (await cluster.Sagas.WaitForEndAsync("a")).Status);
    }

    [Fact]
    public async Task A_call_ends_with_the_nodes_reason_if_repeating_does_not_help()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(503, NoLeader));
        await using var cluster = new ActorClusterClient(node.Address, Briefly);
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.QueryAsync("select 1"));
        Assert.Equal((ErrorCodes.Unavailable, "no leader was known for 5 s"), (failure.Code, failure.Message));
        Assert.True(node.Calls.Count > 1);
    }

    [Fact]
    public async Task A_refusal_is_not_repeated()
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Refuse(3, "etcdserver: key is not provided"));
        await using var cluster = new ActorClusterClient(node.Address);
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Keys.PutAsync("", "v"));
        Assert.Equal((ErrorCodes.Invalid, "etcdserver: key is not provided"), (failure.Code, failure.Message));
        Assert.Single(node.Calls);
    }

    [Fact]
    public async Task Every_endpoint_that_cannot_be_reached_is_named()
    {
        var (one, other) = (Closed(), Closed());
        await using var cluster = new ActorClusterClient($"{one},{other}", Briefly);
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Keys.PutAsync("k", "v"));
        Assert.Equal(ErrorCodes.Unavailable, failure.Code);
        Assert.Contains(one, failure.Message, StringComparison.Ordinal);
        Assert.Contains(other, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_that_is_no_node_is_named_as_such()
    {
        await using var other = await ScriptedNode.StartAsync(HttpProtocols.Http1, ScriptedNode.Json(200, "{}"));
        await using var cluster = new ActorClusterClient(other.Address, Briefly);
        var failure = await Assert.ThrowsAnyAsync<ActorClusterException>(() => cluster.Keys.PutAsync("k", "v"));
        Assert.Contains("no client address of a node", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subscription_goes_on_at_the_next_endpoint_behind_the_last_whole_event()
    {
        await using var first = await ScriptedNode.StartAsync(async context =>
        {
            await ScriptedNode.Subscription("a", 3, 4)(context);
            await context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 9, 0x0A });
        });
        await using var second = await ScriptedNode.StartAsync(ScriptedNode.Subscription("a", 5));
        await using var cluster = new ActorClusterClient($"{first.Address},{second.Address}");
        List<long> offsets = [];
        await foreach (var each in cluster.Topics.SubscribeAsync("t", from: 3))
        {
            offsets.Add(each.Offset);
            if (offsets.Count == 3)
            {
                break;
            }
        }

        Assert.Equal([3, 4, 5], offsets);
        Assert.Contains("\"fromOffset\": \"3\"", first.Calls.Single());
        Assert.Contains("\"fromOffset\": \"5\"", second.Calls.Single());
    }

    [Theory]
    [InlineData(200, 1)]
    [InlineData(404, 0)]
    public async Task A_consumer_that_is_canceled_in_a_fetch_gives_back_its_events_if_the_group_exists(int statusOfGroup, int releases)
    {
        using var stop = new CancellationTokenSource();
        await using var node = await ScriptedNode.StartAsync(_ => stop.CancelAsync(), ScriptedNode.Json(statusOfGroup, "{}"));
        await using var cluster = new ActorClusterClient(node.Address);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            async () => await cluster.Topics.ConsumeAsync("t", "g").FirstAsync(stop.Token));

        Assert.Equal(releases, node.Calls.Count(call => call.Contains("\"redeliverAfterMs\":1,")));
    }

    [Fact]
    public async Task A_consumer_that_leaves_gives_back_what_it_has_not_done()
    {
        var events = $$"""{"events": [{{Body(1)}}, {{Body(2)}}], "position": 0, "busyWith": null, "busyUntil": null}""";
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(200, events), ScriptedNode.Lose, ScriptedNode.Json(200, """{"position": 1}"""), ScriptedNode.Json(200, events));
        await using var cluster = new ActorClusterClient(node.Address);
        await foreach (var each in cluster.Topics.ConsumeAsync("t", "g", new ConsumerOptions { Member = "m" }))
        {
            await each.AcknowledgeAsync();
            break;
        }

        const string acknowledged = """POST /v1/topics/t/groups/g/ack {"member":"m","offset":1}""";
        Assert.Equal(
            [
                """POST /v1/topics/t/groups/g/fetch {"member":"m","max":100,"redeliverAfterMs":30000,"waitMs":20000}""",
                acknowledged,
                acknowledged,
                """POST /v1/topics/t/groups/g/fetch {"member":"m","max":1,"redeliverAfterMs":1,"waitMs":0}""",
            ],
            node.Calls);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("1},{\"data\":2")]
    [InlineData("")]
    public async Task Data_that_are_not_JSON_are_not_sent(string data)
    {
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(201, "{}"));
        await using var cluster = new ActorClusterClient(node.Address);
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Topics.PublishAsync("t", new NewEvent("a", "b", data)));
        Assert.Equal(ErrorCodes.Invalid, failure.Code);
        Assert.Empty(node.Calls);
    }

    [Fact]
    public async Task A_query_gives_numbers_texts_and_nothing()
    {
        const string table = """{"columns": ["a", "b", "c", "d"], "rows": [[1, 1.5, "x & y", null]], "truncated": false}""";
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(200, table));
        await using var cluster = new ActorClusterClient(node.Address);
        var answer = await cluster.QueryAsync("select * from t where a = 'x & y'");
        Assert.Equal(["a", "b", "c", "d"], answer.Columns);
        Assert.Equal([1L, 1.5, "x & y", null], Assert.Single(answer.Rows));
        Assert.StartsWith(
            """POST /v1/query?acceptIncomplete=true {"sql":"select * from t""", node.Calls.Single()); // A URL cannot hold a long query.
    }

    [Fact]
    public async Task A_register_says_what_is_there_instead_of_what_was_expected()
    {
        const string proof = """ "proof": {"ballot": "3.n1", "accepted": 2, "voters": 3}}""";
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(409, $$"""{"error": "other version", "code": "conflict", "key": "lock", "version": 2, "value": null, "base64": "/w==",{{proof}}"""),
            ScriptedNode.Json(404, $$"""{"error": "nothing", "code": "not_found", "key": "lock", "version": 0,{{proof}}"""),
            ScriptedNode.Json(200, $$"""{"key": "lock", "version": 3,{{proof}}"""),
            ScriptedNode.Json(404, """{"error": "there is no such route", "code": "not_found"}"""));
        await using var cluster = new ActorClusterClient(node.Address);
        var proven = new RegisterProof("3.n1", 2, 3);
        Assert.Equal(new RegisterWrite(false, 2, new byte[] { 0xFF }, proven), await cluster.Registers.SetIfVersionAsync("lock", "me", version: 1));
        Assert.Equal(new Register(null, 0, proven), await cluster.Registers.GetAsync("lock"));
        Assert.Equal(new RegisterWrite(true, 3, null, proven), await cluster.Registers.SetIfNewAsync("lock", "me"));
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => cluster.Registers.GetAsync("lock"));
        Assert.Equal((ErrorCodes.NotFound, "there is no such route"), (failure.Code, failure.Message));
        Assert.Equal(
            ["PUT /v1/registers/lock?version=1 me", "GET /v1/registers/lock", "PUT /v1/registers/lock?version=0 me", "GET /v1/registers/lock"],
            node.Calls);
    }

    [Fact]
    public async Task A_write_to_a_register_is_repeated_only_if_nothing_was_done()
    {
        await using var node = await ScriptedNode.StartAsync(
            ScriptedNode.Json(503, NoLeader),
            ScriptedNode.Json(200, """{"key": "a", "version": 1, "proof": {"ballot": "1.n1", "accepted": 2, "voters": 3}}"""),
            ScriptedNode.Lose);
        await using var cluster = new ActorClusterClient(node.Address);
        Assert.True((await cluster.Registers.SetAsync("a", "1")).IsDone);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Registers.DeleteAsync("a"));
        Assert.Equal(3, node.Calls.Count);
    }

    [Fact]
    public async Task Of_shared_data_only_a_flag_is_written_again_after_the_connection_was_lost()
    {
        const string enabled = """{"value": true, "proof": {"level": "all", "reached": "all", "nodes": ["n1", "n2"], "members": 2}}""";
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Lose, ScriptedNode.Json(200, enabled), ScriptedNode.Lose);
        await using var cluster = new ActorClusterClient(node.Address);
        var flag = await cluster.Shared.Flag("beta").EnableAsync(new SharedDemand(SharedLevel.All, TimeSpan.FromSeconds(2)));
        Assert.Equal((true, true, 2), (flag.Value, flag.IsReached, flag.Nodes.Count));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster.Shared.Counter("visits").IncrementAsync(5));
        const string enable = "POST /v1/shared/flags/beta?level=all&within=2000ms";
        Assert.Equal([enable, enable, """POST /v1/shared/counters/visits?level=majority {"add":5}"""], node.Calls);
    }

    [Fact]
    public async Task A_write_that_has_not_reached_its_level_is_an_answer_and_not_repeated()
    {
        const string kept = """{"value": 5, "note": "kept", "proof": {"level": "all", "reached": "majority", "nodes": ["n1", "n2"], "members": 3}}""";
        await using var node = await ScriptedNode.StartAsync(ScriptedNode.Json(202, kept));
        await using var cluster = new ActorClusterClient(node.Address);
        var visits = await cluster.Shared.Counter("visits").IncrementAsync(5, SharedLevel.All);
        Assert.Equal((5, false, SharedLevel.Majority), (visits.Value, visits.IsReached, visits.Reached));
        Assert.Single(node.Calls);
    }

    private static string Closed() => $"127.0.0.1:{LocalCluster.FreePorts(1)[0]}";

    private static string Body(int offset) =>
        JsonSerializer.Serialize(new { offset, at = DateTimeOffset.UnixEpoch, type = "placed", key = "a", data = new { n = offset } });

    /// <summary>As that of a user interface whose thread waits for the call.</summary>
    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}
