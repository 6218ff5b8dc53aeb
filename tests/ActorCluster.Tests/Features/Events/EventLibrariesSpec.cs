using System.Text.Json;
using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>The same stories through the in-process client and through one on the network.</summary>
public sealed class EventLibrariesSpec(EventNode node) : IClassFixture<EventNode>, IDisposable
{
    private static readonly string[] Keys = ["bad", "bad", "fine"];
    private static readonly (long, int)[] Deliveries = [(1, 1), (3, 1), (1, 2), (2, 1), (1, 1)];

    private readonly CancellationTokenSource _patience = new(LocalCluster.Patience);

    public void Dispose() => _patience.Dispose();

    [Fact]
    public async Task A_group_shows_the_failure_at_which_it_stands()
    {
        var topics = node.Client.Topics;
        await topics.PublishAsync("failing", [new ActorCluster.Client.NewEvent("", "", "1")]);
        await foreach (var each in topics.ReceiveAsync("failing", "g", null, _patience.Token).Take(1))
        {
            Assert.Null((await topics.ListGroupsAsync("failing"))[0].Failing);
            await each.RefuseAsync("no stock", TimeSpan.FromHours(1));
        }

        var failing = (await topics.ListGroupsAsync("failing"))[0].Failing!;
        Assert.Equal((1, 1, "no stock"), (failing.Offset, failing.Failures, failing.Reason));
        Assert.InRange((failing.RetryAt!.Value - DateTimeOffset.UtcNow).TotalMinutes, 50, 60);
    }

