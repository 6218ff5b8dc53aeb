using System.Diagnostics;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

[Long]
[Collection(nameof(RunsAlone))]
public sealed class BankTests
{
    /// <summary>The sample checks each of its claims, and gives up by itself.</summary>
    [Fact]
    public async Task Five_sharded_processes_are_cut_in_two_and_go_on_at_one_side()
    {
        var program = (string)AppContext.GetData("ActorCluster.Bank.Program")!;
        using var sample = Process.Start(new ProcessStartInfo("dotnet", [program]) { RedirectStandardOutput = true })!;
        var output = await sample.StandardOutput.ReadToEndAsync();
        await sample.WaitForExitAsync();
        Assert.True(sample.ExitCode == 0, output);
        Assert.EndsWith("no event is lost or doubled", output.TrimEnd());
    }
}
