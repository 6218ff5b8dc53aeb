using System.Text.Json.Nodes;
using ActorCluster.Hosting.Dashboard;
using ActorCluster.MultiNode.Tests.Access;
using Xunit;
using static ActorCluster.MultiNode.Tests.Page.PageHost;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The overview of an application's work. Each test has its own node, because totals cover all of it.</summary>
public sealed class WorkTests(Chromium browser) : IClassFixture<Chromium>, IAsyncLifetime
{
    private readonly PageHost _host = new();

    public Task InitializeAsync() => _host.InitializeAsync();

    public async Task DisposeAsync()
    {
        await browser.ClosePagesAsync();
        await _host.DisposeAsync();
    }

    [Fact]
    public async Task A_restricted_user_gets_only_the_work_that_they_may_read()
    {
        await AddFailingGroupAsync("mail");
        await AddFailingGroupAsync("secret");
        await _host.StartStuckSagaAsync("order:1");
        await _host.PostAsync("/v1/workflows", """{"name": "Bill"}""");
        await _host.Node.AddUserAsync("reader", TestUsers.Permission("read +topics/mail"));
        await _host.Node.EnableAuthAsync();
        await SampleAsync();

        var all = await GetAsync("root", "work");
        Assert.Equal("""{"groups":2,"failing":2,"lag":4,"deadLetters":2}""", all["consumers"]!.ToJsonString());
        Assert.Equal((1, 1), ((int)all["workflows"]!["pending"]!, (int)all["sagas"]!["stuck"]!));
        Assert.Equal(Markup, (string?)all["groups"]![0]!["failing"]!["reason"]);
        Assert.Contains("\"lag\":4", (await GetAsync("root", "history")).ToJsonString());

        var own = await GetAsync("reader", "work");
        Assert.Equal("""{"groups":1,"failing":1,"lag":2,"deadLetters":1}""", own["consumers"]!.ToJsonString());
        Assert.DoesNotMatch("\"(lag|deadLetters|running|failed)\":\\d", (await GetAsync("reader", "history")).ToJsonString());
        foreach (var route in new[] { "work", "groups", "overview" })
        {
            Assert.Contains("secret", $"{await GetAsync("root", route)}");
            var shown = $"{await GetAsync("reader", route)}";
            Assert.Contains("mail", shown);
            Assert.DoesNotMatch("secret|onerror|stuck|pending", shown);
        }

        const string Timeline = "/v1/topics/mail/events/2/timeline";
        Assert.Contains("onerror", $"{await GetPathAsync("root", Timeline)}");
        var timeline = $"{await GetPathAsync("reader", Timeline)}";
        Assert.Contains("retrying", timeline);
        Assert.DoesNotContain("onerror", timeline);
    }

    [FactNeeding("chromium"), Long]
    public async Task Features_appear_with_their_first_use_and_a_failing_consumer_is_one_click_away()
    {
        var page = await browser.OpenAsync(_host.Own);
        await page.ShowsAsync("Read models", "nav");
        await Expect(page.Locator(".tiles h3")).ToHaveTextAsync(["Last backup"]);
        Assert.DoesNotMatch("Keys|Workflows|Sagas|Schedules|Breakers", await page.Locator("nav").InnerTextAsync());

        await AddFailingGroupAsync("mail");
        await _host.Node.Topics.ConfigureGroupAsync("mail", "idle", new());
        await _host.PostAsync("/v1/workflows", """{"name": "Bill"}""");
        await Expect(page.Locator(".tiles h3")).ToHaveTextAsync(["Workflows", "Consumers", "Last backup"]);
        await page.ShowsAsync("1 pending", ".tiles");
        await page.ShowsAsync("Workflows", "nav");
        await page.ShowsAsync(Markup, "table");
        await page.FollowAsync("1 failing");
        await page.ShowsAsync("Consumer groups", "h1");
        await page.ReloadAsync();
        await Expect(page.Locator("[data-title=Group]")).ToHaveTextAsync(["sender"]);
    }

    [FactNeeding("chromium"), Long]
    public async Task A_new_page_shows_the_backup_and_the_lag_from_before_it_was_opened()
    {
        await AddFailingGroupAsync("mail");
        await SampleAsync();
        var file = Path.Combine(_host.Node.Settings.DataDirectory, "saved.backup");
        var saved = await CommandLine.RunAsync("snapshot", "save", file, "--endpoints", $"{_host.Node.Settings.Self.Client}");
        Assert.Equal(0, saved.ExitCode);

        var page = await browser.OpenAsync(_host.Own);
        await page.ShowsAsync("ago downloaded", "[aria-label='Last backup']");
        Assert.Contains("L", await page.Locator("[aria-label='Consumer backlog'] .line.busy").Last.GetAttributeAsync("d"));
    }

    private Task SampleAsync() => _host.Node.Replica.Services.Get<WorkSampler>().SampleAsync(default);

    /// <summary>Of three events, the first is a dead letter and the second waits for its retry.</summary>
    private async Task AddFailingGroupAsync(string topic)
    {
        for (var i = 0; i < 3; i++)
        {
            await _host.PostAsync($"/v1/topics/{topic}/events", "1");
        }

        var group = $"/v1/topics/{topic}/groups/sender";
        var generation = (await _host.PostAsync($"{group}/receive", """{"member": "m"}"""))["generation"];
        var member = $"\"member\": \"m\", \"generation\": {generation}";
        await _host.PostAsync($"{group}/dead-letter", $$"""{{{member}}, "offsets": [1]}""");
        await _host.PostAsync($"{group}/refuse", $$"""{{{member}}, "offsets": [2], "reason": "{{Markup}}"}""");
    }

    private Task<JsonNode> GetAsync(string user, string route) => GetPathAsync(user, $"/ui/api/{route}");

    private async Task<JsonNode> GetPathAsync(string user, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _host.Own + path);
        request.Headers.Add("token", _host.Node.TokenOf(user));
        using var response = await _host.Http.SendAsync(request);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
    }
}
