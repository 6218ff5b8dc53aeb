using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.Versioning;
using ActorCluster.Hocon;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Processes;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Operating;

[UnsupportedOSPlatform("windows")]
public sealed class NodeProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    [Fact]
    public async Task Only_the_owner_may_read_new_data()
    {
        const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var node = await ServedNode.AloneAsync();
        var folder = node.Node.Settings.DataDirectory;
        Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(folder));
        Assert.Equal([ReadWrite], Directory.GetFiles(folder, "journal.db*").Select(File.GetUnixFileMode).Distinct());

        await node.StopAsync();
        using var stopped = StoppedData.Take(node.Node.Settings);
        Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(stopped.PutAside(DateTimeOffset.UnixEpoch)!));
    }

    [Fact]
    public async Task A_node_without_a_terminal_goes_on_after_SIGHUP()
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, ServedNode.Member("n1"));
        var node = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);

        // Under nohup the node would inherit that the signal is ignored.
        var start = OperatingSystem.IsLinux() ? new("env", ["--default-signal=HUP", node.FileName, .. node.ArgumentList]) : node;
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        try
        {
            Assert.True(await process.PrintsAsync("serves clients"));
            UnixSignal.Send(process.Id, UnixSignal.HangUp);
            Assert.True(await process.PrintsAsync("SIGHUP is ignored"));
            var client = NodeSettings.Read(HoconFile.Parse(await File.ReadAllTextAsync(file)), new("n1")).Self.Client.ToString();
            await MemberCommands.PutAsync(client, "after", "the signal");
            Assert.Equal("the signal", await MemberCommands.GetAsync(client, "after"));
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    [Fact]
    public async Task More_connections_than_open_files_do_not_end_a_node()
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, ServedNode.Member("n1"));
        var client = NodeSettings.Read(HoconFile.Parse(await File.ReadAllTextAsync(file)), new("n1")).Self.Client;
        var node = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);
        var start = OperatingSystem.IsLinux() ? new("prlimit", ["--nofile=700", node.FileName, .. node.ArgumentList]) : node;
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var idle = Enumerable.Range(0, 900).Select(_ => new TcpClient()).ToList();
        try
        {
            Assert.True(await process.PrintsAsync("serves clients"));
            using var early = new Server.Client.ClusterClient([client.ToString()]);
            await early.CallAsync(HttpMethod.Get, "/status", null, default);
            foreach (var connection in idle)
            {
                // The node resets a connection beyond its limit, which can arrive before Connect returns.
                var refusal = Record.Exception(() => connection.Connect(client.Host, client.Port));
                Assert.True(refusal is null or SocketException { SocketErrorCode: SocketError.ConnectionReset }, refusal?.ToString());
            }

            await early.CallAsync(HttpMethod.Post, "/v1/shared/counters/c?within=60s", """{"add": 1}""", default);

            idle.ForEach(connection => connection.Dispose());
            await Eventually.HoldsAsync("a new client is served", async () =>
                (await MemberCommands.ToolAsync(null, "kv", "put", "k", "v", "-e", client.ToString())).ExitCode == 0);
        }
        finally
        {
            idle.ForEach(connection => connection.Dispose());
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    [Fact]
    public async Task SIGQUIT_ends_a_node_instead_of_only_its_streams()
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, ServedNode.Member("n1"));
        var node = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);
        var start = OperatingSystem.IsLinux() ? new("env", ["--default-signal=QUIT", node.FileName, .. node.ArgumentList]) : node;
        (start.RedirectStandardOutput, start.WorkingDirectory) = (true, _folder);
        using var process = Process.Start(start)!;
        try
        {
            Assert.True(await process.PrintsAsync("serves clients"));
            UnixSignal.Send(process.Id, UnixSignal.Quit);
            await process.WaitForExitAsync().WaitAsync(ServedNode.Patience);
            Assert.Equal(128 + UnixSignal.Quit, process.ExitCode);
        }
        finally
        {
            process.Kill();
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
