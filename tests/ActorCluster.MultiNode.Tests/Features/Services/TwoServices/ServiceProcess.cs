using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;

namespace ActorCluster.MultiNode.Tests.Services.TwoServices;

/// <summary>The <see cref="Storefront"/> or the <see cref="Ledger"/>, in a process and a folder of its own.</summary>
internal sealed class ServiceProcess(string name, string endpoints, ConcurrentQueue<string?> log) : IDisposable
{
    private const string Listening = "Now listening on: ";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-service-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private Process? _process;
    private volatile string? _url;

    /// <summary>Kills the running process, if there is one, and starts another.</summary>
    public void Restart()
    {
        Kill();
        string[] arguments = [typeof(ServiceProcess).Assembly.Location, name, endpoints];
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = _folder.FullName };
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Note(line.Data);
        _process.ErrorDataReceived += (_, line) => Note(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Repeats the request until it succeeds.</summary>
    public Task PostAsync(string path) => SendAsync(HttpMethod.Post, path);

    public async Task<T> GetAsync<T>(string path) =>
        JsonSerializer.Deserialize<T>(await SendAsync(HttpMethod.Get, path), JsonSerializerOptions.Web)!;

    public void Dispose()
    {
        Kill();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    private Task<string> SendAsync(HttpMethod method, string path) => Eventually.GetAsync($"{name} serves {method} {path}", async () =>
    {
        if (_url is not { } url)
        {
            return null;
        }

        try
        {
            using var response = await _http.SendAsync(new(method, url + path));
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (HttpRequestException killed)
        {
            log.Enqueue($"{path}: {killed.Message}");
            return null;
        }
    });

    private void Note(string? line)
    {
        log.Enqueue(line);
        if (line?.Split(Listening) is [_, var url])
        {
            _url = url;
        }
    }

    private void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _url = null;
    }
}
