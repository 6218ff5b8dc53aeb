using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Demo;

/// <summary>The demo, as README shows it.</summary>
[Long]
public sealed class DemoSpec
{
    [Theory]
    [InlineData("orders")]
    [InlineData("cap")]
    public async Task TheDemoAddsUp(string name)
    {
        using var silentProxy = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silentProxy.Start();
        var start = OwnProcess.Command("demo", name);
        (start.Environment["http_proxy"], start.Environment["no_proxy"]) = ($"http://{silentProxy.LocalEndpoint}", "other.invalid");
        var result = await Tool.RunAsync(start);
        Assert.True(result.ExitCode == 0, result.ToString());
        Assert.Contains("It adds up.", result.Output);
    }

    [FactNeeding("unix")]
    public async Task AStoppedDemoLeavesNoFolder()
    {
        var temp = Directory.CreateTempSubdirectory("demo-temp-");
        var start = OwnProcess.Command("demo", "cap");
        (start.Environment["TMPDIR"], start.RedirectStandardOutput) = (temp.FullName, true);
        using var demo = System.Diagnostics.Process.Start(start)!;
        await demo.StandardOutput.ReadLineAsync();
        UnixSignal.Send(demo.Id, UnixSignal.Terminate);
        await demo.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        var left = temp.GetDirectories("actorcluster-demo-*");
        temp.Delete(recursive: true);
        Assert.Equal((0, 143), (left.Length, demo.ExitCode));
    }
}