    [Theory]
    [InlineData(-TimeSpan.TicksPerMillisecond)]
    [InlineData(long.MaxValue)]
    public async Task A_fetch_can_wait_for_ever(long ticks)
    {
        using var soon = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => node.Node.Topics.FetchAsync("silent", "g", "m", 1, TimeSpan.FromTicks(ticks), null, soon.Token));
    }

    [Fact]
    public async Task A_client_passes_a_bad_event_and_gets_it_again_after_a_redrive()
    {
        var topics = node.Client.Topics;
        await topics.ConfigureGroupAsync("c", "g", new() { MaxAttempts = 2, BackoffMs = 10 }, TopicStart.Time(DateTimeOffset.UnixEpoch));
        await topics.PublishAsync("c", [.. Keys.Select(key => new ActorCluster.Client.NewEvent("", key, "1"))]);
        List<(long, int)> seen = [];
        await foreach (var each in topics.ReceiveAsync("c", "g", null, _patience.Token).Take(5))
        {
            seen.Add((each.Offset, each.Delivery));
            await each.ExtendAsync();
            await (seen.Count is 1 or 3 ? each.RefuseAsync("no") : each.AcknowledgeAsync());
            if (seen.Count == 4)
            {
                Assert.Equal(1, await topics.RedriveAsync("c", "g"));
            }
        }

        Assert.Equal(Deliveries, seen);
        Assert.True(await topics.ListGroupsAsync("c") is [{ Position: 3, Lag: 0, Members: [], Options.MaxAttempts: 2 }]);
        await topics.SeekAsync("c", "g", TopicStart.Last);
        await using var member = topics.ReceiveAsync("c", "g", null, _patience.Token).GetAsyncEnumerator();
        Assert.True(await member.MoveNextAsync());
        await member.Current.DeadLetterAsync("never");
        await topics.DeleteGroupAsync("c", "g");
        Assert.Equal(ErrorCodes.NotFound, (await Assert.ThrowsAsync<ActorClusterException>(() => member.MoveNextAsync().AsTask())).Code);
    }

    [Fact]
    public async Task Members_that_take_one_event_at_a_time_leave_the_others_to_idle_members()
    {
        var topics = node.Node.Api.Topics;
        await node.CallAsync(201, "POST jobs/events", """{"events": [1, 2, 3]}""");
        await using var embedded = topics.ReceiveAsync("jobs", "g", maxEvents: 1).GetAsyncEnumerator(_patience.Token);
        await using var remote = node.Client.Topics.ReceiveAsync("jobs", "g", maxEvents: 1).GetAsyncEnumerator(_patience.Token);
        Assert.True(await embedded.MoveNextAsync() && await remote.MoveNextAsync());
        Assert.True(await node.Node.Topics.ListGroupsAsync("jobs") is [{ Members: [{ Held: 1 }, { Held: 1 }] }]);
    }

    [Theory]
    [InlineData("embedded")]
    [InlineData("client")]
    public async Task An_exclusive_member_releases_events_that_it_got_again_after_a_seek(string topic)
    {
        var topics = topic.EndsWith("client") ? node.Client.Topics : node.Node.Api.Topics;
        await node.CallAsync(201, $"POST {topic}/events", "1");
        var acknowledgements = topics.ConsumeAsync(topic, "g", _patience.Token).Select(each => (Func<Task>)(() => each.AcknowledgeAsync()));
        await using (var member = acknowledgements.GetAsyncEnumerator())
        {
            Assert.True(await member.MoveNextAsync());
            await member.Current();
            await topics.SeekAsync(topic, "g", TopicStart.First);
            Assert.True(await member.MoveNextAsync());
        }

        var next = await node.CallAsync(200, $"POST {topic}/groups/g/fetch", """{"member": "next"}""");
        Assert.True(next.GetProperty("busyUntil") is var until && (until.ValueKind == JsonValueKind.Null
            || until.GetDateTimeOffset() < DateTimeOffset.UtcNow.AddSeconds(1)), $"{next}");
    }

    [Theory]
    [InlineData("forward-embedded")]
    [InlineData("forward-client")]
    public async Task An_exclusive_member_drops_the_events_that_a_seek_has_passed(string topic)
    {
        var topics = topic.EndsWith("client") ? node.Client.Topics : node.Node.Api.Topics;
        await node.CallAsync(201, $"POST {topic}/events", """{"events": [1, 2, 3, 4]}""");
        var events = topics.ConsumeAsync(topic, "g").Select(each => (each.Offset, (Func<Task>)(() => each.AcknowledgeAsync())));
        await using IAsyncEnumerator<(long Offset, Func<Task> Acknowledge)> member = events.GetAsyncEnumerator(_patience.Token);
        Assert.True(await member.MoveNextAsync());
        await topics.SeekAsync(topic, "g", TopicStart.Last);
        await member.Current.Acknowledge();
        Assert.True(await member.MoveNextAsync());
        Assert.Equal(4, member.Current.Offset);
    }

    [Theory]
    [InlineData("extend-embedded")]
    [InlineData("extend-client")]
    public async Task An_extension_shortens_no_other_hold_and_fails_once_its_own_event_is_lost(string topic)
    {
        var topics = topic.EndsWith("client") ? node.Client.Topics : node.Node.Api.Topics;
        await topics.ConfigureGroupAsync(topic, "g", new() { RedeliverAfterMs = 600_000 });
        await node.CallAsync(201, $"POST {topic}/events", """{"events": [1, 2]}""");
        var extensions = topics.ReceiveAsync(topic, "g").Select(each => (Func<TimeSpan, Task>)(time => each.ExtendAsync(time)));
        await using var member = extensions.GetAsyncEnumerator(_patience.Token);
        Assert.True(await member.MoveNextAsync());

        await member.Current(TimeSpan.FromMilliseconds(1));
        await Eventually.HoldsAsync("it expires", async () => await topics.ListGroupsAsync(topic) is not [{ Members: [{ Held: 2 }] }]);

        Assert.True(await topics.ListGroupsAsync(topic) is [{ Members: [{ Held: 1 }] }]);
        Assert.Contains("does not hold offset 1", (await Record.ExceptionAsync(() => member.Current(TimeSpan.FromHours(1))))?.Message);
    }

    [Fact]
    public async Task A_put_and_its_events_happen_together_or_not_at_all()
    {
        EventBatch[] embedded = [new("p", [new("", "embedded", "1")])];
        EventBatch[] remote = [new("p", [new("", "client", "2") { Headers = new Dictionary<string, string> { ["Name"] = "v" } }])];
        Assert.True(await node.Node.Api.Topics.PutAndPublishAsync("k", "1"u8.ToArray(), 0, embedded));
        Assert.False(await node.Client.Topics.PutAndPublishAsync("k", "2", 0, remote));
        Assert.True(await node.Client.Topics.PutAndPublishAsync("k", "2", 1, remote));
        Assert.False(await node.Node.Api.Topics.PutAndPublishAsync("k", "3"u8.ToArray(), 1, embedded));
        var last = await node.Client.Topics.SubscribeFromAsync("p", TopicStart.Last, _patience.Token).FirstAsync();
        Assert.Equal((2, "client", "v"), (last.Offset, last.Key, last.Headers["Name"]));
    }

    [Fact]
    public async Task A_subscriber_that_retention_overtakes_is_told_the_first_offset()
    {
        await node.Client.Topics.ConfigureAsync("s", new() { MaxEvents = 1 });
        EventBatch two = new("s", [new("", "", "1"), new("", "", "2")]);
        await node.Client.Topics.PublishAllAsync([two, two with { Topic = "s2" }]);
        await using var embedded = node.Node.Api.Topics.SubscribeFromAsync("s", TopicStart.First, _patience.Token).GetAsyncEnumerator();
        await using var remote = node.Client.Topics.SubscribeFromAsync("s", TopicStart.First, _patience.Token).GetAsyncEnumerator();
        Assert.True(await embedded.MoveNextAsync() && await remote.MoveNextAsync());
        await node.Client.Topics.PublishAllAsync([two with { ExpectedLastOffset = 2 }]);
        Assert.EndsWith("there is 4", (await Assert.ThrowsAsync<ActorClusterException>(() => embedded.MoveNextAsync().AsTask())).Message);
        Assert.EndsWith("there is 4", (await Assert.ThrowsAsync<ActorClusterException>(() => remote.MoveNextAsync().AsTask())).Message);
        Assert.Contains(await node.Client.Topics.ListAsync(), topic => topic is { Topic: "s2", Events: 2 });
    }
}
