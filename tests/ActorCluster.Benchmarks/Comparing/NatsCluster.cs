using System.Diagnostics;
using ActorCluster.Server.Nodes;
using ActorCluster.Tests.Harness;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>Three NATS servers with JetStream on free ports, with their data in a temporary folder.</summary>
internal sealed class NatsCluster : IAsyncDisposable
{
    public const string Program = "nats-server";

    private const int Servers = 3;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-nats-");
    private readonly string[] _clients = FreeAddresses();
    private readonly string[] _monitors = FreeAddresses();
    private readonly string[] _routes = FreeAddresses();
    private readonly List<Process> _processes = [];

    public string Url => $"nats://{_clients[0]}";

    public IReadOnlyList<int> ProcessIds => _processes.ConvertAll(process => process.Id);

    /// <summary>The setting for that came with release 2.10.</summary>
    public static async Task<bool> CanFlushAsync() => Version.Parse(await Tool.VersionOfAsync(Program)) >= new Version(2, 10);

    /// <param name="flushes">Whether an event is on disk before it is acknowledged.</param>
    public async Task StartAsync(bool flushes)
    {
        var routes = string.Join(", ", _routes.Select(route => $"\"nats://{route}\""));
        for (var i = 0; i < Servers; i++)
        {
            var path = Path.Combine(_folder.FullName, $"n{i}");
            await File.WriteAllTextAsync($"{path}.conf", $$"""
                server_name: n{{i}}, listen: "{{_clients[i]}}", http: "{{_monitors[i]}}", log_file: "{{path}}.log"
                jetstream { store_dir: "{{path}}"{{(flushes ? ", sync_interval: always" : "")}} }
                cluster { name: c, listen: "{{_routes[i]}}", routes: [{{routes}}] }
                """);
            _processes.Add(Process.Start(Program, ["-c", $"{path}.conf"]));
        }

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var monitor in _monitors)
        {
            await Eventually.HoldsAsync("JetStream serves", () => IsHealthyAsync(http, monitor));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private static string[] FreeAddresses() => [.. FreePorts.Take(Servers).Select(port => $"127.0.0.1:{port}")];

    private static async Task<bool> IsHealthyAsync(HttpClient http, string monitor)
    {
        try
        {
            using var response = await http.GetAsync($"http://{monitor}/healthz");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return false;
        }
    }
}
