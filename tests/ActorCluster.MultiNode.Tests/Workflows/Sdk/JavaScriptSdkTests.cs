using System.Runtime.CompilerServices;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows.Sdk;

[Long]
[Collection(nameof(SdkNode))]
public sealed class JavaScriptSdkTests(SdkNode node)
{
    [FactNeeding("durabletask-js")]
    public async Task The_SDK_for_JavaScript_runs_every_feature_that_it_has()
    {
        var result = await Tool.RunAsync(ForeignProgram.PathOf("node"), "", Script(), node.Served.Client);
        Assert.True(result is { ExitCode: 0, Output: "done\n" }, result.ToString());
    }

    private static string Script([CallerFilePath] string test = "") => Path.Combine(Path.GetDirectoryName(test)!, "uses-durabletask.js");
}
