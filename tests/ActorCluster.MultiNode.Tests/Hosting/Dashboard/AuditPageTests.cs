using Xunit;
using static ActorCluster.MultiNode.Tests.Page.PageHost;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

[Long]
public sealed class AuditPageTests(PageHost host, Chromium browser) : IClassFixture<PageHost>, IClassFixture<Chromium>
{
    [FactNeeding("chromium")]
    public async Task The_trail_is_searched_and_shows_markup_as_text()
    {
        await host.PostAsync("/v3/auth/role/add", """{"name": "clerk"}""");
        await host.PostAsync("/v3/auth/role/add", $$"""{"name": "{{Markup}}"}""");
        var page = await browser.OpenAsync(host.Own);
        await page.FollowAsync("Audit");
        await page.ShowsAsync("onerror=alert(1)");

        await page.GetByLabel("Text").FillAsync("clerk");
        await page.PushAsync("Search");
        await Expect(page.Locator("td[data-title=Target]")).ToHaveTextAsync(["clerk"]);
        await page.FollowAsync("denied");
        await page.ShowsAsync("No record matches.");
        await browser.ClosePagesAsync();
    }
}
