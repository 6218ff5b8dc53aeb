using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.MultiNode.Tests.Docs;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A Prometheus on loopback that scrapes nodes and evaluates the manual's alerts.</summary>
internal sealed class Prometheus : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-prometheus-");
    private readonly string _address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ChildProgram _program;

    private Prometheus(string global, string[] targets, string login = "")
    {
        var file = Path.Combine(_folder.FullName, "prometheus.yml");
        File.WriteAllText(file, $$"""
            {{global}}
            rule_files: [{{JsonSerializer.Serialize(Path.GetFullPath(Manual.PathOf("operations/alerts.yml")))}}]
            scrape_configs:
              - job_name: actorcluster
                {{login}}
                static_configs:
                  - targets: {{JsonSerializer.Serialize(targets)}}
            """);
        _program = new(ForeignProgram.Command(
            "prometheus", $"--config.file={file}", $"--web.listen-address={_address}", $"--storage.tsdb.path={_folder.FullName}/data"));
    }

    /// <summary>The time within which an alert about a service must fire, and end.</summary>
    public static TimeSpan Promised { get; } = TimeSpan.FromSeconds(90);

    private static string IntervalsOfProduction =>
        File.ReadLines(Manual.PathOf("production.md")).SkipWhile(line => line != "```yaml prometheus.yml").ElementAt(1);

    public static Prometheus ScrapingEachSecond(string target) => new("global: { scrape_interval: 1s }", [target]);

    /// <summary>Has the intervals of the production page.</summary>
    public static Prometheus AsInProduction(params string[] targets) => new(IntervalsOfProduction, targets);

    /// <summary>The same for a node with logins.</summary>
    public static Prometheus AsInProductionWithLogin(string target, string user, string password) =>
        new(IntervalsOfProduction, [target], $"basic_auth: {{ username: {user}, password: {password} }}");

    public Task WhenReadyAsync() => _program.WhenPrintedAsync("Server is ready");

    /// <summary>The health of a rule is "unknown" until its first evaluation, and then "ok" or "err".</summary>
    public async Task<List<(string Name, string Health)>> ReadRulesAsync() =>
    [
        .. from rules in (await GetAsync("rules"))["groups"]!.AsArray()
           from rule in rules!["rules"]!.AsArray()
           select ($"{rule!["name"]}", $"{rule["health"]}"),
    ];

    /// <returns>The alert's summary.</returns>
    public Task<string> WhenFiringAsync(string name, TimeSpan? timeout = null, string saying = "") => Eventually.GetAsync(
        $"the alert {name} fires {saying}",
        async () => (await ReadAlertsAsync(name)).Where(alert => $"{alert["state"]}" == "firing")
            .Select(alert => $"{alert["annotations"]!["summary"]}").FirstOrDefault(summary => summary.Contains(saying)),
        everyMs: 500, timeout ?? Promised);

    /// <returns>The summary of an alert whose condition holds, although not yet for long enough.</returns>
    public Task<string> WhenPendingAsync(string name) => Eventually.GetAsync($"the alert {name} is pending", async () =>
        (await ReadAlertsAsync(name)).FirstOrDefault()?["annotations"]!["summary"]!.ToString(), everyMs: 250);

    /// <summary>
    /// Waits until the alert is neither firing nor pending. Without a name, that applies to all but the disk's alerts and InstanceSilent,
    /// which outlasts a crash by minutes.
    /// </summary>
    public async Task WhenEndedAsync(string? name = null)
    {
        List<string> active = [];
        var late = await Record.ExceptionAsync(() => Eventually.GetAsync("the alerts end", PollAsync, everyMs: 500, Promised));
        Assert.True(late is null, $"{late?.Message}: {string.Join("; ", active)}");

        async Task<string?> PollAsync()
        {
            var alerts = await ReadAlertsAsync(name);
            active =
            [
                .. from alert in alerts
                   where name is not null || $"{alert["labels"]!["alertname"]}" is not ("DiskNearlyFull" or "SlowDisk" or "InstanceSilent")
                   select alert.ToJsonString(),
            ];
            return active.Count == 0 ? "ended" : null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _program.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task<List<JsonNode>> ReadAlertsAsync(string? name) =>
    [
        .. (await GetAsync("alerts"))["alerts"]!.AsArray().OfType<JsonNode>()
            .Where(alert => name is null || $"{alert["labels"]!["alertname"]}" == name),
    ];

    private async Task<JsonNode> GetAsync(string path) =>
        JsonNode.Parse(await _http.GetStringAsync($"http://{_address}/api/v1/{path}"))!["data"]!;
}
