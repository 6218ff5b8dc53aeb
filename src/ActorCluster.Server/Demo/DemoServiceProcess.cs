using System.Diagnostics;
using System.Net.Http.Json;
using ActorCluster.Server.Nodes;

namespace ActorCluster.Server.Demo;

/// <summary>One of the demo's services in a process of its own; it ends with this process whichever way that ends.</summary>
internal sealed class DemoServiceProcess(string name, string folder, int port, HttpClient http) : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);

    private Process _process = null!;

    public string Name => name;

    public int Port => port;

    /// <summary>Starts the process and waits until it answers. After a kill, its ledger is still there.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var start = OwnProcess.Command("demo-service", Name, "--port", Port.ToString(), "--file", Path.Combine(folder, Name + ".db"));
        start.RedirectStandardInput = true;
        _process = Process.Start(start) ?? throw new InvalidOperationException($"the service {Name} did not start");
        await WhenAnsweringAsync(cancellation);
    }

    /// <summary>Ends the process as kill -9 does.</summary>
    public async Task KillAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    /// <summary>What stands in the service's books.</summary>
    public async Task<LedgerTotals> TotalsAsync(CancellationToken cancellation) =>
        (await http.GetFromJsonAsync<LedgerTotals>($"http://127.0.0.1:{Port}/totals", cancellation))!;

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private async Task WhenAnsweringAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await TotalsAsync(cancellation);
                return;
            }
            catch (HttpRequestException) when (!_process.HasExited)
            {
                await Task.Delay(Pause, cancellation);
            }
        }
    }
}
