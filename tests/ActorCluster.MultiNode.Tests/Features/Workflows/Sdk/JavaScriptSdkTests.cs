using System.Runtime.CompilerServices;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

[Long]
[Collection(nameof(SdkNode))]
public sealed class JavaScriptSdkTests(SdkNode node)
{
    [FactNeeding("durabletask-js")]
    public Task The_SDK_for_JavaScript_runs_every_feature_that_it_has() => RunAsync("uses-durabletask.js");

    [FactNeeding("durabletask-js")]
    public Task Its_workflows_survive_deployments() => RunAsync("deploys-durabletask.js");

    private async Task RunAsync(string script, [CallerFilePath] string test = "")
    {
        var path = Path.Combine(Path.GetDirectoryName(test)!, script);
        var result = await Tool.RunAsync(ForeignProgram.PathOf("node"), "", path, node.Served.Client);
        Assert.True(result is { ExitCode: 0, Output: "done\n" }, result.ToString());
    }
}
