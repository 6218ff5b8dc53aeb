namespace ActorCluster.Tests.Packages;

/// <summary>A web service among the last release's examples, running at a free port.</summary>
internal sealed class ReleasedService(BackgroundProgram program, string url) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(url) };

    public static async Task<ReleasedService> StartAsync(LastRelease release, string example, params IEnumerable<string> arguments)
    {
        var assembly = await release.BuildExampleAsync(example);
        var url = $"http://127.0.0.1:{LocalCluster.FreePorts(1)[0]}";
        string[] command = [assembly, "--urls", url, .. arguments];
        return new(await BackgroundProgram.StartAsync("Application started", Path.GetDirectoryName(assembly)!, "dotnet", command), url);
    }

    public Task<string> GetAsync(string path) => _http.GetStringAsync(path);

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return program.DisposeAsync();
    }
}
