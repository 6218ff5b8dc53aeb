using System.Net.Http.Json;
using System.Text.Json;
using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary>
/// Three hosts of the previous release's template, whose embedded nodes are one cluster, are updated in turn under load. The first
/// also returns once. Each must be healthy before the next one stops, and only the last may end the way back.
/// </summary>
internal sealed class RollingHosts(TemplateBuilds builds) : IAsyncDisposable
{
    private const int OrdersPerStep = 40;

    private readonly string _bank = builds.NewFolder("hosts-bank");
    private readonly string[][] _members = [.. FreePorts.Take(9).Select(port => $"127.0.0.1:{port}").Chunk(3)];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly TemplateInstance[] _hosts = new TemplateInstance[3];

    private ShopLoad Shop => field ??= new(_bank);

    public static async Task RunAsync(TemplateBuilds builds)
    {
        await using var trip = new RollingHosts(builds);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(host => trip.StartAsync(host, builds.Released)));
        await trip.WhenFormatIsAsync(host: 0, 12);
        await trip.ReplaceAsync(0, builds.Updated, format: 12);
        await trip.ReplaceAsync(0, builds.Released, format: 12);
        await trip.ReplaceAsync(0, builds.Updated, format: 12);
        await trip.ReplaceAsync(1, builds.Updated, format: 12);
        await trip.ReplaceAsync(2, builds.Updated, format: 13);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Task.WhenAll(_hosts.OfType<TemplateInstance>().Select(host => host.DisposeAsync().AsTask()));
    }

    private async Task StartAsync(int host, string build) =>
        _hosts[host] = await TemplateInstance.EmbedMemberAsync(build, builds.NewFolder($"host-{host}"), _bank, _members, host);

    private async Task ReplaceAsync(int host, string build, int format)
    {
        var replaced = _hosts[host];
        Shop.Start([.. _hosts.Where(each => each != replaced)]);
        await Shop.WhenPlacedAsync(OrdersPerStep);
        await replaced.StopAsync();
        await StartAsync(host, build);
        await replaced.DisposeAsync();
        await Eventually.HoldsAsync($"host {host} is healthy", _hosts[host].IsHealthyAsync);
        await Shop.StopAsync();
        Shop.Start(_hosts[host]);
        await Shop.WhenPlacedAsync(OrdersPerStep);
        await Shop.StopAsync();
        await Shop.JudgeAsync(_hosts[host].Endpoints, _hosts);
        await WhenFormatIsAsync(host, format);
        var change = build == builds.Updated ? "is updated" : "has returned";
        Console.WriteLine($"host {host} {change}, at log format {format}: the {Shop.Count} orders so far are settled");
    }

    private Task WhenFormatIsAsync(int host, int format) => Eventually.HoldsAsync($"the data has log format {format}", async () =>
        (await _http.GetFromJsonAsync<JsonElement>($"http://{_members[host][1]}/v1/format")).GetProperty("format").GetInt32() == format);
}
