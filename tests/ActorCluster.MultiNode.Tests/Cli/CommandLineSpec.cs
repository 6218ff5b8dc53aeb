using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>The program as a person at a terminal uses it.</summary>
[Collection(nameof(CommandLineNode))]
public sealed class CommandLineSpec(CommandLineNode shared) : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("actorcluster-cli-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task UpRefusesATakenPortWithOneClearLineAndStartsNothing()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var address = taken.LocalEndpoint.ToString()!;
        var ports = FreePorts.Take(2);
        var file = await WriteAsync("taken.conf", $$"""
            actorcluster.members.n1 { client = "{{address}}", http = "127.0.0.1:{{ports[0]}}", remoting = "127.0.0.1:{{ports[1]}}" }
            """);
        var result = await RunAsync("up", "--config", file, "--data", Path.Combine(folder, "data"));
        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith($"error: {address} is taken", Assert.Single(Lines(result.Error)));
        Assert.False(File.Exists(Path.Combine(folder, "data", "nodes.json")));
    }

    [Fact]
    public async Task UpRefusesADirectoryThatCannotBeWritten()
    {
        var file = await WriteAsync("a-file", "");
        var result = await RunAsync("up", "--config", await FreeMembersAsync(), "--data", Path.Combine(file, "data"));
        Assert.Equal(2, result.ExitCode);
        Assert.Contains("cannot be written", Assert.Single(Lines(result.Error)));
    }

    [Fact]
    public async Task UpRefusesWrongSettingsAllAtOnceAndStartsNothing()
    {
        var file = await WriteAsync("wrong.conf", $$"""
            include {{ConfigFile.Quote(await FreeMembersAsync())}}
            actorcluster.raft.tick = -1
            actorcluster.no-such-key = 1
            """);
        var result = await RunAsync("up", "--config", file, "--data", Path.Combine(folder, "data"));
        Assert.Equal(2, result.ExitCode);
        Assert.Contains("actorcluster.raft.tick", result.Error);
        Assert.Contains("no-such-key", result.Error);
        Assert.False(File.Exists(Path.Combine(folder, "data", "nodes.json")));
    }

    [Fact]
    public async Task ABrokenFileIsReportedWithItsPlace()
    {
        var broken = await WriteAsync("broken.conf", "actorcluster {\n  raft { & }\n}\n");
        var result = await RunAsync("up", "--config", broken, "--data", Path.Combine(folder, "data"));
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(broken, result.Error);
        Assert.Matches("line|position", result.Error);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a b")]
    [InlineData("127.0.0.1:2379")]
    [InlineData("C:\\data")]
    [InlineData("&")]
    public void ASettingOfTheCommandLineIsWhatStandsThere(string value) => Assert.Equal(value, NodeCommand.Assign("a.b", value).GetString("a.b"));

    [Fact]
    [Long]
    public async Task NoNodeOutlivesUpThatIsKilled()
    {
        var data = Path.Combine(folder, "data");
        var start = OwnProcess.Command("up", "--config", await FreeMembersAsync(), "--data", data);
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        using var up = Process.Start(start)!;
        var drained = up.StandardOutput.ReadToEndAsync();
        var nodesFile = Path.Combine(data, "nodes.json");
        await Eventually.HoldsAsync("nodes.json names three processes", () => Task.FromResult(File.Exists(nodesFile) && Pids(nodesFile).Count(pid => pid > 0) == 3));
        var pids = Pids(nodesFile);
        up.Kill();
        await Eventually.HoldsAsync("every node has ended", () => Task.FromResult(pids.All(HasEnded)));
        await drained;
    }

    [Fact]
    [Long]
    public async Task KeysStatusAndJsonWork()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var all = string.Join(',', cluster.Nodes.Select(node => node.Client));
        Assert.Equal("OK", (await RunAsync("kv", "put", "colour", "blue", "--endpoints", all)).Output.Trim());
        Assert.Equal("blue", (await RunAsync("kv", "get", "colour", "--endpoints", all)).Output.Trim());
        Assert.Equal("1", (await RunAsync("kv", "del", "colour", "--endpoints", all)).Output.Trim());
        Assert.Equal(1, (await RunAsync("kv", "get", "colour", "--endpoints", all)).ExitCode);
        await Eventually.HoldsAsync("the status shows three members, of which one leads", async () =>
        {
            using var json = JsonDocument.Parse((await RunAsync("status", "--endpoints", all, "--output", "json")).Output);
            var members = json.RootElement.GetProperty("members").EnumerateArray().ToList();
            return members.Count == 3 && members.Count(member => member.TryGetProperty("role", out var role) && $"{role}" == "leader") == 1;
        });
    }

    [Fact]
    public async Task Status_in_JSON_has_its_released_fields_in_their_order()
    {
        var member = JsonElement.Parse((await shared.Node.RunAsync("status", "-o", "json")).Output).GetProperty("members")[0];
        Assert.Equal(
            "name client role term leader commit applied revision base snapshot error warnings release",
            string.Join(' ', member.EnumerateObject().Select(field => field.Name)));
        Assert.Equal("leader", member.GetProperty("role").GetString());
    }

    [Fact]
    public async Task Status_shows_the_release_of_a_member_in_the_last_column() =>
        Assert.Matches($@"(?m)^ *n1 .* {Regex.Escape(Releases.Own)} *\r?$", (await shared.Node.RunAsync("status")).Output);

    [Fact]
    public async Task Commands_that_run_at_once_have_their_own_input_and_output()
    {
        string[] keys = [.. Enumerable.Range(0, 8).Select(number => $"at-once/{number}")];
        await Task.WhenAll(keys.Select(key => CommandLine.RunAsync(["kv", "put", key, "-", "-e", shared.Node.Client], input: key)));
        var reads = await Task.WhenAll(keys.Select(key => shared.Node.RunAsync("kv", "get", key, "--raw")));
        Assert.Equal(keys, reads.Select(read => read.Output));
    }

    /// <summary>Values need not be text: what was written comes out, byte for byte.</summary>
    [Fact]
    public async Task BytesThatAreNoTextComeOutAsTheyWentIn()
    {
        var client = shared.Node.Client;
        byte[] value = [0xFF, 0, (byte)'\r', (byte)'\n', 0xC3];
        using (var grpc = new GrpcClient(client))
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("bytes"), Value = ByteString.CopyFrom(value) };
            await grpc.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser, CancellationToken.None);
        }

        var start = OwnProcess.Command("kv", "get", "bytes", "--endpoints", client);
        start.RedirectStandardOutput = true;
        start.StandardOutputEncoding = Encoding.Latin1;
        using var process = Process.Start(start)!;
        Assert.Equal(Encoding.Latin1.GetString(value) + Environment.NewLine, await process.StandardOutput.ReadToEndAsync());
        await process.WaitForExitAsync();

        using var json = JsonDocument.Parse((await RunAsync("kv", "get", "bytes", "--output", "json", "--endpoints", client)).Output);
        var pair = json.RootElement.GetProperty("kvs")[0];
        Assert.Equal(value, pair.GetProperty("valueBase64").GetBytesFromBase64());
        Assert.False(pair.TryGetProperty("keyBase64", out _));
    }

    [Theory]
    [InlineData("'n 5' is no member's name: it must be letters, digits, '-' and '_'", "n 5", "127.0.0.1:1")]
    [InlineData("'42' is no address: give host:port", "n5", "42")]
    [InlineData("'ftp://127.0.0.1:1' is no address: give host:port", "n5", "ftp://127.0.0.1:1")]
    public async Task AMemberThatCannotBeIsRefusedWithWhatWasTyped(string message, string name, string remoting)
    {
        var result = await RunAsync("member", "add", name, "--remoting", remoting, "--endpoints", shared.Node.Client);
        Assert.Equal((2, $"error: {message}"), (result.ExitCode, result.Error.TrimEnd()));
    }

    [Fact]
    [Long]
    public async Task ANodeIsNotRunTwiceOnOneFolderNorOnATakenPort()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var settings = cluster.Layout.SettingsFile;
        var twice = await Tool.RunAsync(
            OwnProcess.Command("node", "--config", settings, "--name", "n1", "--data", cluster.Layout.DataDirectory));
        Assert.Equal(2, twice.ExitCode);
        Assert.Contains("is in use: another process runs this node", Assert.Single(Lines(twice.Error)));
        var elsewhere = await Tool.RunAsync(
            OwnProcess.Command("node", "--config", settings, "--name", "n1", "--data", Path.Combine(folder, "elsewhere")));
        Assert.Equal(1, elsewhere.ExitCode);
        Assert.Contains("remoting cannot listen there", Assert.Single(Lines(elsewhere.Output), line => line.Contains(" FTL ")));
    }

    [Fact]
    public async Task AnEndpointThatIsNotThereIsOneClearLine()
    {
        var result = await RunAsync("kv", "get", "a", "--endpoints", $"127.0.0.1:{FreePorts.Take(1)[0]}");
        Assert.Equal(1, result.ExitCode);
        Assert.StartsWith("error: ", Assert.Single(Lines(result.Error)));
    }

    private static Task<ToolResult> RunAsync(params string[] arguments) => CommandLine.RunAsync(arguments);

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static List<int> Pids(string nodesFile)
    {
        using var json = JsonDocument.Parse(File.ReadAllText(nodesFile));
        return [.. json.RootElement.GetProperty("nodes").EnumerateArray()
            .Select(node => node.TryGetProperty("pid", out var pid) ? pid.GetInt32() : 0)];
    }

    private static bool HasEnded(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            return process.HasExited;
        }
        catch (ArgumentException)
        {
            return true;
        }
    }

    private async Task<string> FreeMembersAsync()
    {
        var layout = ClusterLayout.OnFreePorts(3, Path.Combine(folder, "unused"), null);
        return await WriteAsync("members.conf", layout.Settings);
    }

    private async Task<string> WriteAsync(string name, string text)
    {
        var file = Path.Combine(folder, name);
        await File.WriteAllTextAsync(file, text);
        return file;
    }
}
