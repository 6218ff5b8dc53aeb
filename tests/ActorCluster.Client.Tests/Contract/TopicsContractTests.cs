using System.Diagnostics;
using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class TopicsContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_subscriber_gets_an_event_with_its_trace_until_it_is_canceled(Transport transport)
    {
        var topics = Over(transport).Topics;
        using var stop = new CancellationTokenSource();
        await using var events = topics.SubscribeAsync(Name, from: 1, stop.Token).GetAsyncEnumerator();
        var first = NextAsync(events);
        using var trace = new Activity("order").SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start();
        var placed = Placed(7) with { MessageId = "m", Headers = new Dictionary<string, string> { ["by"] = "Zoë" } };
        Assert.Equal((1, 1), (await topics.PublishAsync(Name, placed), await topics.PublishAsync(Name, placed)));

        var seen = await first;
        Assert.Equal((new Order("lamp", 7), "Zoë", trace.TraceId), (seen.DataAs<Order>(), seen.Headers["by"], seen.TraceContext.TraceId));
        var waiting = NextAsync(events);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Theory, BothTransports]
    public async Task A_read_filters_pages_and_ends_where_the_topic_ended(Transport transport)
    {
        var topics = Over(transport).Topics;
        Assert.Empty(await topics.ReadAsync(Name).ToListAsync());
        await topics.PublishAsync(Name, [.. Enumerable.Range(1, 1200).Select(Placed)]);
        Assert.Equal(1100, (await topics.ReadAsync(Name, key: "order & 1100").SingleAsync()).Offset);
        Assert.Equal(1200, (await topics.ReadAsync(Name, TopicStart.Last).SingleAsync()).Offset);
        Assert.Empty(await topics.ReadAsync(Name, type: "paid").ToListAsync());

        var count = 0;
        await foreach (var each in topics.ReadAsync(Name))
        {
            Assert.Equal(++count, each.Offset);
            await (count == 1 ? topics.PublishAsync(Name, Placed(0)) : Task.CompletedTask);
        }

        Assert.Equal(1200, count);
        Assert.Equal(1201, (await topics.SubscribeAsync(Name).ElementAtAsync(1200)).Offset);
    }

    [Theory, BothTransports]
    public async Task Retention_removes_events_and_tells_their_readers(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.PublishAsync(Name, [Placed(1), Placed(2), Placed(3)]);
        await topics.ConfigureAsync(Name, new TopicSettings { MaxEvents = 1 });
        await topics.UpdateAsync(Name, new() { MaxBytes = 9999 });
        Assert.True(await topics.GetAsync(Name) is { FirstOffset: 3, Events: 1, Options: { MaxEvents: 1, MaxBytes: 9999 } });
        Assert.Equal(3, (await topics.SubscribeFromAsync(Name, TopicStart.First).FirstAsync()).Offset);
        await AssertRefusedAsync(ErrorCodes.Compacted, () => topics.SubscribeAsync(Name).FirstAsync().AsTask());
        await AssertRefusedAsync(ErrorCodes.Compacted, () => topics.ReadAsync(Name, TopicStart.Offset(2)).FirstAsync().AsTask());

        Assert.Contains(await topics.ListAsync(), topic => topic.Topic == Name);
        await topics.DeleteAsync(Name);
        Assert.Null(await topics.GetAsync(Name));
    }

    [Theory, BothTransports]
    public async Task A_group_redelivers_refused_and_redriven_events(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.ConfigureGroupAsync(Name, "g", new GroupSettings { MaxAttempts = 9 });
        await topics.PublishAsync(Name, Placed(1));
        await using var events = topics.ReceiveAsync(Name, "g").GetAsyncEnumerator();
        await (await NextAsync(events)).RefuseAsync("busy", TimeSpan.Zero);
        Assert.Equal(2, (await NextAsync(events)).Delivery);
        await events.Current.ExtendAsync();
        await events.Current.DeadLetterAsync("broken");
        Assert.Equal(1, await topics.RedriveAsync(Name, "g"));
        await (await NextAsync(events)).AcknowledgeAsync();
        Assert.True(await topics.GetGroupAsync(Name, "g") is { Lag: 0, DeadLetters: 0, Options.MaxAttempts: 9 });
    }

    [Theory, BothTransports]
    public async Task An_exclusive_group_is_moved_and_deleted(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.PublishAsync(Name, Placed(1));
        await foreach (var each in topics.ConsumeAsync(Name, "g").Take(1))
        {
            await each.AcknowledgeAsync();
        }

        Assert.Equal(1, (await topics.ListGroupsAsync(Name)).Single().Position);
        await topics.SeekAsync(Name, "g", TopicStart.First);
        Assert.Equal(0, (await topics.GetGroupAsync(Name, "g"))?.Position);
        await topics.DeleteGroupAsync(Name, "g");
        Assert.Null(await topics.GetGroupAsync(Name, "g"));
    }

    [Theory, BothTransports]
    public async Task A_refused_publish_throws_and_stores_nothing(Transport transport)
    {
        var topics = Over(transport).Topics;
        foreach (var invalid in new[] { "billing/invoices", "", "..", "a b?", "zoë%2F", "a\0b", new string('x', 70_000) })
        {
            await AssertRefusedAsync(ErrorCodes.Invalid, () => topics.PublishAsync(invalid, Placed(1)));
        }

        Assert.Contains("'a/b'", (await Assert.ThrowsAnyAsync<ActorClusterException>(() => topics.PublishAsync("a/b", Placed(1)))).Message);
        await AssertRefusedAsync(ErrorCodes.TooLarge, () => topics.PublishAsync(Name, NewEvent.Of("", "", new string('x', 2_000_000))));
        await AssertRefusedAsync(ErrorCodes.Conflict, () => topics.PublishAllAsync([new(Name, [Placed(1)]), new("b", [Placed(2)], 5)]));
        Assert.False(await topics.PutAndPublishAsync(Name, "v", version: 3, [new(Name, [Placed(1)])]));
        Assert.Null(await topics.GetAsync(Name));
    }

    [Theory, BothTransports]
    public async Task A_projection_is_queried_and_controlled(Transport transport)
    {
        var cluster = Over(transport);
        var sold = NewEvent.Of("sold", "", new Order(Name, 21));
        await cluster.Topics.PublishAsync("sales", [sold, sold]);
        var table = await cluster.ReadModels.QueryAsync("SELECT * FROM sales WHERE item = $item", new { item = Name });
        Assert.Equal([new Order(Name, 42)], table.As<Order>());

        Assert.Equal("paused", (await cluster.ReadModels.PauseAsync("sales")).ReadModels.Single().State);
        Assert.NotEqual("paused", (await cluster.ReadModels.ResumeAsync("sales")).ReadModels.Single().State);
        await AssertRefusedAsync(ErrorCodes.Invalid, () => cluster.QueryAsync("SELECT nothing FROM nowhere"));
        await AssertRefusedAsync(ErrorCodes.NotFound, () => cluster.ReadModels.RebuildAsync(Name));
    }

    private static NewEvent Placed(int total) => NewEvent.Of("placed", $"order & {total}", new Order("lamp", total));
}
