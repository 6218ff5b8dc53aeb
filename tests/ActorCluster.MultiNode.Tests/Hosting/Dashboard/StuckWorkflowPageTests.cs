using ActorCluster.MultiNode.Tests.Workflows;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

[Long]
public sealed class StuckWorkflowPageTests(PageHost host, Chromium browser) : IClassFixture<PageHost>, IClassFixture<Chromium>
{
    private const string Waits = "[aria-label='Waits for']";
    private const string Status = "h1 + .badge";

    [FactNeeding("chromium")]
    public async Task Five_stuck_instances_are_diagnosed_and_moved_on()
    {
        await using var workflows = await StuckWorkflows.StartAsync($"{host.Node.Settings.Self.Client}");
        await workflows.StartAllAsync();
        var page = await browser.OpenAsync($"{host.Own}/#/workflows");
        await page.ShowsAsync("activity 'Chrage', which no connected worker offers", Row("misspelled"));
        await page.ShowsAsync("activity 'Hangs', running on worker 127.0.0.1", Row("hung"));
        await page.ShowsAsync($"has failed 3 times, last with System.IO.IOException: {StuckWorkflows.Error}", Row("retrying"));
        await page.ShowsAsync("has received the event 'aproved' and has taken no step since", Row("event"));
        await page.ShowsAsync("the lock of entity '@account@7', which is locked by instance 'holder'", Row("locked"));

        await page.FollowAsync("Overview");
        await page.ShowsAsync("no connected worker offers activity 'Chrage'", ".concerns");
        await page.GotoAsync($"{host.Own}/#/workers");
        await page.ShowsAsync("activity 'Chrage'", "[aria-label=Queues]");
        await page.FollowAsync("Overview");
        await page.Locator(".concerns").GetByText("keeps retrying").ClickAsync();
        await Expect(page.Locator("tbody tr")).ToHaveCountAsync(1);
        await page.Locator("tbody").GetByRole(AriaRole.Link).ClickAsync();
        await page.ShowsAsync("a retry", Waits);
        await Expect(page.Locator(".timeline .badge")).ToHaveTextAsync(["retrying", "3 failed attempts"]);
        await page.ShowsAsync("2 earlier attempts", ".timeline");
        await ConfirmAsync(page, "Skip", "Result", "\"by hand\"");
        await page.ShowsAsync("by hand", "[aria-label=Output]");

        await page.GotoAsync($"{host.Own}/#/workflow?id=misspelled");
        await ConfirmAsync(page, "Fail", "Reason", "no such activity");
        await page.ShowsAsync("failed", Status);
        await page.GotoAsync($"{host.Own}/#/workflow?id=hung");
        await ConfirmAsync(page, "Retry");
        await Eventually.HoldsAsync("it runs again", () => workflows.Calls.Count(call => call == "hung Hangs") == 2);

        await page.GotoAsync($"{host.Own}/#/workflow?id=locked");
        await page.ShowsAsync("the lock", Waits);
        await page.Locator(Waits).GetByRole(AriaRole.Link, new() { Name = "@account@7" }).ClickAsync();
        await page.ShowsAsync("5", "[aria-label=State]");
        await page.Locator("dl").GetByRole(AriaRole.Link, new() { Name = "holder" }).ClickAsync();
        await Expect(page.Locator(".timeline h3")).ToHaveTextAsync(["lock of @account@7", "Add of @account@7"]);
        await Expect(page.Locator(".timeline .badge")).ToHaveTextAsync(["completed", "completed"]);
        await ConfirmAsync(page, "Cancel");
        await page.ShowsAsync("terminated", Status);
        Assert.Contains("holder Undo", workflows.Calls);
        await page.GotoAsync($"{host.Own}/#/entities?locked=true");
        await page.ShowsAsync("locked", Row("@account@7"));

        await page.GotoAsync($"{host.Own}/#/workflows?status=running");
        await page.PushAsync("Terminate all…");
        await page.ShowsAsync("This would change 3 of 3 matching instances.", "dialog");
        await page.ConfirmAsync();
        await page.ShowsAsync("Changed 3 of 3", "#toast");
        await page.ShowsAsync("No instance matches.");
        await browser.ClosePagesAsync();
    }

    [FactNeeding("chromium")]
    public async Task A_wait_for_a_state_links_to_its_stream()
    {
        await using var workflows = await StuckWorkflows.StartAsync($"{host.Node.Settings.Self.Client}");
        await workflows.StartJobAsync("waiting", "state");
        var page = await browser.OpenAsync($"{host.Own}/#/workflow?id=waiting");

        await page.ShowsAsync($"a state of stream '{StuckWorkflows.Error}' in topic 'doors'", Waits);
        await page.Locator(Waits).GetByRole(AriaRole.Link).ClickAsync();

        await Expect(page.GetByLabel("Key")).ToHaveValueAsync(StuckWorkflows.Error);
        await workflows.Client.TerminateInstanceAsync("waiting");
        await workflows.Client.PurgeInstanceAsync("waiting");
        await browser.ClosePagesAsync();
    }

    private static string Row(string id) => $"tr[data-key='{id}']";

    private static async Task ConfirmAsync(IPage page, string button, string? field = null, string value = "")
    {
        await page.PushAsync($"{button}…");
        await (field is null ? Task.CompletedTask : page.GetByLabel(field).FillAsync(value));
        await page.ConfirmAsync();
    }
}
