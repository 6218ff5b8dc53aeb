using System.Diagnostics;
using System.Net.Http.Json;
using ActorCluster.MultiNode.Tests.Harness;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using ActorCluster.TestSupport;
using Xunit;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary>One process of a build of <see cref="TemplateBuilds"/>. Its folder has its database and its node's data.</summary>
internal sealed class TemplateInstance(ChildProgram program, string url, string endpoints) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(url) };

    /// <summary>The client addresses of its cluster.</summary>
    public string Endpoints => endpoints;

    public static Task<TemplateInstance> ConnectAsync(string build, string folder, string bank, string endpoints) =>
        StartAsync(build, folder, bank, endpoints, [$"--ConnectionStrings:ActorCluster=Endpoints={endpoints}"]);

    /// <summary>The node makes a snapshot every few seconds. With an archive and an empty folder, it takes over from production.</summary>
    public static Task<TemplateInstance> EmbedAsync(string build, string folder, string bank, string? archive, bool holdsFormat = false)
    {
        string[] at = [.. FreePorts.Take(3).Select(port => $"127.0.0.1:{port}")];
        List<string> settings =
        [
            "DataDirectory=node-data", "Snapshot:Entries=100", $"HoldLogFormat={holdsFormat}",
            $"Members:n1:Client={at[0]}", $"Members:n1:Http={at[1]}", $"Members:n1:Remoting={at[2]}",
        ];
        if (archive is not null)
        {
            settings.AddRange($"Archive:Location={archive}", "Archive:RestoreWhenEmpty=true");
        }

        return StartAsync(build, folder, bank, at[0], settings.Select(setting => $"--ActorCluster:{setting}"));
    }

    /// <summary>One of several hosts whose nodes are one cluster. Each member has a client, an HTTP and a remoting address.</summary>
    public static Task<TemplateInstance> EmbedMemberAsync(string build, string folder, string bank, string[][] members, int own)
    {
        var settings = members.SelectMany((at, place) => (string[])
            [$"Members:n{place}:Client={at[0]}", $"Members:n{place}:Http={at[1]}", $"Members:n{place}:Remoting={at[2]}"]);
        string[] all = [$"Node=n{own}", "DataDirectory=node-data", "Snapshot:Entries=100", .. settings];
        return StartAsync(build, folder, bank, members[own][0], all.Select(setting => $"--ActorCluster:{setting}"));
    }

    public async Task<bool> IsHealthyAsync()
    {
        using var response = await _http.GetAsync("health");
        return await response.Content.ReadAsStringAsync() == "Healthy";
    }

    public Task<bool> TryPlaceAsync(string order) => TryAsync(_http.PostAsJsonAsync($"orders/{order}", new { item = "tea", total = 5 }));

    public Task<bool> TryCancelAsync(string order) => TryAsync(_http.DeleteAsync($"orders/{order}"));

    /// <returns>The status of each order; null while the table cannot be read.</returns>
    public async Task<Dictionary<string, string>?> ListAsync()
    {
        program.AssertRuns();
        Dictionary<string, string> rows = [];
        for (var after = ""; ;)
        {
            using var response = await _http.GetAsync($"orders?after={after}");
            if (!response.IsSuccessStatusCode)
            {
                return null;
            }

            var page = (await response.Content.ReadFromJsonAsync<List<Row>>())!;
            if (page.Count == 0)
            {
                return rows;
            }

            page.ForEach(row => rows.Add(row.Id, row.Status));
            after = page[^1].Id;
        }
    }

    public Task KillAsync() => program.KillAsync();

    public async Task StopAsync()
    {
        UnixSignal.TerminateOrKill(Process.GetProcessById(program.Id));
        Assert.True(await program.WhenEndedAsync() == 0 || OperatingSystem.IsWindows(), program.Output);
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return program.DisposeAsync();
    }

    private static async Task<TemplateInstance> StartAsync(
        string build, string folder, string bank, string endpoints, IEnumerable<string> settings)
    {
        NewCluster.PermitIfEmpty(Path.Combine(folder, "node-data"));
        var url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        string[] arguments = [build, "--urls", url, $"--Bank={bank}", "--Logging:LogLevel:Microsoft.AspNetCore=Error",
            "--Logging:LogLevel:Microsoft.DurableTask=Error", "--Logging:LogLevel:Microsoft.EntityFrameworkCore=Error", .. settings];
        var program = new ChildProgram(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = folder });
        if (await Record.ExceptionAsync(() => program.WhenPrintedAsync("Application started")) is { } failure)
        {
            await program.DisposeAsync();
            throw new InvalidOperationException($"{build} has not started:\n{program.Output}", failure);
        }

        return new(program, url, endpoints);
    }

    /// <summary>A request that fails may or may not have had its effect.</summary>
    private static async Task<bool> TryAsync(Task<HttpResponseMessage> request)
    {
        try
        {
            using var response = await request;
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private sealed record Row(string Id, string Status);
}
