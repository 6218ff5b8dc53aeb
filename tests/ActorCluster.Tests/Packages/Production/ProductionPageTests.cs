using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorCluster.Tests.Docs;
using Npgsql;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.Tests.Packages.Production;

/// <summary>Follows production.md with the packed template. The page's machines are addresses of the loopback network.</summary>
[Collection(nameof(PackagesSpec))]
[Long(TimeoutMinutes = 25)]
public sealed class ProductionPageTests(PackedClone packed, ITestOutputHelper output) : IDisposable
{
    private static readonly ManualPage Page = new("src/docs/production.md");
    private static readonly int[] Machines = [1, 2, 3];

    private readonly string _network = $"127.{Random.Shared.Next(100, 200)}.{Random.Shared.Next(256)}.";
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly PostgresServer _postgres = new();
    private readonly Dictionary<int, ShellProgram> _instances = [];
    private PageShell _shell = null!;
    private string _folder = "";

    private string Proxy => $"http://{_network}9:8080";

    public void Dispose()
    {
        _http.Dispose();
        _postgres.Dispose();
    }

    [FactNeeding("git", "bash", "openssl", "postgres", "traefik", "prometheus")]
    public async Task A_shop_moves_to_production_and_is_deployed_without_a_failed_request()
    {
        await using var world = new OutsideWorld($"{_network}9");
        await world.StartAsync();
        await using var shell = await CreateShopAsync(world);
        try
        {
            await FollowPageAsync(world, new Customers(_http));
        }
        finally
        {
            output.WriteLine(shell.Output);
        }
    }

    private async Task FollowPageAsync(OutsideWorld world, Customers customers)
    {
        await OrderFromEmbeddedNodeAsync(world, customers);
        Edit("Program.cs", "var app = builder.Build();", $"{_shell.Take("AddOpenTelemetry")}var app = builder.Build();");
        Edit("Program.cs", "using ActorCluster.Hosting;", "using ActorCluster.Hosting;\nusing OpenTelemetry.Trace;");
        foreach (var step in new[] { "migrations add Initial", "openssl", "psql", "snapshot salvage" })
        {
            await _shell.RunAsync(_shell.Take(step));
        }

        await StartNodesAsync();
        await _shell.RunAsync(_shell.Take("auth enable"));
        var instance = _shell.Take("Service.dll --urls");
        foreach (var machine in Machines)
        {
            await StartInstanceAsync(machine, instance);
        }

        await StartProxyAndAlertsAsync();
        await customers.AssertBooksAsync(Proxy, world.Bank);

        // The tests run with production's connection strings in their environment.
        Edit("Order.cs", "    public static Order Create", "    public string? Coupon { get; init; }\n\n    public static Order Create");
        await _shell.RunAsync(_shell.Take("migrations add Coupon"));
        await customers.OrderDuringAsync(Proxy, () => DeployAsync(instance.Replace("shop/1", "shop/2")));

        output.WriteLine($"{customers.Count} orders");
        await customers.AssertBooksAsync(Proxy, world.Bank);
        await AssertTraceAsync(world);
        await AssertMonitoredAsync();
        Assert.All(_instances.Values, each => Assert.DoesNotMatch(@"fail: (?!\S+HealthCheckService)", each.Output));
        Assert.Empty(_shell.Unused);
    }

    private async Task<PageShell> CreateShopAsync(OutsideWorld world)
    {
        var tool = await packed.InstallToolOnceAsync();
        _folder = await PackageReadme.CreateServiceAsync(packed, "production");
        await File.WriteAllTextAsync(Path.Combine(_folder, "Service", "RemoteBank.cs"), world.BankClient);
        Edit("Program.cs", "var app = builder.Build();", "builder.Services.AddSingleton<Bank, RemoteBank>();\nvar app = builder.Build();");

        var server = new NpgsqlConnectionStringBuilder(_postgres.NewDatabase());
        var standIns = new[] { "/etc/shop", "/opt/shop", "/var/lib", "/mnt/backups" }
            .ToDictionary(path => path, path => Directory.CreateDirectory($"{packed.Folder}/machines{path}").FullName);
        standIns["10.0.0."] = _network;
        standIns["Host=db.internal;SSL Mode=VerifyFull"] = $"Host={server.Host};Port={server.Port}";
        _shell = new(Page, _folder, standIns);
        await _shell.RunAsync($"""
            export PGHOST={server.Host} PGPORT={server.Port} PGUSER={server.Username} PGDATABASE={server.Database}
            export PATH="{Path.GetDirectoryName(tool)}:{Path.GetDirectoryName(ForeignProgram.PathOf("psql"))}:$PATH"
            """);
        return _shell;
    }

