using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

public sealed class NodeChildTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-");

    [Fact]
    public void A_child_is_read_as_UTF8_whatever_the_code_page_of_the_console()
    {
        var layout = ClusterLayout.OnFreePorts(1, _folder.FullName, null);

        var start = NodeChild.CommandOf(layout, layout.Nodes[0]);

        Assert.Equal(("utf-8", "utf-8"), (start.StandardOutputEncoding?.WebName, start.StandardErrorEncoding?.WebName));
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
