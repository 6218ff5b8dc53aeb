using System.Net;
using System.Text.Json;
using ActorCluster.MultiNode.Tests.Archive;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>A web application with an embedded node, as a process of its own.</summary>
[Long]
public sealed class EmbeddedNodeProcessTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-embedded-");
    private readonly WalletSite _site;

    public EmbeddedNodeProcessTests() => _site = new(_folder.FullName, nodes: 1, []);

    public async Task InitializeAsync()
    {
        await StartAsync();
        (await _site.Http.PostAsync($"{_site.AnyUrl}/accounts/annabel/top-ups?id=1&amount=42", null)).EnsureSuccessStatusCode();
        await Eventually.HoldsAsync("the top-up is credited", async () => await _site.BalanceOfAsync("annabel") == 42);
    }

    public async Task DisposeAsync()
    {
        await _site.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_node_serves_under_the_applications_path_and_survives_a_restart()
    {
        var http = _site.Http;
        var mapped = $"{_site.AnyUrl}/cluster";
        foreach (var url in new[] { mapped, _site.NodeUrls.Single() })
        {
            Assert.Equal("leader", JsonElement.Parse(await http.GetStringAsync($"{url}/status")).GetProperty("role").GetString());
        }

        using var wrong = await http.PostAsync($"{mapped}/v1/sagas", new StringContent("{"));
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        Assert.Contains("the body is not JSON", await wrong.Content.ReadAsStringAsync());
        Assert.Empty(await (await http.GetAsync($"{mapped}/nothing")).Content.ReadAsStringAsync());
        var metrics = await http.GetStringAsync($"{mapped}/metrics");
        Assert.Matches(@"\nprocess_resident_memory_bytes [1-9]\d+\n", metrics);
        Assert.Matches("""_count\{.*interface="http",outcome="refused".*\} [1-9]""", metrics);

        await _site.KillLeaderAsync();
        await StartAsync();
        Assert.Equal(42, await _site.BalanceOfAsync("annabel"));
    }

    [Fact]
    public async Task A_node_with_damaged_data_ends_the_application_with_an_error()
    {
        var name = await _site.KillLeaderAsync();
        DamagedSegment.FlipABit(Path.Combine(_folder.FullName, name, "journal"), "annabel");

        var application = _site.Launch(name);
        var exitCode = await application.WhenEndedAsync().WaitAsync(ServedNode.Patience);

        Assert.True(exitCode == 1, $"exit code {exitCode}\n{application.Output}");
        Assert.Contains($"{name} has failed, and its host stops", application.Output);
    }

    private async Task StartAsync()
    {
        await _site.StartAsync();
        await Eventually.HoldsAsync("the application is healthy", async () =>
        {
            using var health = await _site.Http.GetAsync($"{_site.AnyUrl}/health");
            return health.IsSuccessStatusCode;
        });
    }
}
