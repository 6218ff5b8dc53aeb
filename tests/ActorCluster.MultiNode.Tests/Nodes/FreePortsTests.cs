using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

public sealed class FreePortsTests
{
    [Fact]
    public void No_port_is_given_twice() => Assert.Distinct(FreePorts.Take(600));
}
