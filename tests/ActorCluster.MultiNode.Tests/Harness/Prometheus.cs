using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.MultiNode.Tests.Docs;
using ActorCluster.Server.Nodes;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A Prometheus on loopback that scrapes one node and evaluates the manual's alerts, both every second.</summary>
internal sealed class Prometheus : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-prometheus-");
    private readonly string _address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ChildProgram _program;

    public Prometheus(string target)
    {
        var file = Path.Combine(_folder.FullName, "prometheus.yml");
        File.WriteAllText(file, $$"""
            global: { scrape_interval: 1s, evaluation_interval: 1s }
            rule_files: [{{JsonSerializer.Serialize(Path.GetFullPath(Manual.PathOf("operations/alerts.yml")))}}]
            scrape_configs:
              - job_name: actorcluster
                static_configs:
                  - targets: ["{{target}}"]
            """);
        _program = new(ForeignProgram.Command(
            "prometheus", $"--config.file={file}", $"--web.listen-address={_address}", $"--storage.tsdb.path={_folder.FullName}/data"));
    }

    public Task WhenReadyAsync() => _program.WhenPrintedAsync("Server is ready");

    /// <summary>The health of a rule is "unknown" until its first evaluation, and then "ok" or "err".</summary>
    public async Task<List<(string Name, string Health)>> ReadRulesAsync() =>
    [
        .. from rules in (await GetAsync("rules"))["groups"]!.AsArray()
           from rule in rules!["rules"]!.AsArray()
           select ($"{rule!["name"]}", $"{rule["health"]}"),
    ];

    /// <returns>The alert's summary.</returns>
    public Task<string> WhenFiringAsync(string name) => Eventually.GetAsync($"the alert {name} fires", async () =>
        (await ReadAlertsAsync(name)).Find(alert => $"{alert["state"]}" == "firing")?["annotations"]!["summary"]!.ToString(), everyMs: 250);

    /// <returns>The summary of an alert whose condition holds, although not yet for long enough.</returns>
    public Task<string> WhenPendingAsync(string name) => Eventually.GetAsync($"the alert {name} is pending", async () =>
        (await ReadAlertsAsync(name)).FirstOrDefault()?["annotations"]!["summary"]!.ToString(), everyMs: 250);

    /// <summary>Waits until the alert is neither firing nor pending.</summary>
    public Task WhenEndedAsync(string name) =>
        Eventually.HoldsAsync($"the alert {name} ends", async () => (await ReadAlertsAsync(name)).Count == 0);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _program.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task<List<JsonNode>> ReadAlertsAsync(string name) =>
        [.. (await GetAsync("alerts"))["alerts"]!.AsArray().OfType<JsonNode>().Where(alert => $"{alert["labels"]!["alertname"]}" == name)];

    private async Task<JsonNode> GetAsync(string path) =>
        JsonNode.Parse(await _http.GetStringAsync($"http://{_address}/api/v1/{path}"))!["data"]!;
}
