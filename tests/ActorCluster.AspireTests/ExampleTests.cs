using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using Aspire.Hosting.Testing;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.AspireTests;

/// <summary>src/examples/ActorCluster.AppHost: three nodes with a data directory, and a service.</summary>
public sealed class ExampleTests(ITestOutputHelper output) : AppHostTest(output)
{
    private static readonly string[] Nodes = ["cluster-n1", "cluster-n2", "cluster-n3"];

    [Fact]
    public async Task The_service_outlasts_a_stopped_node_and_its_data_outlasts_the_AppHost()
    {
        string? firstPorts;
        await using (var app = await StartExampleAsync(hasDashboard: false))
        {
            firstPorts = await app.GetConnectionStringAsync("cluster");
            Assert.Equal("Hello ann, you are visitor 1", await VisitAsync(app));

            await CommandAsync(app, "cluster-n1", KnownResourceCommands.StopCommand);
            await ReachesAsync(app, "cluster-n1", KnownResourceStates.Finished);
            Assert.Equal("Hello ann, you are visitor 2", await VisitAsync(app));

            var link = Assert.Single((await HealthyAsync(app, "cluster")).Snapshot.Urls);
            using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            Assert.Equal("Dashboard", link.DisplayProperties.DisplayName);
            Assert.Contains("<title>ActorCluster", await browser.GetStringAsync(link.Url), StringComparison.Ordinal);

            await CommandAsync(app, "cluster-n1", KnownResourceCommands.StartCommand);
            await HealthyAsync(app, "cluster-n1");
        }

        await using var next = await StartExampleAsync(hasDashboard: false);
        Assert.NotEqual(firstPorts, await next.GetConnectionStringAsync("cluster"));
        Assert.Equal("Hello ann, you are visitor 3", await VisitAsync(next));
    }

    [Fact]
    public async Task The_dashboard_of_Aspire_receives_the_metrics_of_every_node_and_the_trace_of_a_call()
    {
        using var silentProxy = new TcpListener(IPAddress.Loopback, 0);
        silentProxy.Start();
        await using var app = await StartExampleAsync(hasDashboard: true, proxy: $"http://{silentProxy.LocalEndpoint}");
        await VisitAsync(app);

        using var dashboard = app.CreateHttpClient("aspire-dashboard", "http");
        await Eventually.HoldsAsync("the telemetry has arrived", async () =>
        {
            var sources = (await dashboard.GetFromJsonAsync<JsonElement[]>("/api/telemetry/resources"))!;
            return Nodes.All(node => Has(node, "hasMetrics")) && Nodes.Any(node => Has(node, "hasTraces"));

            bool Has(string node, string signal) =>
                sources.Any(source => source.GetProperty("name").ValueEquals(node) && source.GetProperty(signal).GetBoolean());
        });
    }

    private static async Task<string> VisitAsync(DistributedApplication app)
    {
        using var http = app.CreateHttpClient("greeter", "http");

        // The service has no tracing of its own, and nodes start no trace.
        http.DefaultRequestHeaders.Add("traceparent", $"00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-01");
        return await http.GetStringAsync("/hello/ann");
    }

    private async Task<DistributedApplication> StartExampleAsync(bool hasDashboard, string? proxy = null)
    {
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.ActorCluster_AppHost>(
            [.. Settings, $"--Data={Path.Combine(Folder, "data")}", "--ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true"],
            (options, _) => options.DisableDashboard = !hasDashboard,
            Timeout);
        foreach (var node in Nodes)
        {
            builder.CreateResourceBuilder<ExecutableResource>(node).WithEnvironment("http_proxy", proxy);
        }

        var app = await StartAsync(builder);
        await HealthyAsync(app, "greeter");
        return app;
    }
}
