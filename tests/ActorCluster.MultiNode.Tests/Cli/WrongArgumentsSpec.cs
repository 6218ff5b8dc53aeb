using System.Net;
using System.Net.Sockets;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>Wrong arguments end with exit code 2 and a line that names them, never with a stack trace.</summary>
public sealed class WrongArgumentsSpec
{
    [Theory]
    [InlineData("--nodes: give a number from 1 to 9, not 'x'", "up", "--nodes", "x")]
    [InlineData("--nodes: give a number from 1 to 9, not '10'", "up", "--nodes", "10")]
    [InlineData("--data: give a folder", "up", "--data", "")]
    [InlineData("--orders: give a number from 30 to 10000, not 'x'", "demo", "orders", "--orders", "x")]
    [InlineData("--count: give a whole number, 0 or more, not '-1'", "subscribe", "t", "--count", "-1")]
    [InlineData("--from: give first, last, now, an offset, or a time like 2030-01-31T12:00:00Z, not '-1'",
        "subscribe", "t", "--from", "-1")]
    [InlineData("--from: give first, last, now, an offset, or a time like 2030-01-31T12:00:00Z, not 'x'", "subscribe", "t", "--from", "x")]
    [InlineData("--limit: give a number from 1 to 10000, not '0'", "saga", "list", "--limit", "0")]
    [InlineData("--version: give a whole number, 0 or more, not '-1'", "register", "delete", "a", "--version", "-1")]
    [InlineData("version: give a whole number, 0 or more, not 'x'", "register", "cas", "a", "x", "b")]
    [InlineData("--timeout: give seconds or a time like 30s or 5m, from 100ms to 1d, not '0'", "status", "--timeout", "0")]
    [InlineData("--max-age: give a time like 500ms, 30s, 15m, 12h or 7d, not '6M'", "topic", "create", "t", "--max-age", "6M")]
    [InlineData("--min-revision: give a whole number, 0 or more, not '-1'", "kv", "get", "a", "--min-revision", "-1")]
    [InlineData("--max-age: give a time like 500ms or 2s, not '5'", "kv", "get", "a", "--max-age", "5")]
    [InlineData("--max-age: give a time like 500ms or 2s, not '-5s'", "query", "select 1", "--max-age", "-5s")]
    [InlineData("--within: give a time like 500ms or 2s, not 'soon'", "shared", "flag", "get", "a", "--within", "soon")]
    [InlineData("--max-age: only a bounded read has a greatest age, and --consistency is local", "kv", "get", "a", "--consistency", "local", "--max-age", "5s")]
    [InlineData("--consistency: a bounded read needs the greatest age that it may have, such as --max-age 500ms", "kv", "get", "a", "--consistency", "bounded")]
    [InlineData("--id '': a name has 1 to 200 characters", "saga", "start", "order", "--id", "")]
    [InlineData("give at least one of --remoting, --client and --http", "member", "update", "n1")]
    [InlineData("Unrecognized command", "nothing")]
    [InlineData("'--prefx' is not an option of 'del'", "kv", "del", "--prefx", "a")]
    [InlineData("'ftp://x' is not an endpoint: give host:port", "kv", "get", "a", "-e", "ftp://x")]
    [InlineData("'x y' is not an endpoint: give host:port", "publish", "t", "1", "-e", "x y")]
    [InlineData("there is no endpoint in ','", "kv", "get", "a", "-e", ",")]
    [InlineData("there is no endpoint in ''", "kv", "get", "a", "-e", "")]
    [InlineData("'127.0.0.1' is not an endpoint: give host:port", "kv", "get", "a", "-e", "127.0.0.1")]
    [InlineData("'2379' is not an endpoint: give host:port", "kv", "get", "a", "-e", "2379")]
    [InlineData("there is no endpoint in ','", "query", "select 1", "-e", ",")]
    public async Task TheyAreNamed(string message, params string[] arguments)
    {
        var result = await CommandLine.RunAsync(arguments);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(message, result.Error);
        Assert.DoesNotContain("   at ", result.Error);
        Assert.Empty(result.Output);
    }

