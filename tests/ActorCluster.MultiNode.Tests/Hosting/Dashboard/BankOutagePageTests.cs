extern alias Template;

using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;
using ShopTables = Template::ActorCluster.TemplateShop.ShopTables;

namespace ActorCluster.MultiNode.Tests.Page;

[Long]
public sealed class BankOutagePageTests(Chromium browser) : IClassFixture<Chromium>
{
    private const string Held =
        $"30 calls of activity 'Charge' wait behind open circuits; the last error: System.IO.IOException: {PageHost.Markup}";

    [FactNeeding("chromium")]
    public async Task One_line_leads_to_the_circuits_of_the_service_and_a_skip_shows_its_result()
    {
        await using var node = await ServedNode.AloneAsync();
        using var first = await StartAsync(node);
        using var second = await StartAsync(node);
        await using var scope = first.Services.CreateAsyncScope();
        foreach (var order in Enumerable.Range(1, 30))
        {
            await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync($"{order}", new("tea", 5));
        }

        var page = await browser.OpenAsync($"http://{node.Http}");
        await page.ShowsAsync(Held, ".concerns");
        await Expect(page.Locator(".concerns a")).ToHaveCountAsync(1);
        await page.FollowAsync(Held);
        await Expect(page.Locator("main h2 .badge")).ToHaveTextAsync("degraded");
        await Expect(page.Locator("[data-key='circuit Charge'] .badge")).ToHaveTextAsync(["dependency", "dependency"]);
        await Expect(page.Locator("[data-key='circuit Refund'] .badge")).ToHaveTextAsync(["ok", "ok"]);

        await page.GotoAsync($"http://{node.Http}/#/workflow?id=payment-30");
        await page.PushAsync("Skip…");
        await page.ShowsAsync("State the result that the workflow gets", "dialog");
        await page.GetByLabel("Result").FillAsync("true");
        await page.ShowsAsync("The workflow gets the result true", "dialog");
        await browser.ClosePagesAsync();

        var skipped = await node.RunAsync("workflow", "skip", "payment-20", "--activity", "Charge");
        Assert.Contains("activity 'Charge' needs a result to be skipped", skipped.Error);
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
    }

    private static Task<IHost> StartAsync(ServedNode node) => new HostBuilder().ConfigureServices(services =>
    {
        services.AddActorClusterClient(node.Client);
        ShopTables.AddLocalOrders(services, Path.Combine(node.Folder, Path.GetRandomFileName()));
        services.AddSingleton<Template::Bank, BrokenBank>();
    }).StartAsync();

    private sealed class BrokenBank : Template::Bank
    {
        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) =>
            throw new IOException(PageHost.Markup);
    }
}
