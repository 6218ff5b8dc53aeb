using System.Diagnostics;
using System.Net.Http.Json;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Hosting;
using ActorCluster.Tests.Docs;
using Akka.Configuration;
using Npgsql;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.Tests.Packages.Production;

/// <summary>
/// Follows production.md with the packed template. It changes only the page's addresses, to those of the loopback network, and gives each
/// machine a folder as its root.
/// </summary>
[Collection(nameof(PackagesSpec))]
[Long(TimeoutMinutes = 25)]
public sealed class ProductionPageTests(PackedClone packed, ITestOutputHelper output) : IAsyncLifetime
{
    private const int ProxyMachine = 9;

    private static readonly int[] Machines = [1, 2, 3];

    private readonly List<CodeBlock> _unused = [.. new ManualPage("src/docs/production.md").Blocks];
    private readonly string _network = $"127.{Random.Shared.Next(100, 200)}.{Random.Shared.Next(256)}.";
    private readonly string _roots = Path.Combine(Path.GetTempPath(), $"actorcluster-machines-{Guid.NewGuid():N}");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly PostgresServer _postgres = new();
    private readonly Dictionary<int, PageShell> _machines = [];
    private readonly Dictionary<int, ShellProgram> _instances = [];
    private string _folder = "";

    private string Proxy => $"http://{_network}9:8080";

