using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class SearchContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task Events_are_found_by_key_type_time_header_and_content(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.PublishAsync(Name,
        [
            new("order.placed", "a&1", """{"total":5,"name":"Jos\u00e9"}"""),
            new("order.paid", "a&10", """{"total":100}""") { Headers = new Dictionary<string, string> { ["region"] = "north" } },
            new("note", "", "not JSON: JOSÉ") { IsBinary = true, MessageId = "m-7" },
        ]);
        var at = (await topics.ReadAsync(Name).FirstAsync()).At.ToOffset(TimeSpan.FromHours(2));

        Assert.Equal("1", await FindAsync(new() { Key = "a&1" }));
        Assert.Equal("3", await FindAsync(new() { Key = "" }));
        Assert.Equal("3 1", await FindAsync(new() { Text = "josé", Backwards = true }));
        Assert.Equal("2", await FindAsync(new() { Text = "north" }));
        Assert.Equal("3", await FindAsync(new() { Text = "m-7" }));
        Assert.Equal("1 2", await FindAsync(new() { Filter = new() { Types = ["order.*"] } }));
        Assert.Equal("2", await FindAsync(new() { Filter = new() { Where = ["$.total >= 5", "@headers.region = 'north'"] } }));
        Assert.Equal("2", await FindAsync(new() { Since = at, FromOffset = 2, ToOffset = 2 }));
        Assert.Equal("", await FindAsync(new() { Until = at }));
        var byName = await topics.SearchAsync(Name, new() { Filter = new() { Where = ["$.total = 'Huge'"] } }).SingleAsync();
        Assert.Contains("give the enum's number", Assert.Single(byName.Warnings));

        async Task<string> FindAsync(EventSearch search) =>
            string.Join(' ', await topics.SearchAsync(Name, search).SelectMany(page => page.Events).Select(e => e.Offset).ToListAsync());
    }

    [Theory, BothTransports]
    public async Task A_continued_search_keeps_its_end_and_reports_what_retention_has_removed(Transport transport)
    {
        var topics = Over(transport).Topics;
        await topics.PublishAsync(Name, [.. Enumerable.Repeat(new NewEvent("", "", "1"), 600)]);
        var first = await topics.SearchAsync(Name, new()).FirstAsync();
        Assert.Equal((500, 100), (first.Scanned, first.Remaining));
        await topics.PublishAsync(Name, new NewEvent("", "", "1"));
        await topics.UpdateAsync(Name, new() { MaxEvents = 3 });

        var rest = await topics.SearchAsync(Name, new() { Cursor = first.Cursor }).SingleAsync();
        Assert.Equal([599, 600], rest.Events.Select(each => each.Offset));
        Assert.Equal(["offsets 501 to 598 were removed before the search reached them"], rest.Warnings);
    }

    [Theory]
    [InlineData(Transport.InProcess, null, 3)]
    [InlineData(Transport.Network, null, 3)]
    [InlineData(Transport.Network, 1, 1)]
    [InlineData(Transport.Network, 4, 4)]
    public async Task A_live_tail_gives_matches_from_its_start_until_it_is_canceled(Transport transport, int? from, long expected)
    {
        var topics = Over(transport).Topics;
        await topics.PublishAsync(Name, new NewEvent("", "a", "1"));
        using var stop = new CancellationTokenSource();
        var search = new EventSearch { Key = "a", Follow = true, FromOffset = from };
        await using var tail = topics.SearchAsync(Name, search, stop.Token).GetAsyncEnumerator();
        List<FoundEvent> found = [.. (await NextAsync(tail)).Events];
        var publishing = topics.PublishAsync(Name, [new("", "b", "2"), new("", "a", "3"), new("", "a", "4")]);
        while (found is not [.., { Offset: 4 }])
        {
            found.AddRange((await NextAsync(tail)).Events);
        }

        await publishing;
        Assert.Equal(expected, found[0].Offset);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => NextAsync(tail));
    }

    [Fact]
    public async Task A_search_that_cannot_be_right_is_refused()
    {
        var topics = Over(Transport.Network).Topics;
        await AssertRefusedAsync(ErrorCodes.NotFound, () => SearchAsync(new()));
        await topics.PublishAsync(Name, new NewEvent("", "", "1"));

        await AssertRefusedAsync(ErrorCodes.Invalid, () => SearchAsync(new() { Filter = new() { Where = ["total > 1"] } }));
        await AssertRefusedAsync(ErrorCodes.Invalid, () => SearchAsync(new() { Follow = true, Backwards = true }));
        await AssertRefusedAsync(ErrorCodes.Invalid, () => SearchAsync(new() { FromOffset = 9, ToOffset = 1, Backwards = true }));
        await AssertRefusedAsync(ErrorCodes.Invalid, () => SearchAsync(new() { Cursor = "1-" }));
        await AssertRefusedAsync(ErrorCodes.FutureRevision, () => SearchAsync(new() { Cursor = "1-2" }));
        await AssertRefusedAsync(ErrorCodes.FutureRevision, () => SearchAsync(new() { Cursor = "3-", Follow = true }));

        async Task SearchAsync(EventSearch search) => await topics.SearchAsync(Name, search).FirstAsync();
    }
}
