using Microsoft.Playwright;
using Xunit;
using static ActorCluster.MultiNode.Tests.Page.PageHost;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The search box and the search of a topic, in a browser.</summary>
[Long]
public sealed class SearchPageTests(PageHost host, Chromium browser) : IClassFixture<PageHost>, IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Offsets = "[data-title=Offset]";

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => browser.ClosePagesAsync();

    [FactNeeding("chromium")]
    public async Task The_box_finds_an_id_everywhere_and_shows_markup_as_text()
    {
        await host.AddOrderAsync("shop", "1050");
        var page = await browser.OpenAsync(host.Own);
        await EnterAsync(page, "Find an ID", " 1050 ");
        foreach (var kind in new[] { "Keys", "Streams", "Events", "Dead letters", "Workflows", "Sagas" })
        {
            await page.ShowsAsync("shop-1050", $"section[aria-label='{kind}']");
        }

        await page.ShowsAsync("failed in billing", "[aria-label=Events]");
        await EnterAsync(page, "Find an ID", Markup);
        await page.ShowsAsync(Markup, "h1");
        await page.ShowsAsync(Markup, "[aria-label='Dead letters'] .error");
        await page.ShowsAsync("shop-1050", "[aria-label=Workflows]");
        await Expect(page.Locator("main img")).ToHaveCountAsync(0);

        await EnterAsync(page, "Find an ID", "hop-10");
        await page.ShowsAsync("Nothing was found.");
        await page.FollowAsync("Any part");
        await page.FollowAsync("shop #1");
        await Expect(page).ToHaveURLAsync($"{host.Own}/#/explain?topic=shop&offset=1");
    }

    [FactNeeding("chromium")]
    public async Task The_box_says_how_far_it_has_looked_and_the_topic_continues_from_there()
    {
        await PublishAsync("long", Enumerable.Repeat("\"needle\"", 120));
        var page = await browser.OpenAsync($"{host.Own}/#/find?q=needle");
        await page.FollowAsync("Search 70 older");
        await page.ShowsAsync("Stopped: 50 found in 50 of 70 events.");
        await page.PushAsync("Continue");
        await page.ShowsAsync("Done: 70 found in 70 events.");
        await Expect(page.Locator(Offsets)).ToHaveTextAsync(Enumerable.Range(1, 70).Reverse().Select(offset => $"#{offset}"));
    }

    [FactNeeding("chromium")]
    public async Task A_filter_stays_in_the_address_and_its_tail_misses_nothing_while_it_is_stopped()
    {
        string[] events = ["""{"n": 1, "to": "a and b"}""", """{"n": 2, "to": "a and b"}""", """{"n": 3}"""];
        await PublishAsync("live", events);
        var page = await browser.OpenAsync($"{host.Own}/#/topic?name=live&since=1h");
        await EnterAsync(page, "Where", "n > 1");
        await page.ShowsAsync("expected a path");
        await EnterAsync(page, "Where", "$.n > 1 and $.to = 'a and b'");
        await page.ShowsAsync("Done: 1 found");
        await page.ReloadAsync();
        await page.Locator("[name=order]").SelectOptionAsync("live");
        await page.PushAsync("Search");
        await page.ShowsAsync("Following: 1 found");
        await PublishAsync("live", events);
        await page.ShowsAsync("Following: 2 found");

        await page.PushAsync("Stop");
        await PublishAsync("live", events);
        await page.ShowsAsync("Last offset9");
        await page.ShowsAsync("Stopped: 2 found");
        await page.PushAsync("Continue");
        await Expect(page.Locator(Offsets)).ToHaveTextAsync(["#8", "#5", "#2"]);
    }

    private static async Task EnterAsync(IPage page, string label, string text)
    {
        await page.GetByLabel(label).FillAsync(text);
        await page.Keyboard.PressAsync("Enter");
    }

    private async Task PublishAsync(string topic, IEnumerable<string> data)
    {
        var events = string.Join(',', data.Select(each => $$"""{"data": {{each}} }"""));
        await host.PostAsync($"/v1/topics/{topic}/events?envelope=true", $$"""{"events": [{{events}}]}""");
    }
}