    [Theory]
    [InlineData("kv", "get", "a")]
    [InlineData("publish", "t", "1")]
    [InlineData("saga", "list")]
    public async Task AnEndpointThatIsAnotherProgramIsCalledThat(params string[] arguments)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        _ = AnswerAsync(other);
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", other.LocalEndpoint.ToString()!]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("no client address of a node", Assert.Single(result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    [TheoryNeeding("linux")]
    [InlineData("kv", "get", "a")]
    [InlineData("saga", "list")]
    [Long]
    public async Task AnAddressThatDropsWhatItIsSentIsNamed(params string[] arguments)
    {
        using var full = await FullPort.OpenAsync();
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", full.Address]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(full.Address, Assert.Single(Lines(result.Error)));
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("no json")]
    [InlineData("{\"nodes\":[{\"name\":\"theirs\"}]}")]
    [InlineData("{\"nodes\":[]}")]
    [Long]
    public async Task ANodesFileOfAnotherProgramIsNamed(string text)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-cli-").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(folder, "data")).FullName, "nodes.json"), text);
            var start = OwnProcess.Command("kv", "get", "a");
            start.WorkingDirectory = folder;
            start.Environment.Remove("ACTORCLUSTER_ENDPOINTS");
            var result = await Tool.RunAsync(start);

            Assert.Equal(2, result.ExitCode);
            Assert.Contains("data/nodes.json", Assert.Single(Lines(result.Error)).Replace('\\', '/'));
            Assert.Contains("--endpoints", result.Error);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [FactNeeding("linux")]
    public async Task AFileThatCannotBeReadIsNamed()
    {
        const string file = "/proc/self/mem"; // Not even for root.
        var result = await CommandLine.RunAsync("check", "history", file);

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith($"error: {file} cannot be read: ", Assert.Single(Lines(result.Error)));
    }

    [Theory]
    [InlineData("no answer within 1 s", "kv", "get", "a", "--timeout", "1")]
    [InlineData("no answer within 1 s", "query", "select 1", "--timeout", "1")]
    [InlineData("no answer within 1 s", "readmodel", "list", "--timeout", "1")]
    [InlineData("no answer within 1 s", "kv", "watch", "a", "--timeout", "1")]
    [InlineData("it accepts connections and does not answer", "kv", "get", "a")]
    [Long]
    public async Task APortThatAcceptsAndStaysSilentIsGivenUpAndNamed(string message, params string[] arguments)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", silent.LocalEndpoint.ToString()!]);

        Assert.Equal(1, result.ExitCode);
        Assert.StartsWith($"error: {silent.LocalEndpoint}: ", Assert.Single(Lines(result.Error)));
        Assert.Contains(message, result.Error);
    }

    [Theory]
    [InlineData("warning: '--kye=a' is not an option of 'publish', and is taken as <data>", "publish", "t", "--kye=a")]
    [InlineData("warning: '--prefx' is not an option of 'get', and is taken as <key>", "kv", "get", "--prefx")]
    [InlineData("warning: '--tll' is not an option of 'lock', and is taken as <command>", "lock", "a", "--tll", "5", "--", "true")]
    [InlineData("warning: '-i' is not an option of 'put', and is taken as <value>", "kv", "put", "k", "-i")]
    [InlineData(null, "publish", "t", "--", "--kye=a")]
    [InlineData(null, "publish", "t", "-1")]
    [InlineData(null, "publish", "t", "1", "--type", "--odd")]
    [InlineData(null, "lock", "a", "ls", "--all")]
    public async Task AnArgumentThatLooksLikeAnOptionGetsAWarning(string? warning, params string[] arguments)
    {
        var command = arguments[0] == "kv" ? 2 : 1;
        var lines = Lines((await CommandLine.RunAsync([.. arguments[..command], "-e", "no endpoint", .. arguments[command..]])).Error);

        Assert.Contains("is not an endpoint", lines[^1]);
        Assert.Equal(warning, lines[..^1].SingleOrDefault()?.Split(';')[0]);
    }

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Speaks HTTP/1.1 to whatever it is told, until the listener is closed.</summary>
    private static async Task AnswerAsync(TcpListener listener)
    {
        try
        {
            while (true)
            {
                using var client = await listener.AcceptTcpClientAsync();
                await client.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
                await client.GetStream().ReadAtLeastAsync(new byte[1024], 1, throwOnEndOfStream: false);
            }
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            // The test is over.
        }
    }
}
