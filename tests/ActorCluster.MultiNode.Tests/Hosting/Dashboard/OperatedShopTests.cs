using System.Text.RegularExpressions;
using ActorCluster.Client.Administration;
using ActorCluster.MultiNode.Tests.Services;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>A support engineer operates a shop in a browser. With <c>-e PICTURES=FOLDER</c>, the tests save what the pages show.</summary>
[Long]
public sealed class OperatedShopTests(Chromium browser, OperatedShop shop)
    : IClassFixture<Chromium>, IClassFixture<OperatedShop>, IAsyncLifetime
{
    private const string Healthy = "Nothing needs attention.";
    private const string Letters = "#/dead-letters?topic=orders&group=receipts";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await shop.RepairAsync();
        await browser.ClosePagesAsync();
    }

    [FactNeeding("chromium", "postgres")]
    public async Task A_space_that_a_write_has_woken_is_healthy_at_each_node()
    {
        await WhenHealthyAsync();
        await shop.RunAsync("space", "create", "outlet");
        await AssertHealthyAfterWriteAsync();
        await Eventually.HoldsAsync("the space sleeps", async () => (await shop.RunAsync("space", "list")).Contains("sleep"));

        await AssertHealthyAfterWriteAsync();

        async Task AssertHealthyAfterWriteAsync()
        {
            foreach (var dashboard in shop.Dashboards)
            {
                await shop.RunAsync("kv", "put", "k", "v", "--space", "outlet");
                await (await LogInAsync($"{dashboard}?space=outlet", "root", shop.Password)).ShowsAsync(Healthy);
            }

            await browser.ClosePagesAsync();
        }
    }

    [FactNeeding("chromium", "postgres")]
    public async Task Only_open_dead_letters_are_listed_and_an_outdated_page_says_that_none_was_left()
    {
        await WhenHealthyAsync();
        await PlaceWithBadAddressesAsync("71", "72", "73");
        var page = await OpenAsync(Letters);
        await page.ShowsAsync("3 dead letters are open.");
        await SaveAsync(page, "dead-letters");
        var outdated = await OpenAsync(Letters);
        await outdated.ShowsAsync("3 dead letters are open.");
        await outdated.PushAsync("Pause");
        var alsoOutdated = await OpenAsync(Letters);
        await alsoOutdated.PushAsync("Discard all…");
        shop.BadAddresses.Clear();

        await HandleAsync(page, "71", "Redrive", "1 dead letter is back in the group.");
        await HandleAsync(page, "72", "Discard", "1 dead letter is discarded.");
        await GoAsync(page, "#/topic?name=orders");
        await page.GetByRole(AriaRole.Link, new() { Name = "1 show" }).ClickAsync();
        await page.ShowsAsync("1 dead letter is open.");
        await Expect(page.Locator("main tbody tr")).ToContainTextAsync(["73"]);
        await Expect(page.Locator("main tbody tr")).ToHaveCountAsync(1);
        Assert.Single((await shop.RunAsync("group", "dead-letters", "orders", "receipts")).Split('\n'), line => line.Contains("mail"));

        await HandleAsync(page, "73", "Discard", "1 dead letter is discarded.");
        await outdated.PushAsync("Redrive all…");
        await outdated.PushAsync("Redrive them");
        await outdated.ShowsAsync("Nothing has changed: none was left", "#toast");
        await alsoOutdated.PushAsync("Discard them");
        await alsoOutdated.ShowsAsync("Nothing has changed: none was left", "#toast");
        Assert.Contains("none was left", await shop.RunAsync("group", "redrive", "orders", "receipts"));

        static async Task HandleAsync(IPage page, string order, string action, string report)
        {
            await page.Locator($"tr:has(a:text-is('{order}')) button:text-is('{action}…')").ClickAsync();
            await page.PushAsync($"{action} the event");
            await page.ShowsAsync(report, "#toast");
        }
    }

    [FactNeeding("chromium", "postgres")]
    public async Task A_failing_bank_gives_one_warning_a_retry_waits_for_the_circuit_and_a_skip_is_marked()
    {
        const string Held = "8 calls of activity 'Charge' wait behind open circuits";
        const string Reason = "Paid by bank transfer";
        await WhenHealthyAsync();
        shop.IsBankDown = true;
        await shop.PlaceAsync(Enumerable.Range(81, 8).Select(order => $"{order}"));
        var page = await OpenAsync("");
        await page.ShowsAsync(Held, ".concerns");
        await Expect(page.Locator(".concerns li")).ToHaveCountAsync(1);
        await SaveAsync(page, "overview");
        await page.ShowsAsync(await Eventually.GetAsync("the status has one warning", async () =>
            Regex.Matches(await shop.RunAsync("status"), " warns?: (.*)") is [var only] ? only.Groups[1].Value : null), ".concerns");

        await GoAsync(page, "#/stream?name=orders&key=88");
        await page.ShowsAsync(OperatedShop.BankError, "[aria-label=Workflows]");
        await SaveAsync(page, "unpaid-order");
        await page.Locator("[aria-label=Workflows] a").First.ClickAsync();
        await page.PushAsync("Cancel…");
        await Expect(page.Locator("dialog button")).ToHaveTextAsync(["Keep it running", "Cancel the workflow"]);
        await SaveAsync(page, "dialog");
        await page.PushAsync("Keep it running");
        await page.PushAsync("Retry…");
        await page.PushAsync("Retry the step");
        await page.ShowsAsync("Waits for the circuit", "#toast");
        await SaveAsync(page, "waiting-workflow");
        Assert.Contains("waits for the circuit", await shop.RunAsync("workflow", "retry", "payment-87", "--activity", "Charge"));

        await page.PushAsync("Skip…");
        await page.GetByLabel("Result").FillAsync("true");
        await page.GetByLabel("Reason").FillAsync(Reason);
        await page.PushAsync("Skip the step");
        await page.ShowsAsync($"Skipped by root: {Reason}", ".timeline li:has(h3:text-is('Charge'))");
        await page.ShowsAsync("OrderPaid", ".timeline");
        await Expect(page.Locator(".timeline")).Not.ToContainTextAsync(new Regex(@"actorcluster\.|unchanged"));
        await SaveAsync(page, "workflow");
        await page.FollowAsync("Cause and effect");
        await Expect(page.Locator(".step:has(b:text-is('Charge')) .badge").Last).ToHaveTextAsync("skipped");
        await page.ShowsAsync("by root", ".causes");
        await page.ShowsAsync(Reason, ".causes");
        await SaveAsync(page, "timeline");
        Assert.Matches($"Charge +skipped.*root.*{Reason}", await shop.RunAsync("workflow", "steps", "payment-88"));

        shop.IsBankDown = false;
        await WhenHealthyAsync();
    }

    [FactNeeding("chromium", "postgres")]
    public async Task The_keyboard_alone_finds_an_order_and_redrives_the_dead_letter_that_holds_it()
    {
        await WhenHealthyAsync();
        await PlaceWithBadAddressesAsync("42");
        await shop.PlaceAsync(Enumerable.Range(0, 60).Select(order => $"other-{order}-x"));
        var page = await browser.OpenAsync(shop.Dashboards.First());
        await Expect(page.GetByLabel("User")).ToBeFocusedAsync();
        await page.Keyboard.TypeAsync("root");
        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.TypeAsync($"{shop.Password}\n");
        await page.ShowsAsync("root at", "#session");

        await page.Keyboard.TypeAsync("/42\n");
        await Expect(page.Locator("main tbody tr").First).ToContainTextAsync("42 in orders");
        await page.ShowsAsync("All.", "tr[data-key=events]");
        await Expect(page.Locator("[aria-label=Events]")).Not.ToContainTextAsync("other-4-x");
        await SaveAsync(page, "search");
        await TabToAsync(page, "42");
        await page.ShowsAsync("completed", "[aria-label=Workflows]");
        await page.ShowsAsync(OperatedShop.MailError, "[aria-label='Consumer groups']");
        await page.ShowsAsync("done", "[aria-label=Tables]");
        await page.ShowsAsync("OrderPaid", "[aria-label=Events]");
        await SaveAsync(page, "order");
        Assert.Contains(OperatedShop.MailError, await shop.RunAsync("explain", "stream", "orders", "42"));

        shop.BadAddresses.Clear();
        await TabToAsync(page, "Redrive…");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator("button:focus")).ToHaveTextAsync("Redrive…");
        await page.Keyboard.PressAsync("Enter");
        await page.Keyboard.TypeAsync("The address is corrected");
        await TabToAsync(page, "Redrive the event");
        await Expect(page.Locator("[aria-label='Consumer groups'] .step:has(a:text-is('receipts')) .badge")).ToHaveTextAsync("done");
        await Expect(page.Locator("main")).ToBeFocusedAsync();
    }

    [FactNeeding("chromium", "postgres")]
    public async Task A_user_who_may_read_one_topic_sees_that_topic()
    {
        await WhenHealthyAsync();
        await shop.PlaceAsync("61");
        await shop.RunAsync("topic", "create", "salaries");
        await shop.Root.AddServiceUserAsync("support", "secret", []);
        await shop.Root.Auth.GrantPermissionAsync("support", new(PermittedAccess.Read, "+topics/orders"));

        var page = await LogInAsync(shop.Dashboards.First(), "support", "secret");
        await page.FollowAsync("Topics");

        await Expect(page.Locator("main tbody tr td:first-child")).ToHaveTextAsync(["orders"]);
        await GoAsync(page, "#/stream?name=orders&key=61");
        await page.ShowsAsync("OrderPlaced", "[aria-label=Events]");
        await Expect(page.Locator("main")).Not.ToContainTextAsync("payment-61");
    }

    [FactNeeding("chromium", "postgres")]
    public async Task Each_view_fits_a_screen_of_400_pixels()
    {
        var order = new string('w', 60);
        await WhenHealthyAsync();
        await PlaceWithBadAddressesAsync(order);
        var page = await OpenAsync("");
        await page.SetViewportSizeAsync(400, 800);
        string[] views =
        [
            "#/", $"#/find?q={order}", "#/services", "#/keys", "#/key?key=aw", "#/topics", "#/topic?name=orders", "#/groups", Letters,
            $"#/stream?name=orders&key={order}", "#/tables", "#/workflows", $"#/workflow?id=payment-{order}",
            $"#/history?id=payment-{order}", $"#/explain?workflow=payment-{order}", "#/workers", "#/entities", "#/sagas", "#/schedules",
            "#/breakers", "#/models", "#/query", "#/spaces", "#/audit",
        ];

        await Assert.AllAsync(views, async view =>
        {
            await GoAsync(page, view);
            await Expect(page.Locator("main .loading, main > [role=alert]")).ToHaveCountAsync(0);
            await AssertFitsAsync(page);
        });
    }

    /// <summary>Presses Tab until the link or button with this text has the focus, and then Enter.</summary>
    private static async Task TabToAsync(IPage page, string text)
    {
        for (var presses = 0; await page.EvaluateAsync<string>("document.activeElement.textContent") != text; presses++)
        {
            Assert.True(presses < 100, $"Tab does not reach '{text}'");
            await page.Keyboard.PressAsync("Tab");
        }

        await page.Keyboard.PressAsync("Enter");
    }

    private static Task GoAsync(IPage page, string view) => page.EvaluateAsync(
        "view => new Promise(shown => { addEventListener('hashchange', () => shown(), { once: true }); location.hash = view; })", view);

    /// <summary>Nothing needs a sideways scroll, except for the tabs and code.</summary>
    private static async Task AssertFitsAsync(IPage page) => Assert.Empty(await page.EvaluateAsync<string[]>("""
        [...document.querySelectorAll('html, main *, dialog, dialog *')]
          .filter(each => each.checkVisibility() && !each.closest('pre, svg') && each.getBoundingClientRect().right > innerWidth + 1)
          .slice(0, 3).map(each => each.outerHTML.slice(0, 200))
        """));

    /// <summary>Checks the page at 400 pixels too.</summary>
    private static async Task SaveAsync(IPage page, string name)
    {
        foreach (var (width, suffix) in new[] { (400, "-narrow"), (1100, "") })
        {
            await page.SetViewportSizeAsync(width, 600);
            if (Environment.GetEnvironmentVariable("PICTURES") is { } folder)
            {
                var file = Path.Combine(folder, $"{name}{suffix}.png");
                await page.EvaluateAsync("document.getElementById('toast').replaceChildren()");
                await page.ScreenshotAsync(new() { Path = file, FullPage = true });
            }

            await AssertFitsAsync(page);
        }
    }

    private async Task PlaceWithBadAddressesAsync(params string[] orders)
    {
        Array.ForEach(orders, order => shop.BadAddresses[order] = true);
        await shop.PlaceAsync(orders);
        await Eventually.HoldsAsync("the receipts are dead letters", async () =>
            (await shop.Root.Topics.GetGroupAsync("orders", "receipts"))?.DeadLetters == orders.Length);
    }

    private async Task WhenHealthyAsync()
    {
        await shop.WhenStartedAsync();
        await Eventually.HoldsAsync("no node warns", async () =>
            (await shop.Root.Members.GetStatusAsync()).Count(node => node.Warnings.Count == 0) == 3);
    }

    private Task<IPage> OpenAsync(string view) => LogInAsync(shop.Dashboards.First() + view, "root", shop.Password);

    private async Task<IPage> LogInAsync(string url, string user, string password)
    {
        var page = await browser.OpenAsync(url);
        await page.LogInAsync(user, password);
        await page.ShowsAsync($"{user} at", "#session");
        return page;
    }
}
