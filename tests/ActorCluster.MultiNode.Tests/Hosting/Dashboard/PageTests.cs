using System.Net;
using ActorCluster.Auth.Wire;
using ActorCluster.Keys;
using ActorCluster.MultiNode.Tests.Access;
using Microsoft.Playwright;
using Xunit;
using static ActorCluster.MultiNode.Tests.Page.PageHost;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The views of one node, in a browser.</summary>
public sealed class PageTests(PageHost host, Chromium browser) : IClassFixture<PageHost>, IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Status = "h1 + .badge";

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => browser.ClosePagesAsync();

    [FactNeeding("chromium")]
    public async Task A_stuck_saga_is_found_from_the_overview_and_retried_by_its_button()
    {
        await host.StartStuckSagaAsync("order:1");
        var page = await browser.OpenAsync(host.Own);
        await page.ShowsAsync($"Release {Releases.Own}", ".member");
        await page.Locator(".concerns").GetByText("stuck").ClickAsync();
        await page.FollowAsync("order:1");
        await page.ShowsAsync("""{"shelf":9007199254740993}""", ".timeline");
        await page.ShowsAsync(Markup, ".timeline");
        await Expect(page.Locator(".timeline h3")).ToHaveTextAsync(["reserve", "pay", "undo reserve"]);

        host.Repaired.Add("order:1");
        await page.PushAsync("Retry");
        await page.ShowsAsync("compensated", Status);
    }

    [FactNeeding("chromium"), Long]
    public async Task A_waiting_saga_is_signaled_skipped_and_canceled()
    {
        await host.PostAsync("/v1/sagas", """
            {"id": "waits", "definition": {"name": "w", "steps": [
              {"name": "a", "signal": "go"}, {"name": "b", "sleep": "1h"}, {"name": "c", "sleep": "1h"}]}}
            """);
        var page = await browser.OpenAsync($"{host.Application}/ui#/saga?id=waits");
        await page.PushAsync("Signal…");
        await page.ConfirmAsync();
        await page.ShowsAsync("waits for timer", ".timeline li:nth-child(2)");
        await page.PushAsync("Skip…");
        await page.ConfirmAsync();
        await page.ShowsAsync("done by hand");
        await page.PushAsync("Cancel saga…");
        await page.GetByLabel("Reason").FillAsync("a&b #1+1");
        await page.Keyboard.PressAsync("Enter");
        await page.ShowsAsync("compensated", Status);
        await page.ShowsAsync("canceled: a&b #1+1");
    }

    [FactNeeding("chromium"), Long]
    public async Task Keys_are_found_by_keyboard_in_pages_and_a_refresh_keeps_what_is_typed()
    {
        const string Prefix = "a+b %2F?#é/";
        await Task.WhenAll(Enumerable.Range(10, 51).Select(i => host.Node.Keys.PutAsync(Prefix + i, Markup)));
        await host.Node.Keys.PutAsync("b", "outside the prefix");
        var page = await browser.OpenAsync($"{host.Application}/ops/cluster#/keys");
        await page.Keyboard.PressAsync("/");
        await page.Keyboard.InsertTextAsync(Prefix);
        await page.ShowsAsync(Markup);
        await host.Node.Keys.PutAsync(Prefix + 10, "changed");
        await page.ShowsAsync("changed");
        await page.Keyboard.PressAsync("Enter");
        await page.Locator(".pager a[href*=prefix]").PressAsync("Enter");
        await Expect(page.Locator("tbody a")).ToHaveTextAsync([Prefix + 60]);
        await page.ReloadAsync();
        await Expect(page.Locator("tbody a")).ToHaveTextAsync([Prefix + 60]);
    }

    [FactNeeding("chromium"), Long]
    public async Task Keys_that_differ_in_invisible_characters_look_different()
    {
        string[] keys = ["k", "k\r\n", "k ", "k é", "k\u200b", "k\ufeff"];
        await Task.WhenAll(keys.Select(key => host.Node.Keys.PutAsync(key, "")));
        var page = await browser.OpenAsync($"{host.Own}/#/keys?prefix=k");
        await Expect(page.Locator("tbody a")).ToHaveTextAsync(["k", @"k\u000d\u000a", @"k\u0020", "k é", @"k\u200b", @"k\ufeff"]);
    }

    [FactNeeding("chromium"), Long]
    public async Task A_slow_button_says_that_it_waits_and_its_failure_outlasts_the_dialog()
    {
        await host.PostAsync("/v1/breakers/slow/isolate", "");
        var page = await browser.OpenAsync($"{host.Own}/#/breakers");
        TaskCompletionSource<IRoute> reset = new(), isolate = new();
        await page.RouteAsync("**/reset", reset.SetResult);
        await page.RouteAsync("**/isolate", isolate.SetResult);
        await page.PushAsync("Reset");
        await page.ShowsAsync("Waiting for the answer", "#toast");
        await (await reset.Task.WaitAsync(TimeSpan.FromSeconds(30))).ContinueAsync();

        await page.PushAsync("Isolate…");
        await page.ConfirmAsync();
        await page.ShowsAsync("Waiting for the answer", "dialog");
        await page.PushAsync("Leave it");
        await Expect(page.Locator("dialog")).ToHaveCountAsync(0);
        await (await isolate.Task.WaitAsync(TimeSpan.FromSeconds(30))).AbortAsync();
        await page.ShowsAsync("It may have done what you asked", "#toast");
    }

    [FactNeeding("chromium")]
    public async Task A_binary_key_shows_its_lease_and_a_long_value_fits_a_phone()
    {
        await host.Node.Replica.Leases.GrantAsync(long.MaxValue, 600, default);
        var value = Convert.ToBase64String([.. Enumerable.Repeat((byte)'x', 3000)]);
        await host.PostAsync("/v3/kv/put", $$"""{"key": "ev8=", "value": "{{value}}", "lease": "{{long.MaxValue}}"}""");
        var page = await browser.OpenAsync($"{host.Application}/ops/cluster/#/keys?prefix=z");
        await page.SetViewportSizeAsync(360, 700);
        await page.ShowsAsync("7fffffffffffffff");
        Assert.InRange(await page.EvaluateAsync<int>("document.querySelector('table').offsetWidth"), 1, 360);
        await page.FollowAsync(@"z\xff");
        await page.ShowsAsync(new string('x', 3000));
        Assert.InRange(await page.EvaluateAsync<int>("document.documentElement.scrollWidth"), 1, 360);
    }

    [FactNeeding("chromium"), Long]
    public async Task A_dead_letter_is_redriven_and_the_tail_shows_new_events()
    {
        const string Group = "/v1/topics/mail/groups/sender";
        await host.PostAsync("/v1/topics/mail/events", """{"data": 1}""");
        var generation = (await host.PostAsync($"{Group}/receive", """{"member": "m"}"""))["generation"];
        await host.PostAsync($"{Group}/dead-letter", $$"""{"member": "m", "generation": {{generation}}, "offsets": [1]}""");
        var page = await browser.OpenAsync(host.Own);
        await page.FollowAsync("Group sender of mail has 1 dead letter");
        await page.PushAsync("Redrive…");
        await page.ConfirmAsync();
        await page.ShowsAsync("No dead letter is open");
        await page.FollowAsync("mail");
        await page.ShowsAsync("1", "[data-title=Lag]");

        await host.PostAsync("/v1/topics/mail/events", $$"""{"type": "{{Markup}}", "data": 2}""");
        await Expect(page.Locator("[data-title=Type]")).ToHaveTextAsync([Markup, ""]);
        await page.FollowAsync("Topics");
        await page.ShowsAsync("2", "[data-key=mail] [data-title='Largest lag']");
    }

    [FactNeeding("chromium")]
    public async Task The_groups_of_a_topic_come_in_pages()
    {
        await Task.WhenAll(Enumerable.Range(10, 51).Select(i => host.Node.Topics.ConfigureGroupAsync("crowded", $"g{i}", new())));
        var page = await browser.OpenAsync($"{host.Own}/#/topic?name=crowded");
        await page.Locator(".pager a[href*=after]").PressAsync("Enter");
        await Expect(page.Locator("tbody td:first-child")).ToHaveTextAsync(["g60"]);
    }

    [FactNeeding("chromium")]
    public async Task A_group_is_paused_and_a_stream_is_shown_and_erased()
    {
        await host.Node.Topics.ConfigureGroupAsync("people", "mail", new() { Filter = new() { Types = ["joined*"] } });
        await host.PostAsync("/v1/topics/people/events?envelope=true", """{"key":"ann & co","data":1,"expectedVersions":{"ann & co":0}}""");
        const string Imported = """{"key":"bob","at":"2020-06-15T12:00:00Z","data":1}""";
        await CommandLine.RunAsync(["topic", "import", "people", "-e", $"{host.Node.Settings.Self.Client}"], Imported);
        var page = await browser.OpenAsync($"{host.Own}/#/topic?name=people");
        await page.ShowsAsync("2020-06-1");
        await page.ShowsAsync("type joined*");
        await page.PushAsync("Pause…");
        await page.Locator("dialog .primary").ClickAsync();
        await page.ShowsAsync("paused");
        await page.FollowAsync("ann & co");
        await page.PushAsync("Erase…");
        await page.Locator("dialog .primary").ClickAsync();
        await page.ShowsAsync("1 event is erased", "#toast");
        Assert.Contains("\"events\":[]", await host.Http.GetStringAsync($"{host.Own}/v1/topics/people/stream?key=ann%20%26%20co"));
    }

    [FactNeeding("chromium")]
    public async Task Requests_of_clients_appear_in_the_lines()
    {
        var page = await browser.OpenAsync(host.Own);
        await page.ShowsAsync("all 0", "[aria-label='Requests per second']");
        await host.PostAsync("/v1/topics/load/events", "1");
        await Expect(page.Locator("[aria-label=Latency] .line").First).ToBeAttachedAsync();
    }

    [FactNeeding("chromium"), Long]
    public async Task A_read_model_is_paused_resumed_and_rebuilt()
    {
        var page = await browser.OpenAsync($"{host.Own}/#/models");
        await page.PushAsync("Pause…");
        await page.Locator("dialog .primary").ClickAsync();
        await page.ShowsAsync("paused");
        await page.PushAsync("Resume");
        await page.ShowsAsync("running");
        await page.PushAsync("Rebuild…");
        await page.ConfirmAsync();
        await page.ShowsAsync("The rebuild has begun", "#toast");
    }

    [FactNeeding("chromium")]
    public async Task A_query_gives_a_table_or_its_error()
    {
        await host.PostAsync("/v1/topics/notes/events", $$"""{"id": "{{Markup}}"}""");
        var page = await browser.OpenAsync($"{host.Own}/#/query");
        await page.FollowAsync("notes");
        await page.ShowsAsync(Markup);
        await page.GetByLabel("SQL").FillAsync("select 9007199254740992 + 1,\n null");
        await page.Keyboard.PressAsync("Control+Enter");
        await Expect(page.Locator("td")).ToHaveTextAsync(["9007199254740993", "NULL"]);
        await page.GetByLabel("SQL").FillAsync("select * from absent");
        await page.PushAsync("Run");
        await page.ShowsAsync("such table: absent");
    }

    [FactNeeding("chromium"), Long]
    public async Task A_shared_address_outlasts_the_login_and_a_button_needs_its_permission()
    {
        await host.StartStuckSagaAsync("guarded");
        await host.Node.AddUserAsync("reader", TestUsers.Permission("read +sagas/*"));
        await host.Node.EnableAuthAsync();
        try
        {
            var page = await browser.OpenAsync($"{host.Application}/ops/cluster#/saga?id=guarded");
            var refusal = await page.RunAndWaitForResponseAsync(() => page.ReloadAsync(), "**/api/overview");
            Assert.Equal((401, "Bearer"), (refusal.Status, refusal.Headers["www-authenticate"].Split(' ')[0]));
            await page.LogInAsync("reader", "wrong");
            await page.ShowsAsync("password is wrong");
            await page.LogInAsync("reader", TestUsers.Password);
            await page.PushAsync("Retry");
            await page.ShowsAsync("reader needs write permission for '+sagas/order'", "#toast");

            await page.PushAsync("Log out");
            await page.LogInAsync("root", TestUsers.Password);
            await page.PushAsync("Skip…");
            await page.ConfirmAsync();
            await page.ShowsAsync("compensated", Status);
        }
        finally
        {
            await host.Node.ChangeAsync(new() { Kind = ChangeAuth.Types.Kind.Disable });
        }
    }

    [FactNeeding("chromium")]
    public async Task A_page_of_another_origin_cannot_act()
    {
        var page = await browser.OpenAsync(host.Application);
        var url = $"{host.Own}/v1/breakers/foreign/isolate";
        await page.SetContentAsync($"<form method=post action='{url}'><button>Send</button></form>");
        Assert.Equal(403, (await page.RunAndWaitForResponseAsync(() => page.PushAsync("Send"), url)).Status);
        Assert.DoesNotContain(host.Node.Breakers.Status(), breaker => breaker.Dependency == "foreign");
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/taken")]
    [InlineData("/ui/basket")]
    public async Task An_application_keeps_its_own_pages(string path) =>
        Assert.Equal("the shop", await host.Http.GetStringAsync(host.Application + path));

    [Fact]
    public async Task A_browser_must_ask_whether_its_copy_is_current_and_may_not_frame_the_page()
    {
        using var first = await host.Http.GetAsync(host.Own);
        Assert.True(first.Headers.CacheControl!.NoCache);
        Assert.Contains("frame-ancestors 'none'", first.Headers.GetValues("Content-Security-Policy").Single());
        using var again = await host.Http.SendAsync(new(HttpMethod.Get, host.Own) { Headers = { IfNoneMatch = { first.Headers.ETag! } } });
        Assert.Equal(HttpStatusCode.NotModified, again.StatusCode);
    }
}
