using ActorCluster.MultiNode.Tests.Services;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

[Long]
public sealed class ServicePageTests(Chromium browser) : VisitService, IClassFixture<Chromium>
{
    [FactNeeding("chromium")]
    public async Task The_page_shows_each_instance_with_its_problem_and_retires_a_service_that_is_down()
    {
        var crashing = await StartAsync(PageHost.Markup);
        await WhenInstanceIsAsync(PageHost.Markup, "working");
        Abandon(crashing);
        PassSilenceTimeout();
        var gone = await WhenInstanceIsAsync(PageHost.Markup, "gone");
        var hosts = await Task.WhenAll(StartAsync("1.0"), StartAsync("1.1", hasDatabase: false));
        var working = await WhenInstanceIsAsync("1.0", "working");
        var failing = await WhenInstanceIsAsync("1.1", "failing");

        var page = await browser.OpenAsync($"http://{Node.Http}");
        await page.FollowAsync($"{failing} of service 'visits' is failing");
        await Expect(CellOf(page, working, "State")).ToHaveTextAsync("working");
        await Expect(CellOf(page, working, "Parts")).ToContainTextAsync("greetings of visits");
        await Expect(CellOf(page, failing, "State")).ToHaveTextAsync("failing");
        await Expect(CellOf(page, failing, "Parts")).ToContainTextAsync("the database of VisitDb does not exist");
        await Expect(CellOf(page, gone, "State")).ToHaveTextAsync("gone");
        await Expect(CellOf(page, gone, "Build")).ToContainTextAsync(PageHost.Markup);
        await page.GetByText("Owns 2 names").ClickAsync();
        await Expect(page.GetByText("group 'greetings' of topic 'visits'")).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Retire…" })).ToHaveCountAsync(0);

        await Task.WhenAll(hosts.Select(StopAsync));
        PassSilenceTimeout();
        await page.ShowsAsync("has no working instance");
        await page.PushAsync("Retire…");
        await page.ConfirmAsync();
        await page.ShowsAsync("No application has called AddActorClusterService.");
        await browser.ClosePagesAsync();
    }

    private static ILocator CellOf(IPage page, string instance, string column) =>
        page.GetByRole(AriaRole.Row).Filter(new() { HasText = instance }).Locator($"td[data-title={column}]");
}
