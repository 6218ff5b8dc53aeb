using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Docs;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>Node processes on a data set of ActorCluster.Tests/Formats.</summary>
internal sealed class RecordedCluster : IAsyncDisposable
{
    public const string FirstRelease = "1/sqlite";
    public const string SecondRelease = "7/keys";
    public const string ThirdRelease = "8/platform";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-test-");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string _dataSet;

    public RecordedCluster(string dataSet)
    {
        _dataSet = dataSet;
        Unpack();
        Nodes = [.. _folder.GetDirectories("n?").Select(each => each.Name).Order().Select(NodeNamed)];
        var members = Nodes.Select(node =>
            $$"""members.{{node.Name}} { client = "{{node.Client}}", http = "{{node.Http}}", remoting = "{{node.Remoting}}" }""");
        Array.ForEach(Nodes, node => File.WriteAllLines(node.SettingsFile, ["actorcluster {", "cluster-name = spec", .. members, "}"]));
        _http.BaseAddress = new($"http://{Nodes[^1].Http}");
        _http.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        _http.DefaultRequestHeaders.Authorization = dataSet == SecondRelease ? new("Basic", Convert.ToBase64String("root:root"u8)) : null;
    }

    public FaultNode[] Nodes { get; }

    private string Answers => Path.Combine(_folder.FullName, "answers");

    /// <summary>Gives the stopped nodes their recorded files again.</summary>
    public void Unpack()
    {
        Array.ForEach(_folder.GetDirectories(), each => each.Delete(recursive: true));
        var zip = Manual.PathOf($"../../tests/ActorCluster.Tests/Formats/{_dataSet}.zip");
        ZipFile.ExtractToDirectory(zip, _folder.FullName, overwriteFiles: true);
    }

    /// <summary>Starts the stopped nodes, and compares the last one's responses with those of the earlier release.</summary>
    public async Task AssertWholeAsync()
    {
        Nodes.Where(node => !node.IsRunning).ToList().ForEach(node => node.Start());
        await Eventually.HoldsAsync("the node is ready", async () =>
        {
            Assert.True(Nodes[^1].IsRunning, string.Join('\n', Nodes[^1].Output));
            return await Record.ExceptionAsync(() => _http.GetStringAsync("readyz")) is null;
        });
        await (_dataSet switch { FirstRelease => CompareFirstAsync(), SecondRelease => CompareSecondAsync(), _ => CompareThirdAsync() });

        // Peers must not have made up for a loss.
        Assert.DoesNotContain(Nodes[^1].Output, line => line.Contains("repaired") || line.Contains("rejoins") || line.Contains("are lost"));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Task.WhenAll(Nodes.Where(node => node.IsRunning).Select(node => node.KillAsync()));
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync()));
        _folder.Delete(recursive: true);
    }

    private FaultNode NodeNamed(string name, int number)
    {
        string[] at = [.. FreePorts.Take(3).Select(port => $"127.0.0.1:{port}")];
        return new(number, new(name, 0, at[0], at[1], at[2]), _folder.FullName, []);
    }

    private async Task CompareFirstAsync()
    {
        foreach (var topic in new[] { "orders", "together", "calls" })
        {
            await CompareAsync(File.ReadAllText(Path.Combine(Answers, $"events-{topic}.json")), $"v1/topics/{topic}/events?max=500");
        }

        await using var client = new ActorClusterClient(Nodes[^1].Client);
        foreach (var pair in JsonNode.Parse(File.ReadAllText(Path.Combine(Answers, "keys.json")))!["kvs"]!.AsArray())
        {
            var found = await client.Keys.GetAsync(Convert.FromBase64String($"{pair!["key"]}"));
            Assert.Equal($"{pair["value"]}", Convert.ToBase64String(found!.Value.Span));
        }
    }

    private async Task CompareSecondAsync()
    {
        foreach (var answer in File.ReadLines(Answers).Select(line => line.Split(' ', 3)))
        {
            await CompareAsync($"{{{answer[2][1..]}", answer[0], body: answer[1]);
        }

        await using var client = new ActorClusterClient(
            new ActorClusterClientOptions { Endpoints = Nodes[^1].Client, User = "root", Password = "root" });
        Assert.Equal("kept", $"{(await client.Registers.GetAsync("r")).Value}");
    }

    /// <summary>Workflows are left out, because they go on by themselves.</summary>
    private async Task CompareThirdAsync()
    {
        foreach (var answer in File.ReadLines(Answers).Select(line => line.Split(' ', 3)).Where(each => !each[1].StartsWith("workflows")))
        {
            await CompareAsync(answer[2], $"v1/{answer[1]}", space: answer[0]);
        }
    }

    private async Task CompareAsync(string recorded, string path, string? body = null, string space = "default")
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Content = body is null ? null : new StringContent(body);
        request.Headers.Add("actorcluster-space", space);
        using var response = await _http.SendAsync(request);
        var current = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, current);
        EarlierPlatformTests.AssertKept($"{space} {path}", JsonNode.Parse(recorded), JsonNode.Parse(current));
    }
}
