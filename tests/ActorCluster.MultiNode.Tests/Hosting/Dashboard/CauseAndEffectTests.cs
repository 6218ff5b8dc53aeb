using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Archive;
using Microsoft.Playwright;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The <see cref="Wallet"/> with one declined payout and one failing handler.</summary>
[Long]
public sealed class CauseAndEffectTests(Chromium browser) : IClassFixture<Chromium>, IDisposable
{
    private const string Tree = ".causes";
    private const string TraceId = "0123456789abcdef0123456789abcdef";
    private const string Declined = "the bank has declined";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-causes-");

    public void Dispose() => _folder.Delete(recursive: true);

    [FactNeeding("chromium")]
    public async Task The_cause_of_each_failure_is_one_click_from_the_name_of_the_account()
    {
        await using var site = new WalletSite(_folder.FullName, nodes: 1, ["TraceUrl=https://traces.test/{traceId}"]);
        await site.StartAsync();
        await CauseFailuresAsync(site);
        var page = await browser.OpenAsync($"{site.AnyUrl}/cluster");

        await FindAsync(page, "top-ups #2");
        await page.ShowsAsync("retrying", Tree);
        await page.ShowsAsync("cannot be an empty string", $"{Tree} .error");
        await page.ShowsAsync("<img src=x onerror=alert(1)>", Tree);
        await page.ShowsAsync(TraceId, $"{Tree} a[href='https://traces.test/{TraceId}']");

        await FindAsync(page, "accounts #2");
        await page.ShowsAsync(Declined, $"{Tree} .error");
        await page.ShowsAsync("Credited, key ann", Tree);
        await page.FollowAsync("Payout");
        await page.ShowsAsync("event accounts #2 (Withdrawn, key ann) in group books");
        var id = await page.Locator("main h1").InnerTextAsync();
        await page.FollowAsync("Cause and effect");
        await page.ShowsAsync(Declined, $"{Tree} [aria-current]");

        var ofEvent = await CommandLine.RunAsync("explain", "event", "accounts", "2", "--endpoints", site.Endpoints);
        var ofWorkflow = await CommandLine.RunAsync("explain", "workflow", id, "--endpoints", site.Endpoints);
        Assert.Contains("> event accounts #2: Withdrawn, key ann", ofEvent.Output);
        var error = $"! {typeof(Wallet.PayoutDeclinedException).FullName}: {Declined}";
        Assert.All([ofEvent, ofWorkflow], printed => Assert.Contains(error, printed.Output));
        await browser.ClosePagesAsync();
    }

    private static async Task CauseFailuresAsync(WalletSite site)
    {
        (await site.Http.PostAsync($"{site.AnyUrl}/accounts/ann/top-ups?id=1&amount=100", null)).EnsureSuccessStatusCode();
        await Eventually.HoldsAsync("the top-up is credited", async () => await site.BalanceOfAsync("ann") == 100);
        (await site.Http.PostAsync($"{site.AnyUrl}/accounts/ann/payouts/XX01?id=2&amount=20", null)).EnsureSuccessStatusCode();

        // The cashier cannot load an account without a name.
        var nameless = """{"id":"<img src=x onerror=alert(1)>","owner":"","amount":5}""";
        var headers = new Dictionary<string, string> { ["traceparent"] = $"00-{TraceId}-{TraceId[..16]}-01" };
        await site.Cluster.Topics.PublishAsync("top-ups", [new NewEvent("TopUp", "ann", nameless) { Headers = headers }]);
    }

    private static async Task FindAsync(IPage page, string hit)
    {
        await page.GetByLabel("Find an ID").FillAsync("ann");
        await page.Keyboard.PressAsync("Enter");
        await page.Locator("[aria-label=Events]").GetByText(hit).ClickAsync();
    }
}
