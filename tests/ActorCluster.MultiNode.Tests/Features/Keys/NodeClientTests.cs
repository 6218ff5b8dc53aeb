using System.Runtime.CompilerServices;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

[Long]
[Collection(nameof(SteadyCluster))]
public sealed class NodeClientTests(SteadyCluster shared)
{
    [FactNeeding("etcd3")]
    public async Task The_client_for_Node_watches_locks_and_elects()
    {
        var result = await Tool.RunAsync(
            ForeignProgram.PathOf("node"), "", [Script(), .. shared.Cluster.Nodes.Select(node => node.Client)]);
        Assert.True(result is { ExitCode: 0, Output: "done\n" }, result.ToString());
    }

    private static string Script([CallerFilePath] string test = "") =>
        Path.Combine(Path.GetDirectoryName(test)!, "uses-etcd3.js");
}
