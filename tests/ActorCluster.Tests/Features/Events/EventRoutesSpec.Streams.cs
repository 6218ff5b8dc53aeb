using Xunit;

namespace ActorCluster.Tests.Events;

/// <content>Where a stream of events begins, resumes and ends.</content>
public sealed partial class EventRoutesSpec
{
    [Fact]
    public async Task A_stream_tells_its_position_in_events_on_request()
    {
        await node.CallAsync(201, "POST positions/events", "1");
        await using var stream = await node.Http.GetStreamAsync("positions/events?from=now&key=a&positions=true");
        await node.CallAsync(201, "POST positions/events", "2");
        var told = await System.Net.ServerSentEvents.SseParser.Create(stream).EnumerateAsync().Take(2).ToListAsync();
        Assert.Equal(["actorcluster.position 1", "actorcluster.position 2"], told.Select(each => $"{each.EventType} {each.EventId}"));
    }

    [Fact]
    public async Task A_stream_from_now_says_where_it_begins_and_is_resumed_there()
    {
        await node.CallAsync(201, "POST now/events", "1");
        using var reader = new StreamReader(await node.Http.GetStreamAsync("now/events?from=now"));
        Assert.Equal(("id: 1", ""), (await reader.ReadLineAsync(), await reader.ReadLineAsync()));
        await node.CallAsync(201, "POST now/events", "2");
        Assert.Equal("id: 2", await reader.ReadLineAsync().WaitAsync(LocalCluster.Patience));
        Assert.Equal(2, Assert.Single(await PageAsync("now/events?from=now", "Last-Event-ID: 1")).GetProperty("data").GetInt32());
    }

    [Fact]
    public async Task A_stream_is_not_resumed_after_an_event_that_does_not_exist()
    {
        await node.CallAsync(201, "POST restored/events", "1");
        Assert.Empty(await PageAsync("restored/events", "Last-Event-ID: 1"));
        Assert.Empty(await PageAsync("unborn/events", "Last-Event-ID: 0"));
        var problem = await node.CallAsync(416, "GET restored/events", null, "Last-Event-ID: 2");
        Assert.StartsWith("Last-Event-ID is 2, but topic 'restored' ends at offset 1", problem.GetProperty("error").GetString());
    }

    [Fact]
    public async Task A_stream_from_now_ends_if_retention_removes_its_first_event()
    {
        await node.CallAsync(201, "PUT brief", """{"maxEvents": 1}""");
        using var reader = new StreamReader(await node.Http.GetStreamAsync("brief/events?from=now"));
        Assert.Equal(("id: 0", ""), (await reader.ReadLineAsync(), await reader.ReadLineAsync()));
        await node.CallAsync(201, "POST brief/events", """{"events": [1, 2]}""");
        Assert.Contains("was removed", await reader.ReadLineAsync().WaitAsync(LocalCluster.Patience));
    }

    [Fact]
    public async Task A_stream_names_its_cluster()
    {
        await node.CallAsync(201, "POST named/events", "1");
        using var stream = await node.Http.GetAsync("named/events", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal([$"{node.Node.ClusterId:x16}"], stream.Headers.GetValues("actorcluster-cluster-id"));
    }
}
