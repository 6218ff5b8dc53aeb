using System.Diagnostics;
using System.Runtime.Versioning;
using ActorCluster.Hocon;
using ActorCluster.Offline;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

[UnsupportedOSPlatform("windows")]
public sealed class NodeProcessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    [FactNeeding("unix")]
    public async Task Only_the_owner_may_read_new_data()
    {
        const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var node = await ServedNode.AloneAsync();
        var folder = node.Node.Settings.DataDirectory;
        Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(folder));
        Assert.Equal([ReadWrite], Directory.GetFiles(Path.Combine(folder, "journal")).Select(File.GetUnixFileMode).Distinct());

        await node.StopAsync();
        using var stopped = OfflineDataDirectory.Take(node.Node.Settings);
        Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(stopped.PutAside(DateTimeOffset.UnixEpoch)!));
    }

    [FactNeeding("unix"), Long]
    public async Task A_node_without_a_terminal_goes_on_after_SIGHUP()
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, ServedNode.Member("n1"));
        NewCluster.PermitIfEmpty(_folder);
        var node = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);

        // Under nohup the node would inherit that the signal is ignored.
        var start = OperatingSystem.IsLinux()
            ? ForeignProgram.Command("env", ["--default-signal=HUP", node.FileName, .. node.ArgumentList])
            : node;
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

    [FactNeeding("unix"), Long]
    public async Task SIGQUIT_ends_a_node_instead_of_only_its_streams()
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, ServedNode.Member("n1"));
        NewCluster.PermitIfEmpty(_folder);
        var node = OwnProcess.Command("node", "--config", file, "--name", "n1", "--data", _folder);
        var start = OperatingSystem.IsLinux()
            ? ForeignProgram.Command("env", ["--default-signal=QUIT", node.FileName, .. node.ArgumentList])
            : node;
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
