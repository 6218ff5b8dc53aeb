using System.Text.Json;
using ActorCluster.Events;
using ActorCluster.Events.Routes;
using Microsoft.AspNetCore.Http;
using Xunit;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Tests.Events;

/// <summary>The services of topics, constructed from their parts without a node.</summary>
public sealed class EventServicesTests : PatientTestKit
{
    private const string Order = """{"type": "placed", "key": "o-1", "data": 7}""";

    private readonly ServiceBench _bench;
    private readonly TopicService _topics;
    private readonly EventsApi _events;

    public EventServicesTests()
    {
        var signals = new Signals();
        _bench = new ServiceBench(Sys);
        _bench.Applied += signals.RaiseAll;
        _topics = new(_bench, signals, _bench.Settings.Events, TimeProvider.System);
        _events = new(_bench, _topics, _bench.Settings.Requests, TimeProvider.System);
    }

    [Fact]
    public async Task A_publish_that_is_repeated_with_its_idempotency_key_is_read_once()
    {
        var reads = new EventReadsApi(_bench, _topics, _bench.View, _bench.Memory, _bench.Settings.Events);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var call = _bench.Call();
            call.Http.Request.Headers["Idempotency-Key"] = "once";
            await call.JsonAsync(_events.PublishAsync, new { topic = "orders" }, body: Order);
        }

        var page = await CallAsync(reads.ReadAsync, "?stream=false");

        Assert.Equal(7, Assert.Single(page.GetProperty("events").EnumerateArray()).GetProperty("data").GetInt32());
    }

    [Fact]
    public async Task A_waiting_member_receives_an_event_and_its_acknowledgement_moves_the_group()
    {
        var claims = new StreamClaims(peers: null!, TimeProvider.System);
        var grpc = new TopicsService(
            _topics, claims, _bench.View, _bench.View.Auth, _bench.Gate, _bench.Memory, _bench.Settings.Events, earlierRequests: null!,
            keys: null!);
        var groups = new GroupsApi(_bench, _topics, _bench.Group, _bench.Gate, _bench.Settings.Events, TimeProvider.System);
        var poll = new P.ReceiveRequest { Topic = "orders", Group = "billing", Member = "m", Credit = 1, Create = true, WaitMs = 30_000 };
        var receiving = grpc.ReceiveAsync(new(poll), _bench.Call().Unary).AsTask();

        await CallAsync(_events.PublishAsync, body: Order);

        var received = Assert.IsType<P.ReceiveResponse>(await receiving);
        Assert.Equal("o-1", Assert.Single(received.Events).Key);
        Assert.Equal(0, await PositionAsync());
        var acknowledge = new P.AcknowledgeRequest { Topic = "orders", Group = "billing", Member = "m", Generation = received.Generation };
        acknowledge.Offsets.Add(1);
        await grpc.AcknowledgeAsync(new(acknowledge), _bench.Call().Unary);
        Assert.Equal(1, await PositionAsync());

        async Task<int> PositionAsync() => (await CallAsync(groups.ShowAsync)).GetProperty("position").GetInt32();
    }

    [Fact]
    public async Task A_stream_counts_only_the_events_of_its_key()
    {
        var streams = new StreamsApi(_bench, _topics, _bench.Settings.Events);
        await CallAsync(_events.ConfigureAsync, body: """{"indexByKey": true}""");
        foreach (var body in new[] { Order, Order.Replace("o-1", "o-2"), Order })
        {
            await CallAsync(_events.PublishAsync, body: body);
        }

        Assert.Equal(2, (await CallAsync(streams.ReadAsync, "?key=o-1")).GetProperty("version").GetInt32());
    }

    private Task<JsonElement> CallAsync(RequestDelegate handler, string query = "", string body = "") =>
        _bench.Call().JsonAsync(handler, new { topic = "orders", group = "billing" }, query, body);
}