    /// <summary>The reader's own machine, with the solution.</summary>
    private PageShell Own => _machines[0];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var machine in _machines.Values)
        {
            output.WriteLine(machine.Output);
            await machine.DisposeAsync();
        }

        _http.Dispose();
        _postgres.Dispose();
        if (Directory.Exists(_roots))
        {
            Directory.Delete(_roots, recursive: true);
        }
    }

    [FactNeeding("git", "bash", "openssl", "postgres", "traefik", "prometheus", "prometheus-alertmanager", "mount")]
    public async Task A_shop_moves_to_production_and_is_deployed_without_a_failed_request()
    {
        await using var world = new OutsideWorld($"{_network}9");
        await world.StartAsync();
        await CreateShopAsync(world);
        var customers = new Customers(_http);
        await OrderFromEmbeddedNodeAsync(world, customers);
        await PrepareAsync();
        await MoveOrdersAsync();
        await Own.RunAsync(Take("role grant shop"));
        var instance = Take("Service.dll --urls");
        foreach (var machine in Machines)
        {
            await StartInstanceAsync(machine, instance, build: 1);
        }

        await StartProxyAndAlertsAsync();
        await customers.AssertBooksAsync(Proxy, world.Bank);
        Assert.Contains("working", await Own.RunAsync(Take("service list")), StringComparison.Ordinal);

        // The service's own tests must not use production, whose connection strings may be in their environment.
        Edit("Order.cs", "    public static Order Create", "    public string? Coupon { get; init; }\n\n    public static Order Create");
        await Own.RunAsync($"export ConnectionStrings__ActorCluster=Endpoints=10.0.0.1:2379\n{Take("migrations add Coupon")}");
        await customers.OrderDuringAsync(Proxy, () => DeployAsync(instance));

        output.WriteLine($"{customers.Count} orders");
        await customers.AssertBooksAsync(Proxy, world.Bank);
        await AssertTraceAsync(world);
        await AssertMonitoredAsync();
        await AssertDashboardAsync();
        await Own.RunAsync("echo $SHOP_PASSWORD | actorcluster stream forget orders 1 --user shop --password-file -");
        Assert.All(_instances.Values, each => Assert.DoesNotMatch(@"fail: (?!\S+HealthCheckService)", each.Output));
        await AssertCrashIsPagedAsync(world);
        Assert.Empty(_unused);
    }

    /// <summary>The code of the next unused block that has this text or this file's name.</summary>
    private string Take(string text)
    {
        var block = _unused.First(each => each.Tag == text || (!each.IsFile && each.Code.Contains(text, StringComparison.Ordinal)));
        _unused.Remove(block);
        return block.Code;
    }

    private async Task CreateShopAsync(OutsideWorld world)
    {
        var tool = await packed.InstallToolOnceAsync();
        _folder = await PackageReadme.CreateServiceAsync(packed, "production");
        await File.WriteAllTextAsync(Path.Combine(_folder, "Service", "RemoteBank.cs"), world.BankClient);
        Edit("Program.cs", "var app = builder.Build();", "builder.Services.AddSingleton<Bank, RemoteBank>();\nvar app = builder.Build();");

        var database = _postgres.NewDatabase();
        var server = new NpgsqlConnectionStringBuilder(database);
        Dictionary<string, string> addresses = new()
        {
            ["10.0.0."] = _network,
            ["https://pager.internal"] = world.Url,
            ["127.0.0.1:2379"] = $"{_network}8:2379",
            ["PGHOST=db.internal"] = $"PGHOST={server.Host} PGPORT={server.Port}",
            ["Host=db.internal"] = $"Host={server.Host};Port={server.Port}",
        };
        foreach (var machine in Machines.Append(ProxyMachine).Prepend(0))
        {
            _machines[machine] = new($"{_roots}/{machine}", addresses, machine == 0 ? _folder : null);
        }

        File.CreateSymbolicLink(Own.PlaceOf("/usr/local/bin/actorcluster"), tool);
        await ManageDatabaseAsync(database);
    }

    /// <summary>As on a managed server, the administrator is no superuser, and each login needs TLS and a password.</summary>
    private async Task ManageDatabaseAsync(string database)
    {
        await Own.RunAsync($$"""
            (cd '{{PostgresServer.Query(database, "SHOW data_directory")}}'
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.crt
            chown --reference=. server.key server.crt
            cp server.crt '{{_roots}}/db-ca.pem'
            printf 'host all akka all trust\nhostssl all all all scram-sha-256\n' > pg_hba.conf)
            export PGUSER=administrator PGPASSWORD=made-up
            """);
        PostgresServer.Execute(database, "CREATE ROLE administrator LOGIN CREATEROLE CREATEDB PASSWORD 'made-up'");
        PostgresServer.Execute(database, "ALTER SYSTEM SET ssl = on");
        PostgresServer.Execute(database, "SELECT pg_reload_conf()");
    }

    /// <summary>The bank is down for the last orders, so their payments move to the cluster unfinished.</summary>
    private async Task OrderFromEmbeddedNodeAsync(OutsideWorld world, Customers customers)
    {
        // Addresses can only be set for a named member, so this takes the name that the node gives itself.
        var member = $"--ActorCluster:Members:{HostSettings.Complete(Config.Empty, node: null).Name.Name}";
        var url = $"http://{_network}8:5001";
        var service = await Own.StartAsync(
            $"dotnet build Service\ncd Service && dotnet bin/Debug/net11.0/Service.dll --urls {url} --environment Development "
            + $"{member}:Client=10.0.0.8:2379 {member}:Http=10.0.0.8:8081 {member}:Remoting=10.0.0.8:4053");
        await WaitForAsync($"{url}/health");
        await Task.WhenAll(Enumerable.Range(0, 120).Select(_ => customers.OrderAsync(url)));
        await customers.AssertBooksAsync(url, world.Bank);
        world.IsBankDown = true;
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => customers.OrderAsync(url)));
        await Own.RunAsync(Take("before.jsonl"));
        await service.StopAsync();
        world.IsBankDown = false;
    }

    private async Task PrepareAsync()
    {
        Edit("Program.cs", "var app = builder.Build();", $"{Take("AddOpenTelemetry")}var app = builder.Build();");
        Edit("Program.cs", "using ActorCluster.Hosting;", "using ActorCluster.Hosting;\nusing OpenTelemetry.Trace;");
        await Own.RunAsync(Take("migrations add Initial"));
        Assert.True(IsPrecompiled("ActorCluster.dll"));
        Assert.False(IsPrecompiled("Akka.Streams.dll"));
        await Own.RunAsync(Take("/dev/urandom"));
        File.Copy($"{_roots}/db-ca.pem", Own.PlaceOf("/etc/shop/db-ca.pem"));
        foreach (var machine in _machines.Values.Where(each => each != Own))
        {
            await machine.CopyAsync(Own, "/etc/shop/db-ca.pem", "/etc/shop/db-ca.pem");
        }

        await Own.RunAsync(Take("psql"));
    }

    private bool IsPrecompiled(string assembly)
    {
        using var image = new PEReader(File.OpenRead(Own.PlaceOf($"/opt/shop/1/{assembly}")));
        return image.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }

    private async Task MoveOrdersAsync()
    {
        var settings = Take("cluster.conf");
        Own.Save("/etc/shop/private/cluster.conf", settings);
        await Own.RunAsync(Take("snapshot salvage"));
        await Own.RunAsync("openssl verify -x509_strict -purpose sslserver -CAfile /etc/shop/ca.pem $PRIVATE/tls/n1/clients.pem");
        var start = Take("systemctl");
        var unit = await File.ReadAllTextAsync(new ManualPage("hocon/systemd/actorcluster@.service").FullPath);
        var tool = Path.GetDirectoryName(await packed.InstallToolOnceAsync())!;
        foreach (var number in Machines)
        {
            var machine = _machines[number];
            await machine.CopyAsync(Own, tool, "/opt/actorcluster");
            machine.Save("/etc/systemd/system/actorcluster@.service", unit);
            machine.Save("/etc/actorcluster/cluster.conf", settings);
            await machine.CopyAsync(Own, "/etc/shop/ca.pem", "/etc/shop/ca.pem");
            await machine.CopyAsync(Own, "/etc/shop/private/data", "/var/lib/actorcluster");
            await machine.CopyAsync(Own, $"/etc/shop/private/tls/n{number}", $"/etc/actorcluster/tls/n{number}");
            await machine.StartAsync(start.Replace("@n1", $"@n{number}"));
        }

        var status = Take("actorcluster status");
        await RepeatAsync("the cluster has a leader", () => Own.RunAsync(status));
        await CompareOrdersAsync(Take("old-node-data"));
    }

    private async Task CompareOrdersAsync(string comparison)
    {
        var recorded = Path.Combine(_folder, "Service", "node-data", "before.jsonl");
        var events = await File.ReadAllLinesAsync(recorded);
        await File.AppendAllLinesAsync(recorded, ["""{"data":"an order that the cluster lacks"}"""]);
        Assert.NotNull(await Record.ExceptionAsync(() => Own.RunAsync(comparison)));

        await File.WriteAllLinesAsync(recorded, events);
        Assert.Contains($"All {events.Length} events have moved", await Own.RunAsync(comparison), StringComparison.Ordinal);
        Assert.False(File.Exists(recorded));
    }

    private async Task StartInstanceAsync(int number, string script, int build)
    {
        var machine = _machines[number];
        await machine.CopyAsync(Own, $"/opt/shop/{build}", $"/opt/shop/{build}");
        await machine.RunAsync(await Own.RunAsync("echo export SHOP_PASSWORD=$SHOP_PASSWORD DB_SHOP_PASSWORD=$DB_SHOP_PASSWORD"));
        _instances[number] = await machine.StartAsync(script.Replace("1:5001", $"{number}:5001").Replace("shop/1", $"shop/{build}"));
        await WaitForAsync($"http://{_network}{number}:5001/health");
    }

    private async Task StartProxyAndAlertsAsync()
    {
        var machine = _machines[ProxyMachine];
        await machine.CopyAsync(Own, "/etc/shop/ca.pem", "/etc/shop/ca.pem");
        machine.Save("/etc/shop/prometheus-password", await Own.RunAsync("echo $PROMETHEUS_PASSWORD"));
        Array.ForEach(["traefik.yml", "routes.yml", "prometheus.yml", "alertmanager.yml"], file => machine.Save(file, Take(file)));
        File.Copy(new ManualPage("src/docs/operations/alerts.yml").FullPath, machine.PlaceOf("alerts.yml"));
        foreach (var command in Take("traefik --configFile").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await machine.StartAsync(command);
        }

        await WaitForAsync($"{Proxy}/orders");
    }

    private async Task DeployAsync(string instance)
    {
        Assert.Contains("Nothing would break", await Own.RunAsync(Take("Service.dll check")), StringComparison.Ordinal);
        foreach (var machine in Machines)
        {
            await _instances[machine].StopAsync();
            await StartInstanceAsync(machine, instance, build: 2);
        }
    }

    private async Task AssertDashboardAsync()
    {
        using var authority = X509CertificateLoader.LoadCertificateFromFile(Own.PlaceOf("/etc/shop/ca.pem"));
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.Add(authority);
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } });
        var login = (await Own.RunAsync("echo root:$ROOT_PASSWORD")).TrimEnd();
        browser.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));

        var overview = await browser.GetFromJsonAsync<JsonNode>($"https://{_network}1:8081/ui/api/overview");

        Assert.Equal("root", $"{overview!["user"]}");
        Assert.DoesNotContain("service 'orders'", string.Join('\n', overview["concerns"]!.AsArray().Select(each => each!["text"])));
    }

    private async Task AssertTraceAsync(OutsideWorld world)
    {
        var trace = $"{ActivityTraceId.CreateRandom()}";
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Proxy}/orders/traced");
        request.Content = JsonContent.Create(new { item = "tea", total = 5 });
        request.Headers.Add("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");
        using var response = await _http.SendAsync(request);
        foreach (var span in new[] { "POST /orders", "Payment", "Charge" })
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

    /// <summary>Enough instances remain, so this is the crash's only alert.</summary>
    private async Task AssertCrashIsPagedAsync(OutsideWorld world)
    {
        await _instances[3].KillAsync();

        var page = await Eventually.GetAsync(
            "the pager is called", () => Task.FromResult(world.FindPage("orders")), everyMs: 500, TimeSpan.FromMinutes(3));

        Assert.Equal("InstanceSilent", $"{Assert.Single(page["alerts"]!.AsArray())!["labels"]!["alertname"]}");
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
