using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class RoutingContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_waiting_member_gets_filtered_and_delayed_events_once_its_group_is_resumed(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.ConfigureGroupAsync(Name, "g", new() { Filter = new() { Types = ["order.*"], Where = ["$ > 1"] } });
        await topics.UpdateGroupAsync(Name, "g", new() { MaxAttempts = 3 });
        await topics.PauseGroupAsync(Name, "g");
        await using var events = topics.ReceiveAsync(Name, "g").GetAsyncEnumerator();
        var first = NextAsync(events);
        await topics.PublishAsync(Name, [new("order.placed", "a", "1"), new("other", "b", "2"), new("order.paid", "c", "3")]);
        await topics.PublishLaterAsync(Name, new("order.late", "d", "9"), DateTimeOffset.UtcNow.AddDays(1));
        Assert.True(await topics.GetGroupAsync(Name, "g") is { Paused: true, Position: 2, Options.Filter.Types: ["order.*"] });
        Assert.Equal(1, (await topics.GetAsync(Name))?.Delayed);

        await topics.ResumeGroupAsync(Name, "g");
        Assert.Equal("c", (await first).Key);
        (await first).Acknowledge();
        await topics.PublishLaterAsync(Name, new("order.soon", "c", "4"), TimeSpan.FromMilliseconds(50));
        Assert.Equal("order.soon", (await NextAsync(events)).Type);
        var wrong = new GroupSettings { Filter = new() { Where = ["$ >"] } };
        await AssertRefusedAsync(ErrorCodes.Invalid, () => topics.UpdateGroupAsync(Name, "g", wrong));
    }

    [Theory, BothTransports]
    public async Task Binary_data_reaches_every_kind_of_reader_unchanged(Transport transport)
    {
        var topics = Over(transport).Topics;
        byte[][] sent = [[0xFF, 0, 0x80], [.. " 1 "u8], []];
        await topics.PublishAsync(Name, [.. sent.Select(data => new NewEvent("", "", data) { IsBinary = true })]);
        IAsyncEnumerable<Event>[] readers = [topics.ReadAsync(Name), topics.SubscribeAsync(Name), topics.ReceiveAsync(Name, "g")];
        foreach (var reader in readers)
        {
            Assert.Equal(sent, await reader.Take(sent.Length).Select(each => each.RawData.Span.ToArray()).ToListAsync());
        }
    }

    [Theory, BothTransports]
    public async Task Acknowledgements_in_the_background_are_stored_before_the_member_leaves(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.PublishAsync(Name, [.. Enumerable.Range(0, 700).Select(number => NewEvent.Of("", $"{number % 90}", number))]);
        List<ReceivedEvent> seen = [];
        await foreach (var each in topics.ReceiveAsync(Name, "g").Take(700))
        {
            seen.Add(each);
            each.Acknowledge();
        }

        Assert.All(seen.GroupBy(each => each.Key), same => Assert.Equal(same.OrderBy(each => each.Offset), same));
        Assert.True(await topics.GetGroupAsync(Name, "g") is { Position: 700, Members: [] });
    }
}
