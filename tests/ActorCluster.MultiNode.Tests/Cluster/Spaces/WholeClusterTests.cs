using System.Text;
using System.Text.Json;
using ActorCluster.Backups;
using ActorCluster.Client;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Root's default space is "a". It does not narrow the calls that are meant for the whole cluster.</summary>
public sealed class WholeClusterTests(WholeClusterTests.Cluster cluster) : IClassFixture<WholeClusterTests.Cluster>
{
    private const string AllSpaces = "spaces      default, a, b\n";

    private readonly string _file = Path.Combine(cluster.Node.Folder, Path.GetRandomFileName());

    [Fact]
    public async Task The_command_line_saves_all_spaces_unless_one_is_named()
    {
        Assert.Contains(AllSpaces, await cluster.RunAsync("snapshot", "save", _file));
        Assert.Contains(AllSpaces, await StatusAsync(_file));

        Assert.Contains("spaces      only b, ", await cluster.RunAsync("snapshot", "save", _file, "--space", "b"));
        Assert.Equal(["b"], JsonElement.Parse(await StatusAsync(_file, "-o", "json")).GetProperty("spaces").Deserialize<string[]>()!);
        await using var restored = new ServedNode("m", ServedNode.Member("m"));
        await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", _file, "--data", restored.Folder);
        await restored.StartAsync();
        await restored.Node.WhenServing.WaitAsync(ServedNode.Patience);
        Assert.Equal("of b", (await restored.RunAsync("kv", "get", "k")).Output.Trim());
    }

    [Fact]
    public async Task The_client_saves_all_spaces()
    {
        using var client = new ActorClusterClient(
            new ActorClusterClientOptions { Endpoints = cluster.Node.Client, User = "root", Password = "secret" });
        await using (var file = File.Create(_file))
        {
            await client.Backups.SaveAsync(file);
        }

        Assert.Contains(AllSpaces, await StatusAsync(_file));
    }

    [Fact]
    public async Task The_gateway_saves_all_spaces()
    {
        var lines = (await cluster.PostAsync("/v3/maintenance/snapshot", "{}")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var pieces = lines.Select(line => JsonElement.Parse(line).GetProperty("result").GetProperty("blob").GetBytesFromBase64());
        await File.WriteAllBytesAsync(_file, pieces.SelectMany(piece => piece).ToArray());

        Assert.Contains(AllSpaces, await StatusAsync(_file));
    }

    [FactNeeding("etcdctl")]
    public async Task Etcdctl_saves_all_spaces()
    {
        var saved = await Tool.RunAsync(ForeignProgram.Command(
            "etcdctl", $"--endpoints={cluster.Node.Client}", "--user=root:secret", "--dial-timeout=60s", "snapshot", "save", _file));

        Assert.True(saved.ExitCode == 0, $"{saved}");
        Assert.Contains(AllSpaces, await StatusAsync(_file));
    }

    [Fact]
    public async Task A_scheduled_backup_lists_its_spaces()
    {
        var folder = Path.Combine(cluster.Node.Folder, "backups");
        var saved = cluster.Node.Node.Replica;
        await new ScheduledBackups(saved, saved.Group, saved.SideData, new(folder, TimeSpan.FromHours(1), 1)).SaveIfDueAsync();

        Assert.Contains(AllSpaces, await StatusAsync(Directory.GetFiles(Path.Combine(folder, "n1"), "*.manifest").Single()));
    }

    [Fact]
    public async Task The_status_of_an_endpoint_is_that_of_the_cluster()
    {
        var status = JsonElement.Parse(await cluster.PostAsync("/v3/maintenance/status", "{}"));

        Assert.Equal($"{cluster.Node.Node.ClusterId}", status.GetProperty("header").GetProperty("cluster_id").GetString());
    }

    [Fact]
    public async Task The_time_is_reset_in_all_spaces() =>
        Assert.Matches("^the log's time .*\nspace a: .*\nspace b: ", await cluster.RunAsync("time", "reset"));

    [Fact]
    public async Task The_alarms_of_all_spaces_are_listed_and_disarmed()
    {
        var node = cluster.Node.Node;
        var raise = $$"""{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": "{{node.Replica.MemberId(node.Name)}}"}""";
        await cluster.PostAsync("/v3/maintenance/alarm", raise);
        await cluster.PostAsync("/v3/maintenance/alarm", raise, space: "b");

        await Assert.ThrowsAsync<HttpRequestException>(() => cluster.Node.GetAsync("/readyz"));
        Assert.Equal(["default CORRUPT n1", "b CORRUPT n1"], await AlarmsAsync("list", "alarms"));
        Assert.Equal(["b CORRUPT n1"], await AlarmsAsync("list", "alarms", "--space", "b"));
        Assert.Equal(["default CORRUPT n1", "b CORRUPT n1"], await AlarmsAsync("disarm", "disarmed"));
        Assert.Equal("no alarm is raised", (await cluster.RunAsync("alarm", "list")).Trim());
        Assert.Equal("ok\n", await cluster.Node.GetAsync("/readyz"));

        async Task<string[]> AlarmsAsync(string verb, string list, params string[] more) =>
        [
            .. JsonElement.Parse(await cluster.RunAsync(["alarm", verb, "-o", "json", .. more])).GetProperty(list).EnumerateArray()
                .Select(each => $"{each.GetProperty("space")} {each.GetProperty("alarm")} {each.GetProperty("member")}"),
        ];
    }

    private static async Task<string> StatusAsync(params string[] arguments) =>
        (await MemberCommands.ToolAsync(0, ["snapshot", "status", .. arguments])).Output;

    public sealed class Cluster : IAsyncLifetime
    {
        internal ServedNode Node { get; private set; } = null!;

        private string PasswordFile => Path.Combine(Node.Folder, "password");

        public async Task InitializeAsync()
        {
            Node = await ServedNode.AloneAsync("actorcluster { auth.bcrypt-cost = 4, requests.timeout = 30s }");
            await using var own = Node.Node.CreateClient(ServedNode.Patience);
            await Task.WhenAll(own.Spaces.CreateAsync("a"), own.Spaces.CreateAsync("b"));
            await own.InSpace("b").Keys.PutAsync("k", "of b");
            await own.Auth.AddUserAsync("root", "secret");
            await own.Auth.EnableAsync();
            await File.WriteAllTextAsync(PasswordFile, "secret");
            await RunAsync("user", "default-space", "root", "a");
        }

        public Task DisposeAsync() => Node.DisposeAsync().AsTask();

        public async Task<string> RunAsync(params string[] arguments) => (await MemberCommands.ToolAsync(
            0, [.. arguments, "--endpoints", Node.Client, "--user", "root", "--password-file", PasswordFile])).Output;

        public async Task<string> PostAsync(string path, string body, string? space = null)
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes("root:secret")));
            if (space is not null)
            {
                http.DefaultRequestHeaders.Add("actorcluster-space", space);
            }

            using var response = await http.PostAsync($"http://{Node.Http}{path}", new StringContent(body));
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
    }
}
