using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Formats;

/// <summary>Key history that an earlier release has written: see record-keys.</summary>
public sealed class EarlierKeysTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reads_hashes_and_watches_are_those_of_the_earlier_release(bool fromBackup)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", "7", "keys.zip"), folder);
        if (fromBackup)
        {
            Directory.Delete(Path.Combine(folder, "n1"), recursive: true);
            File.Move(Path.Combine(folder, "keys.backup"), Path.Combine(folder, "restore.backup"));
        }

        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "");
        var node = cluster.Nodes[0];
        await using var listener = await ClientListener.StartAsync(node);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri($"http://{node.Settings.Self.Http}");
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("root:root"u8));
        foreach (var recorded in File.ReadLines(Path.Combine(folder, "answers")).Select(line => line.Split(' ', 3)))
        {
            using var response = await http.PostAsync(recorded[0], new StringContent(recorded[1]));
            Assert.Equal(recorded[2], (await response.Content.ReadAsStringAsync()).Split('}', 2)[1].TrimEnd());
        }

        await CheckWatchAsync(http, File.ReadAllLines(Path.Combine(folder, "watch"))[1]);
        if (!fromBackup)
        {
            Assert.Equal("kept"u8.ToArray(), (await node.Registers.GetAsync("r")).Value!.Value.ToArray());
            Assert.Equal(7, (await node.Shared.Counter("c").GetAsync()).Value);
        }
    }

    private static async Task CheckWatchAsync(HttpClient http, string recorded)
    {
        const string all = """{"create_request": {"key": "AA==", "range_end": "AA==", "start_revision": 7, "prev_kv": true}}""";
        using var request = new HttpRequestMessage(HttpMethod.Post, "v3/watch") { Content = new StringContent(all) };
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Contains("created", await lines.ReadLineAsync());
        Assert.Equal(EventsOf(recorded), EventsOf((await lines.ReadLineAsync())!));

        static string EventsOf(string line) => JsonNode.Parse(line)!["result"]!["events"]!.ToJsonString();
    }
}
