extern alias Template;

using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Docs;
using ActorCluster.Server.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The template's live view, behind the Traefik of production.md.</summary>
[Long]
public sealed class LiveViewTests(Chromium browser) : IClassFixture<Chromium>
{
    private readonly string[] _addresses = [.. FreePorts.Take(4).Select(port => $"127.0.0.1:{port}")];

    private string Proxy => $"http://{_addresses[0]}";

    [FactNeeding("chromium", "traefik")]
    public async Task The_page_shows_the_payment_after_an_outage_that_stops_a_plain_event_source()
    {
        await using var node = await ServedNode.AloneAsync();
        await using var first = await StartShopAsync(node, _addresses[1], new BrokenBank());
        await using var scope = first.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync("42", new("tea", 5));
        await using var traefik = await StartTraefikAsync(node.Folder);
        var page = await browser.OpenAsync($"{Proxy}/orders/42/live");
        await page.ShowsAsync("Order 42 is placed", "h1");
        await page.EvaluateAsync("new Promise(opened => (window.plain = new EventSource('changes')).onmessage = () => opened())");

        var refused = page.WaitForResponseAsync(response => response.Status == StatusCodes.Status503ServiceUnavailable);
        await first.StopAsync();
        await refused;
        await page.ShowsAsync("Trying again", "p");
        await page.WaitForFunctionAsync("plain.readyState === EventSource.CLOSED");
        await using var second = await StartShopAsync(node, _addresses[2], new Template::Bank());

        await page.ShowsAsync("Order 42 is paid", "h1");
        await Assertions.Expect(page.Locator("p")).ToBeEmptyAsync();
        await browser.ClosePagesAsync();
        await second.StopAsync();
    }

    /// <summary>Has the routes of the template's Program.cs.</summary>
    private static async Task<WebApplication> StartShopAsync(ServedNode node, string address, Template::Bank bank)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://{address}");
        builder.Services.AddRoutingCore().AddActorClusterClient(node.Client);
        builder.Configuration["ActorClusterService:TablesFolder"] = Path.Combine(node.Folder, Path.GetRandomFileName());
        Template::Registration.AddOrders(builder.Services);
        builder.Services.AddSingleton(bank);
        var app = builder.Build();
        Delegate follow = Template::OrderChanges.FollowAsync;
        app.MapGet("/orders/{id}/changes", follow);
        app.MapGet("/orders/{id}/live", () => Results.Content(Template::OrderPage.Html, "text/html"));
        app.MapHealthChecks("/health");
        await app.StartAsync();
        return app;
    }

    private async Task<ChildProgram> StartTraefikAsync(string folder)
    {
        foreach (var file in new[] { "traefik.yml", "routes.yml" })
        {
            var block = File.ReadLines(Manual.PathOf("production.md")).SkipWhile(line => line != $"```yaml {file}").Skip(1);
            await File.WriteAllLinesAsync(Path.Combine(folder, file), block.TakeWhile(line => line != "```").Select(line => line
                .Replace("10.0.0.9:8080", _addresses[0]).Replace("10.0.0.1:5001", _addresses[1])
                .Replace("10.0.0.2:5001", _addresses[2]).Replace("10.0.0.3:5001", _addresses[3])));
            Assert.DoesNotContain("10.0.0.", await File.ReadAllTextAsync(Path.Combine(folder, file)));
        }

        var start = ForeignProgram.Command("traefik", "--configFile=traefik.yml");
        start.WorkingDirectory = folder;
        var traefik = new ChildProgram(start);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Eventually.HoldsAsync("Traefik uses only the instance that runs", async () => await Record.ExceptionAsync(() =>
            Task.WhenAll(_addresses.Select(_ => http.GetStringAsync($"{Proxy}/orders/42/live")))) is null);
        return traefik;
    }

    private sealed class BrokenBank : Template::Bank
    {
        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) => throw new IOException("down");
    }
}
