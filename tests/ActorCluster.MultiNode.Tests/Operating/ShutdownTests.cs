using ActorCluster.MultiNode.Tests.Access;
using Akka.Actor;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Operating;

public sealed class ShutdownTests
{
    [Fact]
    public async Task No_phase_waits_longer_for_the_gossip_than_the_first_one()
    {
        await using var node = await ServedNode.AloneAsync();
        var shutdown = CoordinatedShutdown.Get(node.Node.System);
        string[] phases =
        [
            CoordinatedShutdown.PhaseClusterExiting, CoordinatedShutdown.PhaseClusterExitingDone, CoordinatedShutdown.PhaseClusterShutdown,
        ];
        Assert.All(phases, phase => Assert.Equal(shutdown.Timeout(CoordinatedShutdown.PhaseClusterLeave), shutdown.Timeout(phase)));
    }
}