    /// <summary>The bank is down for the last orders, so their payments move to the cluster unfinished.</summary>
    private async Task OrderFromEmbeddedNodeAsync(OutsideWorld world, Customers customers)
    {
        var url = $"http://{_network}8:5001";
        var service = await _shell.StartAsync(
            $"dotnet build Service\ncd Service && dotnet bin/Debug/net10.0/Service.dll --urls {url} "
            + string.Join(' ', ShownProgram.OneNodeOnFreePorts));
        await WaitForAsync($"{url}/health");
        await Task.WhenAll(Enumerable.Range(0, 120).Select(_ => customers.OrderAsync(url)));
        await customers.AssertBooksAsync(url, world.Bank);
        world.IsBankDown = true;
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => customers.OrderAsync(url)));
        await service.StopAsync();
        world.IsBankDown = false;
    }

    private async Task StartNodesAsync()
    {
        await _shell.SaveAsync("cluster.conf", into: "/etc/shop");
        var node = _shell.Take("actorcluster node");
        foreach (var machine in Machines)
        {
            await _shell.StartAsync(node.Replace("/n1", $"/n{machine}").Replace(" n1 ", $" n{machine} "));
        }

        var status = _shell.Take("actorcluster status");
        await RepeatAsync("the cluster has a leader", () => _shell.RunAsync(status));
        Directory.Delete(Path.Combine(_folder, "Service", "node-data"), recursive: true);
    }

    private async Task StartInstanceAsync(int machine, string script)
    {
        _instances[machine] = await _shell.StartAsync(script.Replace($"{_network}1:5001", $"{_network}{machine}:5001"));
        await WaitForAsync($"http://{_network}{machine}:5001/health");
    }

    private async Task StartProxyAndAlertsAsync()
    {
        await Task.WhenAll(_shell.SaveAsync("traefik.yml"), _shell.SaveAsync("routes.yml"), _shell.SaveAsync("prometheus.yml"));
        File.Copy(new ManualPage("src/docs/operations/alerts.yml").FullPath, Path.Combine(_folder, "alerts.yml"));
        foreach (var command in _shell.Take("traefik --configFile").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await _shell.StartAsync(command);
        }

        await WaitForAsync($"{Proxy}/orders");
    }

    private async Task DeployAsync(string instance)
    {
        Assert.Contains("Nothing would break", await _shell.RunAsync(_shell.Take("Service.dll check")), StringComparison.Ordinal);
        foreach (var machine in Machines)
        {
            await _instances[machine].StopAsync();
            await StartInstanceAsync(machine, instance);
        }
    }

    private async Task AssertTraceAsync(OutsideWorld world)
    {
        var trace = $"{ActivityTraceId.CreateRandom()}";
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Proxy}/orders/traced");
        request.Content = JsonContent.Create(new { item = "tea", total = 5 });
        request.Headers.Add("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");
        using var response = await _http.SendAsync(request);
        foreach (var span in new[] { "HttpRequestIn", "process orders", "Charge" })
        {
            await Eventually.HoldsAsync($"the order's trace has '{span}'", () => world.HasSpan(trace, span));
        }
    }

    private async Task AssertMonitoredAsync()
    {
        await Eventually.HoldsAsync("Prometheus scrapes all nodes", async () => (await AskAsync("query?query=up==1", "result")).Count == 3);
        Assert.NotEmpty(await AskAsync("rules", "groups"));
        Assert.DoesNotContain(await AskAsync("alerts", "alerts"), alert => $"{alert!["state"]}" == "firing");

        async Task<JsonArray> AskAsync(string path, string list) =>
            (await _http.GetFromJsonAsync<JsonNode>($"http://{_network}9:9090/api/v1/{path}"))!["data"]![list]!.AsArray();
    }

    private Task WaitForAsync(string url) => RepeatAsync($"{url} responds", () => _http.GetStringAsync(url));

    private static Task RepeatAsync(string what, Func<Task> attempt) =>
        Eventually.HoldsAsync(what, async () => await Record.ExceptionAsync(attempt) is null);

    private void Edit(string name, string before, string after)
    {
        var file = Path.Combine(_folder, "Service", name);
        var code = File.ReadAllText(file);
        Assert.Contains(before, code, StringComparison.Ordinal);
        File.WriteAllText(file, code.Replace(before, after));
    }
}
