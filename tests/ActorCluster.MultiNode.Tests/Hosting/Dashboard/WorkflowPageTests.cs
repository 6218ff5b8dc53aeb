using System.Text;
using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Page.PageHost;
using static Microsoft.Playwright.Assertions;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The views of workflows and schedules, in a browser, with a worker of Microsoft's SDK.</summary>
[Long]
public sealed class WorkflowPageTests(PageHost host, Chromium browser) : IClassFixture<PageHost>, IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Status = "h1 + .badge";

    private IHost _worker = null!;

    public Task InitializeAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDurableTaskWorker().UseGrpc($"http://{host.Node.Settings.Self.Client}").AddTasks(tasks => tasks
            .AddOrchestratorFunc<string, int>("Bill", BillAsync)
            .AddOrchestratorFunc("Ship", _ => Task.FromResult("shipped"))
            .AddOrchestratorFunc("Book", BookAsync)
            .AddActivityFunc<string, string>("Echo", (_, text) => text));
        _worker = builder.Build();
        return _worker.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await browser.ClosePagesAsync();
        await _worker.StopAsync();
        _worker.Dispose();
    }

    [FactNeeding("chromium")]
    public async Task Parked_work_is_found_from_the_overview_and_its_instance_is_brought_to_its_end()
    {
        await host.PostAsync("/v1/workflows", $$"""{"name": "Bill", "id": "a/b?", "input": "{{Markup}}"}""");
        var page = await browser.OpenAsync(host.Own);
        await page.Locator(".concerns").GetByText("parked").ClickAsync();
        await page.ShowsAsync("127.0.0.1");
        await page.FollowAsync("a/b?");
        await page.ShowsAsync("onerror=alert(1)", ".timeline");
        await Expect(page.Locator(".timeline .badge")).ToHaveTextAsync(["completed", "completed", "completed", "waiting"]);

        await page.PushAsync("Skip…");
        await page.ConfirmAsync();
        await page.PushAsync("Suspend");
        await page.ShowsAsync("suspended", Status);
        await page.PushAsync("Resume");
        await page.PushAsync("Signal…");
        await page.GetByLabel("Name").FillAsync("paid");
        await page.GetByLabel("Data").FillAsync("42");
        await page.ConfirmAsync();
        await page.ShowsAsync("completed", Status);
        await page.ShowsAsync("42", "[aria-label=Output]");
        await page.PushAsync("Purge…");
        await page.ConfirmAsync();
        await page.ShowsAsync("Workflows", "main h1");
        await page.ShowsAsync("Ship");
        Assert.Contains("actorcluster_workflows{", await host.Http.GetStringAsync($"{host.Own}/metrics"));
    }

    [FactNeeding("chromium")]
    public async Task A_schedule_is_paused_triggered_and_followed_to_its_run()
    {
        var body = """{"cron": "0 3 1 1 *", "timeZone": "Europe/Berlin", "workflow": {"name": "Ship"}}""";
        (await host.Http.PutAsync($"{host.Own}/v1/schedules/yearly", new StringContent(body))).EnsureSuccessStatusCode();
        var page = await browser.OpenAsync($"{host.Application}/ops/cluster#/schedules");
        await page.PushAsync("Trigger…");
        await page.ConfirmAsync();
        await page.ShowsAsync("triggered");
        await page.FollowAsync("yearly");
        await page.ShowsAsync("-01-01T03:00:00+01:00");
        await page.Locator("main").GetByText("Pause").ClickAsync();
        await page.ShowsAsync("paused", Status);
        await page.FollowAsync("yearly:");
        await page.ShowsAsync("shipped", "[aria-label=Output]");
    }

    [FactNeeding("chromium")]
    public async Task A_paused_workflow_is_canceled_restarted_and_given_a_limit()
    {
        await host.PostAsync("/v1/workflow-limits/workflow/Ship/pause", "{}");
        await host.PostAsync("/v1/workflows", """{"name": "Ship", "id": "held", "tags": {"shop": "7"}}""");
        var page = await browser.OpenAsync($"{host.Application}/ops/cluster#/workflows?tag=shop");
        await page.ShowsAsync("which an operator has paused");
        await page.FollowAsync("held");
        foreach (var button in new[] { "Cancel…", "Cancel the workflow", "Restart…", "Restart the workflow" })
        {
            await page.PushAsync(button);
        }

        await page.ShowsAsync("pending", Status);
        var workers = await browser.OpenAsync($"{host.Application}/ops/cluster#/workers");
        await workers.PushAsync("Change…");
        await workers.GetByLabel("At once for each key").FillAsync("3");
        await workers.ConfirmAsync();
        await workers.ShowsAsync("At once for each key: 3");
        await workers.Locator("[aria-label=Limits]").GetByText("Resume").ClickAsync();
        await page.ShowsAsync("completed", Status);
    }

    [FactNeeding("chromium")]
    public async Task A_commit_is_decoded_and_links_to_its_key_and_a_malformed_one_stays_text()
    {
        await host.PostAsync("/v1/workflows", """{"name": "Book", "id": "booked"}""");
        var page = await browser.OpenAsync($"{host.Own}/#/workflow?id=booked");
        await page.ShowsAsync("failed", Status);
        await page.ShowsAsync($"note to books, key ann, offset 1{Markup}", ".timeline");
        await page.ShowsAsync("""z\xff = {"id":9007199254740993,"to":"é"}""", ".timeline");
        await page.ShowsAsync("""[{"put":7}]""", ".timeline");
        await page.FollowAsync(@"z\xff");
        await page.ShowsAsync("\"to\": \"é\"", "[aria-label=Value]");
    }

    private static async Task BookAsync(TaskOrchestrationContext context)
    {
        var note = new { type = "note", key = "ann", data = Encoding.UTF8.GetBytes(Markup), encoding = "base64" };
        var batch = new { topic = "books", events = new[] { note } };
        await context.CallActivityAsync("actorcluster.commit", new { publish = new[] { batch } });
        await context.CommitAsync("book", new AtomicCommit().Put(new byte[] { 0x7a, 0xff }, """{"id":9007199254740993,"to":"\u00e9"}"""));
        await context.CallActivityAsync("actorcluster.commit", new { put = 7 });
    }

    private static async Task<int> BillAsync(TaskOrchestrationContext context, string text)
    {
        await context.CallActivityAsync<string>("Echo", text);
        await context.CreateTimer(TimeSpan.FromMilliseconds(200), CancellationToken.None);
        await context.CallSubOrchestratorAsync<string>("Ship");
        await context.CallActivityAsync<string>("actorcluster.stuck", "the refund keeps failing");
        return await context.WaitForExternalEvent<int>("paid");
    }
}
