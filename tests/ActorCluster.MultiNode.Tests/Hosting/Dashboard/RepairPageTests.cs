using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Oidc;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>An operator who logs in at a provider repairs orders from their timelines.</summary>
[Long]
public sealed class RepairPageTests(Chromium browser, MockProvider provider)
    : IClassFixture<Chromium>, IClassFixture<MockProvider>, IAsyncLifetime
{
    private const string Operator = $"by {MockProvider.Person} (oidc:u-17)";
    private const string OwnEffects = ".step[aria-current] + ol > li > .step";
    private const string Markup = "<img src=x onerror=alert(1)> Größe 李 & 100%";

    private ServedNode _node = null!;
    private IHost? _shop;

    public async Task InitializeAsync()
    {
        _node = await ServedNode.AloneAsync(provider.NodeSettings);
        await _node.Node.AddUserAsync("reader", TestUsers.Permission("read +*"));
        await _node.Node.EnableAuthAsync();
    }

    public async Task DisposeAsync()
    {
        await (_shop?.StopAsync() ?? Task.CompletedTask);
        _shop?.Dispose();
        await _node.DisposeAsync();
        await browser.ClosePagesAsync();
    }

    [FactNeeding("chromium")]
    public async Task A_dead_letter_a_failed_workflow_and_a_parked_row_are_repaired_and_a_reader_sees_no_buttons()
    {
        _shop = await FaultyShop.StartAsync(_node, FaultyShop.Receipt, FaultyShop.Charge, FaultyShop.Row);
        await _shop.PlaceAsync("1050", 40);
        await _shop.PlaceAsync("1051", 40);
        var page = await OpenAsync("1050");
        await Expect(page.Locator(".causes button")).ToHaveCountAsync(3);
        var ofReader = await browser.OpenAsync(page.Url);
        await ofReader.LogInAsync("reader", TestUsers.Password);
        await ShowsStatesAsync(ofReader, group: "dead", workflow: "failed", table: "parked");
        await Expect(ofReader.Locator(".causes button")).ToHaveCountAsync(0);

        await RepairAsync(page, "Retry now", FaultyShop.Row, "The catalog is imported");
        await ShowsStatesAsync(page, group: "dead", workflow: "failed", table: "done");
        await RepairAsync(page, "Rewind", FaultyShop.Charge, "The bank has renewed its certificate");
        await ShowsStatesAsync(page, group: "dead", workflow: "completed", table: "done");
        await RepairAsync(page, "Redrive", FaultyShop.Receipt, Markup);
        await ShowsStatesAsync(page, group: "done", workflow: "completed", table: "done");
        await Expect(page.Locator(".causes :is(button, img)")).ToHaveCountAsync(0);
        await Expect(page.Locator(".step").Filter(new() { HasText = Operator })).ToHaveCountAsync(3);
        await ofReader.ShowsAsync(Markup, ".causes");
        await Expect(ofReader.Locator(".causes")).Not.ToContainTextAsync(MockProvider.Person);

        await FindAsync(page, "1050");
        await page.ShowsAsync("0 found in 2", "tr[data-key=dead-letters]");
        await FindAsync(page, "1051");
        await page.ShowsAsync(FaultyShop.Receipt, "[aria-label='Dead letters']");

        await page.FollowAsync("Audit");
        await page.ShowsAsync(Markup);
        foreach (var action in new[] { "table.retry", "workflow.rewind", "group.redrive" })
        {
            await page.ShowsAsync(MockProvider.Person, $"tr:has-text('{action}')");
        }
    }

    [FactNeeding("chromium")]
    public async Task A_workflow_that_waits_for_its_next_attempt_is_retried_now_or_canceled()
    {
        _shop = await FaultyShop.StartAsync(_node, FaultyShop.Charge);
        await _shop.PlaceAsync(Markup, FaultyShop.PatientTotal);
        var page = await OpenAsync(Markup);
        await RepairAsync(page, "Cancel", fault: "", "The customer has called");
        await Expect(PaymentState(page)).ToHaveTextAsync("terminated");

        await _shop.PlaceAsync("1052", FaultyShop.PatientTotal);
        await FindAsync(page, "1052");
        await page.FollowAsync("orders #2");
        await page.Locator(".step:has(.kind:text-is('workflow')) a").ClickAsync();
        await page.FollowAsync("Cause and effect");
        await Expect(page.Locator("main h1")).ToHaveTextAsync("What happened to 1052");
        await RepairAsync(page, "Retry now", FaultyShop.Charge, "The bank is back");
        await Expect(PaymentState(page)).ToHaveTextAsync("completed");
    }

    private static ILocator PaymentState(IPage page) => page.Locator(".step:has(.kind:text-is('workflow')) .badge");

    private static async Task ShowsStatesAsync(IPage page, string group, string workflow, string table)
    {
        await Expect(page.Locator($"{OwnEffects}:has(a:text-is('receipts')) .badge")).ToHaveTextAsync(group);
        await Expect(page.Locator($"{OwnEffects}:has(a:text-is('Order')) .badge")).ToHaveTextAsync(table);
        await Expect(PaymentState(page)).ToHaveTextAsync(workflow);
    }

    /// <summary>The fault ends while the dialog is open, so that no automatic retry can take the button away.</summary>
    private static async Task RepairAsync(IPage page, string button, string fault, string reason)
    {
        await page.PushAsync($"{button}…");
        FaultyShop.Faults.TryRemove(fault, out _);
        await page.GetByLabel("Reason").FillAsync(reason);
        await page.ConfirmAsync();
        await page.ShowsAsync(reason, ".causes");
    }

    private static async Task FindAsync(IPage page, string text)
    {
        await page.GetByLabel("Find an ID").FillAsync(text);
        await page.Keyboard.PressAsync("Enter");
        await page.ShowsAsync(text, "main h1");
    }

    private async Task<IPage> OpenAsync(string order)
    {
        var page = await browser.OpenAsync($"http://{_node.Http}/ui");
        await page.PushAsync("Use single sign-on");
        await page.ShowsAsync("oidc:u-17", "#session");
        await FindAsync(page, order);
        await page.FollowAsync("orders #1");
        await Expect(page.Locator("main h1")).ToHaveTextAsync($"What happened to {order}");
        return page;
    }
}
