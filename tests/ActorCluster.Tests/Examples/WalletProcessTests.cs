using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>The wallet example, as a process of its own.</summary>
[Long]
public sealed class WalletProcessTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-wallet-").FullName;
    private readonly int[] _ports = LocalCluster.FreePorts(4);
    private readonly StringBuilder _output = new();
    private readonly HttpClient _http = new();
    private Process _wallet = null!;

    public async Task InitializeAsync()
    {
        _http.BaseAddress = new Uri($"http://127.0.0.1:{_ports[0]}");
        await StartAsync();
    }

    public async Task DisposeAsync()
    {
        _wallet.Kill();
        await _wallet.WaitForExitAsync();
        _wallet.Dispose();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_node_serves_under_the_applications_path_and_survives_a_restart()
    {
        await TopUpAsync();

        // The node's own interface, under a path of the application's, and at its own address.
        foreach (var url in new[] { "/cluster", $"http://127.0.0.1:{_ports[2]}" })
        {
            using var status = JsonDocument.Parse(await _http.GetStringAsync($"{url}/status"));
            Assert.Equal("leader", status.RootElement.GetProperty("role").GetString());
        }

        using var wrong = await _http.PostAsync("/cluster/v1/sagas", new StringContent("{"));
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        Assert.Contains("the body is not JSON", await wrong.Content.ReadAsStringAsync());
        Assert.Empty(await (await _http.GetAsync("/cluster/nothing")).Content.ReadAsStringAsync());
        Assert.Matches(@"\nprocess_resident_memory_bytes [1-9]\d+\n", await _http.GetStringAsync("/cluster/metrics"));
        Assert.Matches("""_count\{.*interface="http",outcome="refused".*\} [1-9]""", await _http.GetStringAsync("/cluster/metrics"));

        _wallet.Kill();
        await _wallet.WaitForExitAsync();
        await StartAsync();
        Assert.True(await IsCreditedAsync());
    }

    [Fact]
    public async Task A_node_with_damaged_data_ends_the_application_with_an_error()
    {
        await TopUpAsync();
        _wallet.Kill();
        await _wallet.WaitForExitAsync();
        DamagedSegment.FlipABit(Path.Combine(_folder, "data", "wallet", "journal"), "annabel");

        StartProcess();
        await _wallet.WaitForExitAsync().WaitAsync(LocalCluster.Patience);

        lock (_output)
        {
            Assert.True(_wallet.ExitCode == 1, $"exit code {_wallet.ExitCode}\n{_output}");
            Assert.Contains("wallet has failed, and its host stops", _output.ToString());
        }
    }

    private async Task TopUpAsync()
    {
        using var response = await _http.PostAsync("/accounts/annabel/top-ups?id=1&amount=42", content: null);
        response.EnsureSuccessStatusCode();
        await Eventually.HoldsAsync("the top-up is credited", IsCreditedAsync);
    }

    private async Task<bool> IsCreditedAsync() => (await _http.GetStringAsync("/accounts/annabel")).Contains("""{"balance":42}""");

    private void StartProcess()
    {
        var program = Path.Combine(AppContext.BaseDirectory, "ActorCluster.Wallet.dll");
        var start = new ProcessStartInfo("dotnet", [program])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["ASPNETCORE_URLS"] = _http.BaseAddress!.ToString();
        start.Environment["ASPNETCORE_CONTENTROOT"] = Path.GetDirectoryName(program);
        start.Environment["ActorCluster__DataDirectory"] = Path.Combine(_folder, "data");
        start.Environment["ActorCluster__Members__wallet__Client"] = $"127.0.0.1:{_ports[1]}";
        start.Environment["ActorCluster__Members__wallet__Http"] = $"127.0.0.1:{_ports[2]}";
        start.Environment["ActorCluster__Members__wallet__Remoting"] = $"127.0.0.1:{_ports[3]}";
        _wallet = Process.Start(start)!;
        _wallet.OutputDataReceived += (_, line) => Note(line.Data);
        _wallet.ErrorDataReceived += (_, line) => Note(line.Data);
        _wallet.BeginOutputReadLine();
        _wallet.BeginErrorReadLine();
    }

    private async Task StartAsync()
    {
        StartProcess();
        await Eventually.HoldsAsync("the wallet is healthy or has ended", async () => _wallet.HasExited || await IsHealthyAsync());
        Assert.False(_wallet.HasExited, _output.ToString());
    }

    private async Task<bool> IsHealthyAsync()
    {
        try
        {
            using var answer = await _http.GetAsync("/health");
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false; // Not listening yet.
        }
    }

    private void Note(string? line)
    {
        lock (_output)
        {
            _output.AppendLine(line);
        }
    }
}
